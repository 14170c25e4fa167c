'use strict'

// The operations that every database has. An operation is `uint id ‖ request`.
const c = require('compact-encoding')

/** @typedef {import('./code').Encoding} Encoding */

/**
 * A change of one record, as it travels.
 *
 * @typedef {object} Change
 * @property {Uint8Array} message a put or a delete
 * @property {number} condition one of `conditions`
 * @property {Uint8Array} [read] the record as it was read, if it must be unchanged
 */

const conditions = { none: 0, absent: 1, unchanged: 2 }

/** @type {(fields: Record<string, Encoding>) => Encoding} The fields, one after the other. */
const sequence = (fields) => ({
  preencode: (state, value) => Object.keys(fields).forEach((name) => fields[name].preencode(state, value[name])),
  encode: (state, value) => Object.keys(fields).forEach((name) => fields[name].encode(state, value[name])),
  decode: (state) => Object.fromEntries(Object.keys(fields).map((name) => [name, fields[name].decode(state)]))
})

const always = sequence({ message: c.uint8array, condition: c.uint })
const ifUnchanged = sequence({ message: c.uint8array, condition: c.uint, read: c.uint8array })

/** @type {Encoding} */
const change = {
  preencode: (state, value) => (value.read ? ifUnchanged : always).preencode(state, value),
  encode: (state, value) => (value.read ? ifUnchanged : always).encode(state, value),
  decode (state) {
    const value = always.decode(state)
    if (value.condition > conditions.unchanged) throw new Error('Unknown condition')
    if (value.condition === conditions.unchanged) value.read = c.uint8array.decode(state)
    return value
  }
}

/** @type {Record<string, { id: number, request: Encoding }>} */
const common = {
  'add-writer': { id: 0, request: c.uint8array },
  'remove-writer': { id: 2, request: c.uint8array },
  'replace-indexers': { id: 4, request: sequence({ indexers: c.array(c.fixed32), key: c.fixed32, length: c.uint }) },
  write: { id: 5, request: c.array(change) },
  'add-plain-writer': { id: 6, request: c.uint8array },
  'set-schema': { id: 7, request: sequence({ parent: c.fixed32, text: c.uint8array }) },
  reindex: { id: 8, request: c.none }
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

module.exports = { common, conditions, encode, split }
