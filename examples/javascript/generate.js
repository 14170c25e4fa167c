'use strict'

// Makes the code of spec/ from its three JSON files, as the workshop's build.js does when there are none yet.
const path = require('path')
const Hyperschema = require('hyperschema')
const HyperDB = require('hyperdb/builder')
const Hyperdispatch = require('hyperdispatch')

/** @param {string} name */
const folder = (name) => path.join(__dirname, 'spec', name)
const schema = folder('hyperschema')

const types = Hyperschema.from(schema)
if (types.toCode().includes('bitarray')) {
  throw new Error('This release of hyperschema would misread the stored lists of bool: install hyperschema@1.22')
}
Hyperschema.toDisk(types)
HyperDB.toDisk(HyperDB.from(schema, folder('hyperdb'), { offset: 0 }))
// Without the offset that is stored, the builder refuses files that are there.
Hyperdispatch.toDisk(Hyperdispatch.from(schema, folder('hyperdispatch'), { offset: 0 }))
