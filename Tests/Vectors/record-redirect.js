'use strict'

// Records 12-redirect.json: models are renamed, deleted and undeleted, and their former names are redirected.
const crypto = require('hypercore-crypto')
const { record, registry } = require('./recorder')

const names = ['a/b', 'c', '\u00e9', 'e\u0301']
const version = Buffer.alloc(32, 1)
const id = crypto.hash([Buffer.from('hypertools/version'), version]).subarray(0, 20)
const time = 7
const placeOf = (name) => `\0${crypto.hash(Buffer.from(name)).toString('hex', 0, 16)}${`${time}`.padStart(14, '0')}`

function operations ({ below, pick, some }) {
  const encode = registry.encode.bind(registry)
  const anywhere = () => pick(...names, ...names.map(placeOf))
  const redirect = (name, newName) => encode('redirect', { name, newName, formerNames: some(3, () => pick(...names)) })
  const asSeen = (name, message) => encode('as-seen', {
    time, expiry: 9, sights: [{ name, finished: [id], unfinished: [], refs: [{ ref: 'main', id }] }], message
  })
  const steps = (name, newName) => pick(
    () => [
      encode('put-version', { name, version }),
      encode('move-refs', { name, moves: [{ ref: 'main', tag: false, expected: null, target: id }] })
    ],
    () => [asSeen(name, encode('rename-model', { name, newName }))],
    () => [asSeen(name, encode('delete-entry', { name })), redirect(name, placeOf(name))],
    () => [encode('undelete', { name, time, newName }), redirect(placeOf(name), newName)],
    () => [encode('empty-trash', { name, time }), redirect(placeOf(name), placeOf(name))],
    () => [redirect(anywhere(), anywhere()).subarray(0, below(4) ? undefined : below(20))]
  )()
  const waiting = []
  return () => {
    if (waiting.length === 0) waiting.push(...steps(pick(...names), pick(...names)))
    return waiting.shift()
  }
}

const about = 'From record-redirect.js: random uses of the operation redirect, in the form of 07-models.json.'
record({ about, seeds: [1, 2], count: 200, operations })
