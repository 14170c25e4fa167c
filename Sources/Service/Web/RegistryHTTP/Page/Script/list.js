'use strict'
// The records of a collection, as a table.

/**
 * @typedef {{ records: Row[], next?: unknown }} Found
 * @typedef {{ head: HTMLElement, className: string, cell: (record: Row) => Child }} Column
 */

let listing = {
  /** @type {Row[]} */
  records: [],
  /** @type {unknown} Where the next page begins. */
  next: null,
  /** @type {string | null} The selection that was asked for last. */
  query: null,
  request: new AbortController()
}

/** @param {Collection} collection */
function startList(collection) {
  listing.request.abort()
  listing = { records: [], next: null, query: null, request: listing.request }
  makeFilters(collection)
  fill($('matches'))
  $('table').className = collection.hasModels ? 'registry' : ''
  drawList(collection)
  $('none').hidden = true
}

/** @param {Collection} collection */
async function showList(collection) {
  showFilters(collection)
  const query = String(sortedSelection(collection))
  const search = place().get('search') || ''
  const isFiltered = String(selection(collection)) !== ''
  fill($('none'), isFiltered ? 'No ' + collection.noun + ' matches.' : 'There are no ' + collection.nouns + ' yet.')
  fill($('others'), ...(collection.kind && !isLimited ? ['This list shows only what hub clients can load. ',
    make('a', { href: '#' + new URLSearchParams({ collection: entries().id, ...search && { search } }) },
      search ? 'Search all entries' : 'Show all entries')] : []))
  const isNew = query !== listing.query || !listing.records.length
  listing.query = query
  if (!saving) fill($('saved'))
  if (!isNew) drawList(collection)
  if (isNew || isListOld) await loadList(collection, isNew ? 'anew' : 'again')
}

/**
 * @param {Collection} collection
 * @param {number} limit
 * @param {unknown} after
 * @param {AbortSignal} signal
 * @returns {Promise<Found>}
 */
async function findRecords(collection, limit, after, signal) {
  if (collection.kind) return findOnHub(collection.kind, limit, after, signal)
  const parameters = sortedSelection(collection)
  parameters.set('limit', String(limit))
  if (after) parameters.set('after', JSON.stringify(after))
  const found = await get(collection.path + '?' + parameters, signal)
  if (collection.hasModels) await addSummaries(found.records, signal)
  return found
}

/**
 * @param {Collection} collection
 * @param {'anew' | 'more' | 'again'} how
 */
async function loadList(collection, how) {
  listing.request.abort()
  listing.request = new AbortController()
  const { signal } = listing.request
  if (how !== 'more') isListOld = false
  const limit = how === 'again' ? Math.min(1000, Math.max(50, listing.records.length)) : 50
  try {
    const { records, next } = await findRecords(collection, limit, how === 'more' && listing.next, signal)
    if (signal.aborted) return
    const known = new Set(listing.records.map((record) => JSON.stringify(record)))
    const fresh = how === 'again' ? records.filter((record) => !known.has(JSON.stringify(record))) : []
    listing.records = how === 'more' ? listing.records.concat(records) : records
    listing.next = next
    drawList(collection, new Set(fresh))
    if (how !== 'more' || !next || collection.kind) countMatches(collection, next ? null : listing.records.length)
    tell()
  } catch (error) {
    // Records that stayed would seem to pass the filter.
    if (error instanceof Refusal && how !== 'more') {
      Object.assign(listing, { records: [], next: null })
      drawList(collection)
      countMatches(collection, 0)
      fill($('matches'))
      $('none').hidden = true
    }
    tell(error)
  }
}

/**
 * The title of a column. It sorts by its field.
 * @param {Collection} collection
 * @param {Field} field
 */
function heading(collection, field) {
  const index = collection.kind ? undefined : orderOf(collection, field)
  if (index === undefined) return make('th', {}, field.name)
  const isChosen = index === (place().get('index') || '')
  const isReversed = isChosen && place().has('reverse')
  // For a filter, the node may choose an index that sorts by another field next.
  const isSure = index || !collection.indexes.some(({ key }) => key.length > 1 && place().has(slot(key[0])))
  return make('th', { ariaSort: isChosen && isSure ? isReversed ? 'descending' : 'ascending' : null },
    make('a', { href: link({ index, reverse: isChosen && !isReversed ? 'true' : '' }) }, field.name))
}

/**
 * @param {Collection} collection
 * @param {Set<Row>} fresh The records that have just changed.
 */
function drawList(collection, fresh = new Set()) {
  const opened = place().get('entry')
  const focused = rowLinks().find((anchor) => anchor === document.activeElement)
  // The key of its drive tells nothing about a model.
  const [first, ...fields] = collection.columns.filter((field) => !(collection.hasModels && field.isBytes))
  /** @type {Column[]} */
  const columns = fields.map((field) => ({
    head: heading(collection, field), className: field.isBytes ? 'key' : collection.hasModels ? field.name : '',
    cell: (record) => text(record, field).slice(0, 200)
  }))
  if (collection.hasModels) columns.push(...summaryColumns(collection, listing.records))
  $('columns').replaceChildren(heading(collection, first), ...columns.map(({ head }) => head))
  $('list').replaceChildren(...listing.records.map((record) => {
    const name = identify(collection, record)
    const title = collection.kind ? hubName(text(record, first)).id : text(record, first)
    const anchor = make('a', { href: link(opening(name)) }, title || '(empty)')
    anchor.dataset.name = name
    const summary = collection.hasModels && /** @type {Summary | undefined} */ (record.summary)
    const cells = [
      make('td', { className: first.isBytes ? 'key' : '', dir: 'auto' }, anchor, summary && mirrorMark(summary)),
      ...columns.map(({ className, cell }) => make('td', { className, dir: 'auto' }, cell(record)))]
    const className = fresh.has(record) ? 'fresh' : ''
    const row = make('tr', { className, ariaCurrent: String(name === opened) }, ...cells)
    row.onclick = (event) => { if (event.target !== anchor && !String(getSelection())) anchor.click() }
    return row
  }))
  if (focused) focusRow(focused.dataset.name, { preventScroll: true })
  $('table').hidden = !listing.records.length
  $('none').hidden = listing.records.length > 0 || Boolean(listing.next)
  $('more').hidden = !listing.next
}

const rowLinks = () => [...$('list').querySelectorAll('a')]

/**
 * @param {string | undefined} name
 * @param {FocusOptions} [how]
 */
function focusRow(name, how) {
  const anchor = rowLinks().find((row) => row.dataset.name === name)
  if (anchor) anchor.focus(how)
}
