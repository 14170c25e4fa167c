'use strict'

// Makes the code of spec/ from its three JSON files, as the workshop's build.js does when there are none yet.
const path = require('path')
const Hyperschema = require('hyperschema')
const HyperDB = require('hyperdb/builder')
const Hyperdispatch = require('hyperdispatch')

/** @param {string} name */
const folder = (name) => path.join(__dirname, 'spec', name)
const schema = folder('hyperschema')

Hyperschema.toDisk(Hyperschema.from(schema))
HyperDB.toDisk(HyperDB.from(schema, folder('hyperdb'), { offset: 0 }))
// Without the offset that is stored, the builder refuses files that are there.
Hyperdispatch.toDisk(Hyperdispatch.from(schema, folder('hyperdispatch'), { offset: 0 }))
