'use strict'

// A list of changes holds as a whole or not at all.
const b4a = require('b4a')
const c = require('compact-encoding')
const { conditions, split } = require('./operations')
const patches = require('./patches')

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
 * @property {import('./patches').Step[]} [patch]
 * @property {boolean} [isVoid] whether only its condition counts
 */

/**
 * @param {Definition} definition
 * @param {import('./operations').Change[]} changes
 * @param {boolean} [isMergeEdit]
 * @returns {Step[]}
 * @throws if a change is neither put nor delete, has a value that cannot be stored, or names a record again
 */
function decode (definition, changes, isMergeEdit = false) {
  const { encoding, database } = definition.code
  const keys = new Set()
  return changes.map(({ message, condition, read, steps = [] }) => {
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
    if (steps.length > 0 && !operation.puts) throw new Error('A delete has steps')
    const patch = steps.length > 0 ? patches.decode(definition, collection, fields, steps) : undefined
    if (!isMergeEdit && patch?.some((step) => !step.isOfEdit)) throw new Error('An edit has no such step')
    return { collection, isPut: !!operation.puts, fields, key, condition, read: present, patch }
  })
}

/**
 * @param {Definition} definition
 * @param {Step[]} steps
 * @param {any} transaction of the view's HyperDB, without changes
 * @param {boolean} isEdit whether a record that is changed gives up its unique values
 * @returns {Promise<string | null>} the refusal. Without one, each patch has its whole record by now.
 */
async function check (definition, steps, transaction, isEdit) {
  const { encoding, database } = definition.code
  const taken = new Set()
  const changed = new Set(isEdit ? steps.map(({ key }) => hex(key)) : [])
  for (const [i, step] of steps.entries()) {
    const { collection, isPut, key, condition, read, patch } = step
    if (collection.isDropped) return `CONDITION_FAILED ${i}`
    const stored = (condition !== conditions.none || patch) && await transaction.get(collection.fullName, step.fields)
    if (condition !== conditions.none) {
      const holds = read ? stored && b4a.equals(read, c.encode(encoding(collection.type), stored)) : !stored
      if (!holds) return `CONDITION_FAILED ${i}`
    }
    const fields = patch ? stored && patches.apply(definition, stored, patch) : step.fields
    const isTooLarge = fields && patch && c.encode(encoding(collection.type), fields).byteLength > 2 ** 20
    if (!fields || isTooLarge) return `CONDITION_FAILED ${i}`
    step.fields = fields
    for (const name of isPut ? collection.uniqueIndexes : []) {
      const indexKey = database.resolveIndex(name).encodeKey(fields)
      const entry = await transaction.db.get(indexKey, { update: false })
      const isHeld = entry && !b4a.equals(entry.value, key) && !changed.has(hex(entry.value))
      if (isHeld || taken.has(hex(indexKey))) return `NOT_UNIQUE ${i}`
      taken.add(hex(indexKey))
    }
  }
  return null
}

/**
 * @param {Definition} definition
 * @param {Step[]} steps
 * @param {import('./view')} view
 * @param {boolean} [isEdit]
 * @returns {Promise<string | null>} the refusal
 */
async function apply (definition, steps, view, isEdit = false) {
  const refusal = await inTransaction(definition, view, async (transaction) => {
    const refusal = await check(definition, steps, transaction, isEdit)
    for (const { collection, isPut, fields } of refusal ? [] : steps.filter((step) => !step.isVoid)) {
      await (isPut ? transaction.insert(collection.fullName, fields) : transaction.delete(collection.fullName, fields))
    }
    return refusal
  })
  if (isEdit && !refusal && steps.length > 1) await mend(definition, steps, view)
  return refusal
}

/**
 * In a transaction the newest change of a key counts, which may be that of the record that gives it up.
 *
 * @param {Definition} definition
 * @param {Step[]} steps
 * @param {import('./view')} view
 */
async function mend (definition, steps, view) {
  let hasMended = false
  for (const { collection, isPut, fields, key } of steps) {
    for (const name of isPut ? collection.uniqueIndexes : []) {
      const indexKey = definition.code.database.resolveIndex(name).encodeKey(fields)
      if (await view.putIfMissing(indexKey, key)) hasMended = true
    }
  }
  if (hasMended) await view.setNote('rewritten', '')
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
