'use strict'

// The steps of a patch change some fields of a stored record.
const b4a = require('b4a')
const c = require('compact-encoding')
const { actions, conditions } = require('./operations')

/**
 * @typedef {import('./definition').Fields} Fields
 * @typedef {{ action: string, name: string, type: string, operand: any }} Step
 */

/** @type {Map<string, [number, number]>} What a sum must stay within. */
const ranges = new Map([
  ['uint', [0, 2 ** 53 - 1]], ['int', [1 - 2 ** 52, 2 ** 52 - 1]], ['float64', [-Number.MAX_VALUE, Number.MAX_VALUE]]
])
const comparable = [...ranges.keys(), 'string', 'bool', 'date', 'buffer', 'fixed32']

/**
 * @param {import('./definition')} definition
 * @param {import('./definition').Collection} collection
 * @param {Fields} values the record of the change
 * @param {import('./operations').PatchStep[]} steps
 * @returns {Step[]}
 * @throws if a step does not fit its field
 */
function decode ({ code }, collection, values, steps) {
  return steps.map(({ action: number, position, operand }) => {
    const [action, { name, type, array }] = [actions[number], code.types.fields(collection.type)[position]]
    const [plain, isKey] = [type.replace(/\?$/, ''), collection.key.includes(name)]
    const fits = action === 'set'
      ? !isKey
      : isSum(action) ? !array && !isKey && ranges.has(plain) : isComparable(code, { name, type, array })
    if (!action || !fits) throw new Error('A step does not fit its field')
    return { action, name, type, operand: (operand ? c.decode(code.encoding(collection.type), operand) : values)[name] }
  })
}

/**
 * @param {import('./definition')} definition
 * @param {import('./definition').Collection} collection
 * @param {Fields} stored gives the required fields, which each record of a patch has, though they do not count
 * @param {Fields} patch as the call patch-C takes it
 * @returns {import('./operations').Change}
 * @throws if it does not fit the collection
 */
function encode (definition, collection, stored, patch) {
  const [fields, encoding] = [definition.code.types.fields(collection.type), definition.code.encoding(collection.type)]
  const required = Object.fromEntries(fields.filter((field) => field.required).map(({ name }) => [name, stored[name]]))
  const record = { ...required }
  const steps = Object.keys(patch).filter((name) => !collection.key.includes(name)).flatMap((name) => {
    const position = fields.findIndex((field) => field.name === name)
    if (position < 0) throw new Error(`There is no field ${name}`)
    const hasActions = patch[name]?.constructor === Object && isComparable(definition.code, fields[position])
    return Object.entries(hasActions ? patch[name] : { set: patch[name] }).map(([action, value]) => {
      if (action === 'set') record[name] = value
      else if (action === 'add' && value < 0) [action, value] = ['subtract', -value]
      else if (!actions.includes(action)) throw new Error(`There is no action ${action}`)
      return { action: actions.indexOf(action), position, operand: c.encode(encoding, { ...required, [name]: value }) }
    })
  })
  if (decode(definition, collection, record, steps).length === 0) throw new Error('The patch has only a key')
  return { message: definition.encode('put-' + collection.name, record), condition: conditions.none, steps }
}

/** @type {(code: import('./code').Code, field: import('./fields').Field) => boolean} */
const isComparable = (code, { type, array }) =>
  !array && (comparable.includes(type.replace(/\?$/, '')) || code.types.isEnum(type))

/** @type {(action: string) => boolean} */
const isSum = (action) => action === 'add' || action === 'subtract'

/**
 * @param {Fields} stored
 * @param {Step[]} steps
 * @returns {Fields | null} the new record; null if the patch does not hold
 */
function apply (stored, steps) {
  const record = { ...stored }
  for (const { action, name, type, operand } of steps) {
    if (action === 'set') {
      record[name] = operand
    } else if (isSum(action)) {
      const sum = (record[name] ?? 0) + (operand ?? 0) * (action === 'add' ? 1 : -1)
      const [least, most] = ranges.get(type.replace('?', '')) ?? [0, 0]
      if (!(sum >= least && sum <= most)) return null
      record[name] = sum || 0
    } else {
      // An optional field does not store what is empty.
      const blank = type === 'string' ? '' : type === 'buffer' || type === 'fixed32' ? b4a.alloc(0) : null
      if (!holds(stored[name] ?? blank, action, operand ?? blank)) return null
    }
  }
  return record
}

/** @type {(found: any, comparison: string, value: any) => boolean} */
function holds (found, comparison, value) {
  if (found === null || value === null) {
    return comparison === 'eq' ? found === value : comparison === 'ne' && found !== null
  }
  const hasBytes = typeof found === 'string' || b4a.isBuffer(found)
  const order = hasBytes ? b4a.compare(b4a.from(found), b4a.from(value)) : Number(found > value) - Number(found < value)
  const fulfilled = order === 0 ? ['eq', 'lte', 'gte'] : order < 0 ? ['ne', 'lt', 'lte'] : ['ne', 'gt', 'gte']
  return fulfilled.includes(comparison)
}

module.exports = { apply, decode, encode }
