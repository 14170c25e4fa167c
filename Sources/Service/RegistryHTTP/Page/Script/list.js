'use strict'
// The records of a collection, as a table.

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
  $('none').textContent = 'No ' + collection.noun + ' matches.'
  drawList(collection)
  $('none').hidden = true
}

/** @param {Collection} collection */
function showList(collection) {
  showFilters(collection)
  const query = String(sortedSelection(collection))
  if (query !== listing.query || !listing.records.length) loadList(collection, 'anew'); else drawList(collection)
  listing.query = query
}

/**
 * @param {Collection} collection
 * @param {'anew' | 'more' | 'again'} how
 */
async function loadList(collection, how) {
  listing.request.abort()
  listing.request = new AbortController()
  const parameters = sortedSelection(collection)
  parameters.set('limit', String(how === 'again' ? Math.min(1000, Math.max(50, listing.records.length)) : 50))
  if (how === 'more') parameters.set('after', JSON.stringify(listing.next))
  try {
    /** @type {{ records: Row[], next?: unknown }} */
    const { records, next } = await get(collection.path + '?' + parameters, listing.request.signal)
    const known = new Set(listing.records.map((record) => JSON.stringify(record)))
    const fresh = how === 'again' ? records.filter((record) => !known.has(JSON.stringify(record))) : []
    listing.records = how === 'more' ? listing.records.concat(records) : records
    listing.next = next
    drawList(collection, new Set(fresh))
    if (how !== 'more' || !next) countMatches(collection, next ? null : listing.records.length)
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
 * The title of a column. It sorts when the key or an index begins with its field.
 * @param {Collection} collection
 * @param {Field} field
 */
function heading(collection, field) {
  const index = indexOf(collection, field)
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
  const columns = collection.columns.filter((field) => !(collection.hasModels && field.isBytes))
  $('columns').replaceChildren(...columns.map((field) => heading(collection, field)))
  $('list').replaceChildren(...listing.records.map((record) => {
    const name = identify(collection, record)
    const anchor = make('a', { href: link(opening(name)) }, text(record, columns[0]) || '(empty)')
    anchor.dataset.name = name
    const cells = columns.map((field, number) => make('td',
      { className: field.isBytes ? 'key' : '', dir: 'auto' }, number ? text(record, field).slice(0, 200) : anchor))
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
