'use strict'
// Where each branch and tag of a model has been.

/**
 * @param {Model} model
 * @returns {Promise<Child[]>}
 */
async function promotionsOf({ entry, versions }) {
  /** @type {{ changes: Change[], next?: number, historyStart?: number }} */
  const { changes, next, historyStart } = await get(recordPath(entries(), entry.name) + '/history?versions&limit=1000')
  /** @param {unknown} id */
  const find = (id) => versions.items.find((version) => version.id === id)
  // A mirror's version is replaced whenever more files have come, and its branches follow. That is no promotion.
  /** @param {unknown} id */
  const isReplaced = (id) => versions.items.some(({ upstream }) => upstream) && !find(id)
  const moves = changes.filter(({ op, value: { ref, id } }) =>
    ref && !isUpstreamBranch(String(ref)) && (op === 'del' || !isReplaced(id)))
  /** @param {unknown} id */
  const commit = (id) => commitLink((find(id) || {}).upstream || String(id))
  /** @param {Change} change */
  const row = ({ op, seq, value: { ref, tag, id, before } }) => {
    const version = op === 'put' && find(id)
    const words = op === 'del' ? [' deleted']
      : before && !isReplaced(before) ? [' moved from ', commit(before), ' to ', commit(id)] : [' set to ', commit(id)]
    return make('li', {},
      bar(make('span', {}, make('span', { className: tag ? 'chip' : 'chip branch' }, foreign(String(ref))), ...words),
        make('span', { className: 'soft small' }, 'block ' + seq)),
      version && make('p', { className: 'soft small' }, foreign(subject(version)), ' · published ', ...byline(version)))
  }
  // Every commit moves main, which would bury the others.
  /** @param {Change} change */
  const section = ({ value }) => value.tag ? 'Tags' : value.ref === 'main' ? 'The main branch' : 'Branches'
  const sections = ['Branches', 'Tags', 'The main branch'].flatMap((title) => {
    const own = moves.filter((move) => section(move) === title)
    return own.length ? [make('h3', {}, title), ...pagedRows(inPages(own, 10), row)] : []
  })
  return [...sections, !moves.length && note('No branch or tag has moved.'), olderNote(next, historyStart)]
}

/**
 * @template Item
 * @param {Item[]} items
 * @param {number} count How many the first page has.
 * @returns {Paged<Item>}
 */
function inPages(items, count) {
  const rest = items.slice(count)
  return { items: items.slice(0, count), more: rest.length ? async () => inPages(rest, 100) : undefined }
}
