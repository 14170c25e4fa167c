'use strict'

// The steps of a patch change some fields of a stored record.
const b4a = require('b4a')
const c = require('compact-encoding')
const { parseJSON } = require('./limits')
const merges = require('./merges')
const { actions, conditions } = require('./operations')

/**
 * @typedef {import('./definition').Fields} Fields
 * @typedef {import('./fields').Field & { action: string, operand: any, mask?: any, isOfEdit: boolean }} Step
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
    if (action === 'merge') {
      if (isKey || !operand) throw new Error('A step does not fit its field')
      return { action, name, type, array, operand: values[name], mask: parseJSON(operand), isOfEdit: false }
    }
    const isOfEdit = action === 'set'
      ? !isKey
      : isSum(action) ? !array && !isKey && ranges.has(plain) : isComparable(code, { name, type, array })
    if (!action || !(isOfEdit || action === 'eq' || action === 'ne')) throw new Error('A step does not fit its field')
    const record = operand ? c.decode(code.encoding(collection.type), operand) : values
    return { action, name, type, operand: record[name], isOfEdit }
  })
}

/**
 * @param {import('./definition')} definition
 * @param {import('./definition').Collection} collection
 * @param {Fields} stored gives the required fields, which each record of a patch has, though they do not count
 * @param {Fields} patch as the call patch-C takes it
 * @returns {{ change: import('./operations').Change, isOfEdit: boolean }} the change, and whether `edit` can carry it
 * @throws if it does not fit the collection
 */
function encode (definition, collection, stored, patch) {
  const [fields, encoding] = [definition.code.types.fields(collection.type), definition.code.encoding(collection.type)]
  const required = Object.fromEntries(fields.filter((field) => field.required).map(({ name }) => [name, stored[name]]))
  const record = { ...required }
  const { '.if': tested = {}, '.merge': merged = {}, ...given } = patch
  for (const name of collection.key) delete given[name]
  const steps = [given, merged, tested].flatMap((section) => Object.keys(section).flatMap((name) => {
    const position = fields.findIndex((field) => field.name === name)
    if (position < 0) throw new Error(`There is no field ${name}`)
    const [member, field] = [section[name], fields[position]]
    const parts = section === merged && merges.split(definition.code.types, field, stored[name], member)
    if (parts) {
      record[name] = parts.values
      return [{ action: actions.indexOf('merge'), position, operand: b4a.from(JSON.stringify(parts.mask)) }]
    }
    const hasActions = member?.constructor === Object && (section === tested || isComparable(definition.code, field))
    if (section === tested && Object.keys(member ?? {}).length === 0) throw new Error(`${name} has no condition`)
    const known = actions.slice(section === tested ? actions.indexOf('eq') : 0, actions.indexOf('merge'))
    return Object.entries(hasActions ? member : { set: member }).map(([action, value]) => {
      if (!known.includes(action)) throw new Error(`There is no action ${action}; there are: ${known.join(', ')}`)
      if (action === 'set') record[name] = value
      else if (action === 'add' && value < 0) [action, value] = ['subtract', -value]
      return { action: actions.indexOf(action), position, operand: c.encode(encoding, { ...required, [name]: value }) }
    })
  }))
  if (steps.length === 0 && patch['.merge']) {
    // A change without steps would be a put, so an empty merge gets a condition that always holds.
    const [name] = collection.key
    return encode(definition, collection, stored, { '.if': { [name]: { eq: stored[name] } } })
  }
  if (steps.length === 0) throw new Error('The patch has only a key')
  const change = { message: definition.encode('put-' + collection.name, record), condition: conditions.none, steps }
  return { change, isOfEdit: decode(definition, collection, record, steps).every((step) => step.isOfEdit) }
}

/** @type {(code: import('./code').Code, field: import('./fields').Field) => boolean} */
const isComparable = (code, { type, array }) =>
  !array && (comparable.includes(type.replace(/\?$/, '')) || code.types.isEnum(type))

/** @type {(action: string) => boolean} */
const isSum = (action) => action === 'add' || action === 'subtract'

/**
 * @param {import('./definition')} definition
 * @param {Fields} stored
 * @param {Step[]} steps
 * @returns {Fields | null} the new record; null if the patch does not hold
 */
function apply ({ code }, stored, steps) {
  const record = { ...stored }
  for (const { action, name, type, array, operand, mask, isOfEdit } of steps) {
    if (action === 'set') {
      record[name] = operand
    } else if (action === 'merge') {
      record[name] = merges.apply(code.types, { type, array }, record[name], operand, mask)
      if (record[name] === merges.misfit) return null
    } else if (!isOfEdit) {
      const isSame = isEqual(stored[name], operand)
      if (action === 'eq' ? !isSame : isSame || stored[name] === null) return null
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

/** @type {(a: any, b: any) => boolean} The order of members does not count. */
function isEqual (a, b) {
  if (!a || !b || typeof a !== 'object' || typeof b !== 'object') return a === b
  if (a instanceof Date) return Number(a) === Number(b)
  if (b4a.isBuffer(a)) return b4a.equals(a, b)
  return Array.isArray(a) === Array.isArray(b) && Object.keys(a).length === Object.keys(b).length &&
    Object.keys(a).every((name) => Object.prototype.hasOwnProperty.call(b, name) && isEqual(a[name], b[name]))
}

module.exports = { apply, decode, encode }
