'use strict'

// A list of changes holds as a whole or not at all.
const b4a = require('b4a')
const c = require('compact-encoding')
const { conditions, split } = require('./operations')

/**
 * @typedef {import('./definition')} Definition
 *
 * @typedef {object} Step A change that is decoded.
 * @property {import('./definition').Collection} collection
 * @property {boolean} isPut
 * @property {import('./definition').Fields} fields the record, or the fields of its key
 * @property {Uint8Array} key of the record in the Hyperbee
 * @property {number} condition
 * @property {Uint8Array} [read] in the encoding of the present type
 * @property {boolean} [isVoid] whether only its condition counts
 */

/**
 * @param {Definition} definition
 * @param {import('./operations').Change[]} changes
 * @returns {Step[]}
 * @throws if a change is neither put nor delete, has a value that cannot be stored, or names a record again
 */
function decode (definition, changes) {
  const { encoding, database } = definition.code
  const keys = new Set()
  return changes.map(({ message, condition, read }) => {
    const { id, bytes } = split(message)
    const operation = definition.operations.get(id)
    const collection = operation?.puts ?? operation?.deletes
    if (!operation || !collection) throw new Error(`Operation ${id} is no change`)
    const fields = c.decode(encoding(operation.type), bytes)
    const key = database.resolveCollection(collection.fullName).encodeKey(fields)
    if (keys.has(hex(key))) throw new Error('A record is changed twice')
    keys.add(hex(key))
    const type = encoding(collection.type)
    const present = read && c.encode(type, c.decode(type, read))
    return { collection, isPut: !!operation.puts, fields, key, condition, read: present }
  })
}

/**
 * @param {Definition} definition
 * @param {Step[]} steps
 * @param {any} transaction of the view's HyperDB, without changes
 * @returns {Promise<string | null>} the refusal
 */
async function check (definition, steps, transaction) {
  const { encoding, database } = definition.code
  const taken = new Set()
  for (const [i, { collection, isPut, fields, key, condition, read }] of steps.entries()) {
    if (condition !== conditions.none) {
      const stored = await transaction.get(collection.fullName, fields)
      const holds = read ? stored && b4a.equals(read, c.encode(encoding(collection.type), stored)) : !stored
      if (!holds) return `CONDITION_FAILED ${i}`
    }
    for (const name of isPut ? collection.uniqueIndexes : []) {
      const indexKey = database.resolveIndex(name).encodeKey(fields)
      const entry = await transaction.db.get(indexKey, { update: false })
      if (taken.has(hex(indexKey)) || (entry && !b4a.equals(entry.value, key))) return `NOT_UNIQUE ${i}`
      taken.add(hex(indexKey))
    }
  }
  return null
}

/**
 * @param {Definition} definition
 * @param {Step[]} steps
 * @param {import('./view')} view
 * @returns {Promise<string | null>} the refusal
 */
function apply (definition, steps, view) {
  return inTransaction(definition, view, async (transaction) => {
    const refusal = await check(definition, steps, transaction)
    for (const { collection, isPut, fields } of refusal ? [] : steps.filter((step) => !step.isVoid)) {
      await (isPut ? transaction.insert(collection.fullName, fields) : transaction.delete(collection.fullName, fields))
    }
    return refusal
  })
}

/**
 * @template T
 * @param {Definition} definition
 * @param {import('./view')} view
 * @param {(transaction: any) => Promise<T>} body
 * @returns {Promise<T>}
 */
async function inTransaction (definition, view, body) {
  const transaction = view.db.transaction()
  try {
    transaction.setDefinition(definition.code.database)
    const result = await body(transaction)
    await transaction.flush()
    return result
  } finally {
    await transaction.close()
  }
}

/** @type {(bytes: Uint8Array) => string} */
const hex = (bytes) => b4a.toString(bytes, 'hex')

module.exports = { decode, apply, inTransaction }
