'use strict'
// The changes of one record, in words.

/** @typedef {{ seq: number, op: 'put' | 'del', collection: string, value: Row }} Change */

/**
 * @param {Collection} collection
 * @param {string} name
 * @returns {Promise<Child[]>}
 */
async function historyOf(collection, name) {
  const path = recordPath(collection, name) + '/history'
  /** @type {{ changes: Change[], next?: number, historyStart?: number }} */
  let page = await get(path + '?versions')
  // Only the changes of the record itself are found at once in a long log.
  if (!page.changes.length) page = await get(path)
  const { changes, next, historyStart } = page
  const own = changes.filter((change) => !ofVersions.includes(change.collection))
  const rows = changes.map((change) => {
    const [title, ...details] = own.includes(change)
      ? difference(collection, change, own[own.indexOf(change) + 1], Boolean(next || historyStart))
      : versionChange(change)
    return make('li', {},
      bar(make('strong', {}, title), make('span', { className: 'soft small' }, 'block ' + change.seq)), ...details)
  })
  return [make('ol', { className: 'rows' }, ...rows), olderNote(next, historyStart)]
}

/** @type {(next?: number, historyStart?: number) => Child} */
const olderNote = (next, historyStart) =>
  next ? note('Older changes are not shown.') : Boolean(historyStart) && note('Older changes were compacted.')

const ofVersions = ['@registry/version', '@registry/ref']

/**
 * What has become of a version, a branch or a tag.
 * @param {Change} change
 * @returns {Child[]}
 */
function versionChange({ op, value }) {
  const [id, before] = [value.id, value.before].map((item) => item ? String(item).slice(0, 12) : '')
  if (!value.ref) {
    return [`Version ${id} ${op === 'put' ? 'stored' : 'deleted'}`,
      Boolean(value.message) && make('p', {}, foreign(String(value.message)))]
  }
  const what = op === 'del' ? 'deleted' : before ? `moved from ${before} to ${id}` : `set to ${id}`
  return [`${value.tag ? 'Tag' : 'Branch'} ${value.ref} ${what}`]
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
