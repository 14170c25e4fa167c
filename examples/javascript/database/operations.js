'use strict'

// The operations that are in no schema. An operation is `uint id ‖ request`.
const b4a = require('b4a')
const c = require('compact-encoding')
const { limited, safeUint } = require('./limits')

/** @typedef {import('./code').Encoding} Encoding */

/**
 * A change of one record, as it travels.
 *
 * @typedef {object} Change
 * @property {Uint8Array} message a put or a delete
 * @property {number} condition one of `conditions`
 * @property {Uint8Array} [read] the record as it was read, if it must be unchanged
 * @property {PatchStep[]} [steps] only in `edit` and `merge-edit`; they make a patch of a put
 *
 * @typedef {object} PatchStep
 * @property {number} action its place in `actions`
 * @property {number} position of the field
 * @property {Uint8Array} [operand] a record with the value in that field; none for set, and the mask for merge
 */

const conditions = { none: 0, absent: 1, unchanged: 2 }
const actions = ['set', 'add', 'subtract', 'eq', 'ne', 'lt', 'lte', 'gt', 'gte', 'merge']
const settingActions = { set: 0, remove: 1, enforce: 2 }

/** @type {(fields: Record<string, Encoding>) => Encoding} The fields, one after the other. */
const sequence = (fields) => ({
  preencode: (state, value) => Object.keys(fields).forEach((name) => fields[name].preencode(state, value[name])),
  encode: (state, value) => Object.keys(fields).forEach((name) => fields[name].encode(state, value[name])),
  decode: (state) => Object.fromEntries(Object.keys(fields).map((name) => [name, fields[name].decode(state)]))
})

/** @type {(first: Encoding, name: string, rest: Encoding, hasRest: (value: any) => boolean) => Encoding} */
const extended = (first, name, rest, hasRest) => {
  /** @type {(step: 'preencode' | 'encode') => Encoding['encode']} */
  const write = (step) => (state, value) => {
    first[step](state, value)
    if (hasRest(value)) rest[step](state, value[name])
  }
  return {
    preencode: write('preencode'),
    encode: write('encode'),
    decode (state) {
      const value = first.decode(state)
      return hasRest(value) ? { ...value, [name]: rest.decode(state) } : value
    }
  }
}

const change = extended(
  limited(sequence({ message: c.uint8array, condition: c.uint }), ({ condition }) => condition <= conditions.unchanged),
  'read', c.uint8array, ({ condition }) => condition === conditions.unchanged)
const step = extended(
  sequence({ action: c.uint, position: c.uint }), 'operand', c.uint8array, ({ action }) => action > 0)
const edits = c.array(extended(change, 'steps', c.array(step), () => true))
const settingAction = limited(c.uint, (action) => action <= settingActions.enforce)

/** @type {Record<string, { id: number, request: Encoding }>} Every database has these. */
const common = {
  'add-writer': { id: 0, request: c.uint8array },
  'remove-writer': { id: 2, request: c.uint8array },
  'replace-indexers': { id: 4, request: sequence({ indexers: c.array(c.fixed32), key: c.fixed32, length: c.uint }) },
  write: { id: 5, request: c.array(change) },
  'add-plain-writer': { id: 6, request: c.uint8array },
  'set-schema': { id: 7, request: sequence({ parent: c.fixed32, text: c.uint8array }) },
  reindex: { id: 8, request: c.none },
  once: {
    id: 14,
    request: sequence({
      series: c.fixed(16), writes: c.array(sequence({ number: safeUint, messages: c.array(c.uint8array) }))
    })
  },
  rewrite: { id: 15, request: c.array(c.uint8array) },
  edit: { id: 2 ** 20, request: edits },
  'merge-edit': { id: 2 ** 20 + 3, request: sequence({ changes: edits, replies: c.bool }) },
  'erase-replies': { id: 2 ** 20 + 4, request: c.array(c.uint8array) },
  configure: {
    id: 2 ** 20 + 5,
    request: sequence({ action: settingAction, name: c.uint8array, parent: c.fixed32, value: c.uint8array })
  },
  drop: { id: 2 ** 20 + 6, request: sequence({ parent: c.fixed32, text: c.uint8array, records: c.uint8array }) },
  resolve: { id: 2 ** 20 + 7, request: sequence({ conflict: c.fixed(16), message: c.uint8array }) },
  'forget-refusals': { id: 2 ** 20 + 8, request: c.array(c.uint8array) }
}

/** The bytes in the id of a version. */
const idSize = 20
const name = limited(c.string, (text) => text !== '' && b4a.byteLength(text) <= 1024)
const version = limited(c.uint8array, ({ byteLength }) => byteLength >= 32 && byteLength <= 2 ** 20)
const id = limited(c.uint8array, ({ byteLength }) => byteLength === idSize)

/** @type {Encoding} null travels as no bytes. */
const idOrNone = {
  preencode: (state, value) => id.preencode(state, value ?? b4a.alloc(0)),
  encode: (state, value) => id.encode(state, value ?? b4a.alloc(0)),
  decode (state) {
    const bytes = limited(c.uint8array, ({ byteLength }) => byteLength === 0 || byteLength === idSize).decode(state)
    return bytes.byteLength > 0 ? bytes : null
  }
}

const moves = limited(
  c.array(sequence({ ref: name, tag: c.bool, expected: idOrNone, target: idOrNone })),
  (/** @type {{ ref: string }[]} */ list) => new Set(list.map((move) => move.ref)).size === list.length
)

const sight = sequence({
  name: c.string, finished: c.array(id), unfinished: c.array(id), refs: c.array(sequence({ ref: c.string, id }))
})

/** @type {typeof common} The registry also has those about the versions of models, and `extend`. */
const ofRegistry = {
  ...common,
  'put-version': { id: 9, request: sequence({ name, version }) },
  'move-refs': { id: 10, request: sequence({ name, moves }) },
  'delete-version': { id: 11, request: sequence({ name, id }) },
  'rename-model': { id: 12, request: sequence({ name, newName: name }) },
  'note-copies': { id: 13, request: c.array(sequence({ name, id, held: c.bool, least: safeUint })) },
  'as-seen': {
    id: 16, request: sequence({ time: safeUint, expiry: safeUint, sights: c.array(sight), message: c.uint8array })
  },
  undelete: { id: 17, request: sequence({ name, time: safeUint, newName: name }) },
  'empty-trash': { id: 18, request: sequence({ name, time: safeUint }) },
  'show-main': { id: 19, request: sequence({ name, id, driveKey: c.fixed32 }) },
  extend: { id: 2 ** 20 + 1, request: common['set-schema'].request },
  redirect: { id: 2 ** 20 + 2, request: sequence({ name, newName: name, formerNames: c.array(name) }) }
}

/**
 * @param {{ id: number, request: Encoding }} operation
 * @param {unknown} request
 * @returns {Uint8Array}
 */
function encode (operation, request) {
  return c.encode(sequence({ id: c.uint, request: operation.request }), { id: operation.id, request })
}

/**
 * @param {Uint8Array} message
 * @returns {{ id: number, bytes: Uint8Array }} the number of the operation, and its request
 */
function split (message) {
  const state = c.state(0, message.byteLength, message)
  return { id: c.uint.decode(state), bytes: message.subarray(state.start) }
}

module.exports = { actions, common, conditions, encode, idSize, ofRegistry, sequence, settingActions, split }
