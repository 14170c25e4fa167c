'use strict'
// Where the page is: everything is in the part of the address after #.

const place = () => new URLSearchParams(location.hash.slice(1))

/**
 * The address of this place with some changes; an empty value removes its name.
 * @param {Record<string, string>} changes
 */
function link(changes) {
  const next = place()
  for (const [name, value] of Object.entries(changes)) value ? next.set(name, value) : next.delete(name)
  // A bare # would make the browser jump to the top.
  return '#' + (String(next) || 'view=records')
}

/**
 * The changes that open a record, or close it.
 * @param {string} entry
 */
const opening = (entry) => ({ entry, 'model.tab': '', 'model.version': '', 'model.path': '' })

/**
 * The name of a field's filter in the address.
 * @param {string} field
 */
const slot = (field) => /^(view|collection|entry|search|index|reverse)$/.test(field) ? 'eq.' + field : field
