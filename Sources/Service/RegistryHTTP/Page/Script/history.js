'use strict'
// The changes of one record, in words.

/** @typedef {{ seq: number, op: 'put' | 'del', value: Row }} Change */

/**
 * @param {Collection} collection
 * @param {string} name
 * @returns {Promise<Child[]>}
 */
async function historyOf(collection, name) {
  /** @type {{ changes: Change[], next?: number }} */
  const { changes, next } = await get(recordPath(collection, name) + '/history')
  const rows = changes.map((change, index) => {
    const [title, ...details] = difference(collection, change, changes[index + 1], Boolean(next))
    return make('li', {},
      bar(make('strong', {}, title), make('span', { className: 'soft small' }, 'block ' + change.seq)), ...details)
  })
  return [make('ol', { className: 'rows' }, ...rows), Boolean(next) && note('Older changes are not shown.')]
}

/**
 * What a change did, compared with the one before it: a title, and a line for each field.
 * @param {Collection} collection
 * @param {Change} change
 * @param {Change | undefined} before
 * @param {boolean} hasOlder
 * @returns {Child[]}
 */
function difference(collection, change, before, hasOlder) {
  if (change.op === 'del') return ['Deleted']
  const fields = collection.columns.filter((field) => !collection.key.includes(field.name))
  /** @type {(field: Field, ...values: Child[]) => Child} */
  const line = (field, ...values) => make('p', {}, make('span', { className: 'soft' }, field.name + ': '),
    make('span', { className: field.isBytes ? 'key' : '' }, ...values))
  if (!before || before.op === 'del') {
    const given = fields.filter((field) => text(change.value, field))
    return [before ? 'Created again' : hasOlder ? 'Stored' : 'Created',
      ...given.map((field) => line(field, foreign(text(change.value, field))))]
  }
  const changed = fields.filter((field) => text(change.value, field) !== text(before.value, field))
  if (!changed.length) return ['Stored again, unchanged']
  return ['Changed ' + listed(changed.map((field) => field.name)), ...changed.map((field) => line(field,
    make('del', { dir: 'auto' }, text(before.value, field) || 'none'), ' → ',
    make('ins', { dir: 'auto' }, text(change.value, field) || 'none')))]
}
