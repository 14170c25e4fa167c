'use strict'

// JSON merge patches (RFC 7396) for json, structs and maps. A patch travels as values of the field's type, and a mask
// with the names of the members that count.

/**
 * @typedef {import('./fields')} Types
 * @typedef {{ type: string, array?: boolean }} Slot a field, or the values of a map
 */

/** The result of a merge that would make a struct without a required field. */
const misfit = Symbol('misfit')

/** @type {(value: any) => boolean} */
const isObject = (value) => typeof value === 'object' && value !== null && !Array.isArray(value)

/** @type {(value: any) => Record<string, any>} A copy without a prototype, since a member may have any name. */
const membersOf = (value) => Object.assign(Object.create(null), isObject(value) ? value : {})

/** @type {(types: Types, type: string) => boolean} */
const isJSON = (types, type) => ['json', 'json?'].includes(types.target(type))

/** @type {(types: Types, slot: Slot, stored: any, values: any, mask: any) => any} The new value, or `misfit`. */
function apply (types, { type, array }, stored, values, mask) {
  const isFree = isJSON(types, type)
  if (array || !isObject(values) || !(isFree || isObject(mask))) return values
  const content = isFree ? type : types.content(type)
  if (content) {
    const [result, given] = [membersOf(stored), membersOf(values)]
    for (const [name, inner] of Object.entries(isFree ? values : mask)) {
      result[name] = apply(types, { type: content }, result[name], given[name], inner) ?? null
      if (result[name] === misfit) return misfit
      if (result[name] === null) delete result[name]
    }
    return result
  }
  if (types.fields(type).length === 0) return values
  const result = { ...values }
  for (const { name, required, ...slot } of types.fields(type)) {
    const isMerged = Object.prototype.hasOwnProperty.call(mask, name)
    if (isMerged) result[name] = apply(types, slot, stored?.[name], values[name], mask[name])
    else if (stored) result[name] = stored[name]
    else if (required) return misfit
    if (result[name] === misfit) return misfit
  }
  return result
}

/**
 * @param {Types} types
 * @param {Slot} slot
 * @param {any} stored gives the required fields that the patch does not name
 * @param {any} patch
 * @returns {{ values: any, mask: any } | null} null for a patch that replaces the value as a whole
 * @throws if it does not fit a struct
 */
function split (types, { type, array }, stored, patch) {
  if (array || !isObject(patch)) return null
  if (isJSON(types, type)) return { values: patch, mask: true }
  const [content, fields] = [types.content(type), types.fields(type)]
  if (!content && fields.length === 0) return null
  const [values, mask] = [membersOf({}), membersOf({})]
  for (const [name, member] of Object.entries(patch)) {
    const slot = content ? { type: content } : fields.find((field) => field.name === name)
    if (!slot) throw new Error(`There is no field ${name}`)
    const parts = split(types, slot, stored?.[name], member)
    if (member !== null) values[name] = parts?.values ?? member
    mask[name] = parts?.mask ?? true
  }
  for (const { name } of fields.filter((field) => field.required)) {
    if (!mask[name]) values[name] = stored?.[name]
    if (values[name] === undefined) throw new Error(`The field ${name} is missing`)
  }
  return { values, mask }
}

module.exports = { apply, misfit, split }
