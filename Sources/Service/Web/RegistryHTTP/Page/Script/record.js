'use strict'
// One record of any database, beside its list.

/** Counts the calls of showRecord, so that a late answer does not replace a newer one. */
let recordTurn = 0

/**
 * @param {Collection} collection
 * @param {string | null} name
 * @param {boolean} isNew Whether it has just been opened.
 */
async function showRecord(collection, name, isNew) {
  const turn = ++recordTurn
  $('records').classList.toggle('split', name !== null)
  if (name === null) {
    $('entry').hidden = true
    return
  }
  const path = recordPath(collection, name)
  const [record, past] = await Promise.all([
    get(path).then((found) => recordFacts(collection, found), (error) => absence(collection, error)),
    historyOf(collection, name).catch(() => [])
  ])
  if (turn !== recordTurn) return
  const close = make('a', { href: link(opening('')) }, 'Close')
  fill($('entry'), bar(make('h2', { dir: 'auto' }, keyTitle(collection, name)), close), record,
    past.length > 0 && make('h3', {}, 'History'), ...past)
  $('entry').hidden = false
  if (isNew) $('entry').focus({ preventScroll: true })
}

/**
 * @param {Collection} collection
 * @param {unknown} error
 */
function absence(collection, error) {
  if (error instanceof Refusal && error.code === 'NOT_FOUND_UNCONFIRMED') {
    return note('This node knows no such ' + collection.noun + ', but it may lack recent changes.')
  }
  const isGone = error instanceof Refusal && error.code === 'NO_SUCH_RECORD'
  return note(isGone ? 'There is no such ' + collection.noun + ' now.' : explain(error))
}

/**
 * @param {Collection} collection
 * @param {Row} record
 */
function recordFacts(collection, record) {
  return facts(collection.columns.map((field) => {
    const [value, className] = [text(record, field), field.isBytes ? 'key' : '']
    if (!value || !collection.filters.includes(field)) return [field.name, value && make('span', { className }, value)]
    const href = filterLink(collection.id, field.name, plain(record[field.name]))
    return [field.name, make('a', { href, className }, value)]
  }))
}
