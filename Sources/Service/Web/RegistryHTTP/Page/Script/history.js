'use strict'
// The changes of one record, in words.

/**
 * @typedef {object} Change
 * @property {number} seq
 * @property {'put' | 'del'} op
 * @property {string} collection
 * @property {Row} value
 * @property {string} [writer] The local key of the node that wrote it.
 * @property {string} [nodeName]
 * @property {boolean} [unchanged] Whether a compaction or a new index has only stored the record again.
 * @typedef {{ changes: Change[], next?: number, historyStart?: number }} Past
 */

/**
 * @param {Collection} collection
 * @param {string} name
 * @returns {Promise<Child[]>}
 */
async function historyOf(collection, name) {
  /** @type {Past} */
  const past = await get(recordPath(collection, name) + '/history')
  const rows = past.changes.map((change) => changeRow(collection, change, past))
  return [make('ol', { className: 'rows' }, ...rows), olderNote(past)]
}

/** @type {(past: Past) => Child} */
const olderNote = ({ next, historyStart }) =>
  next ? note('Older changes are not shown.') : Boolean(historyStart) && note('Older changes were compacted.')

/** @type {(change: Change) => Child} */
function writerOf({ seq, writer: key, nodeName: name = null, unchanged }) {
  // The node that ran a compaction is not the author of the records.
  if (!key || unchanged) return null
  return make('span', { title: `Local key ${key}, block ${seq}` }, 'on node ',
    foreign(nodeName(nodeState || { nodes: [] }, { name, key })))
}

/** @type {(change: Change, title: Child, ...details: Child[]) => Child} */
const eventRow = (change, title, ...details) =>
  make('li', {}, bar(make('div', {}, title), make('span', { className: 'soft small' }, writerOf(change))), ...details)

/** @type {(collection: Collection, change: Change, past: Past) => Child} */
function changeRow(collection, change, { changes, next, historyStart }) {
  const before = changes[changes.indexOf(change) + 1]
  const [title, ...details] = difference(collection, change, before, Boolean(next || historyStart))
  if (!collection.hasModels) return eventRow(change, make('strong', {}, title), ...details)
  // In a timeline, the versions matter most.
  const words = make('span', {}, make('span', { className: 'soft' }, 'Entry: '), title)
  return eventRow(change, details.length ? make('details', {}, make('summary', {}, words), ...details) : words)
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
