'use strict'
// Chooses the view for the address, keeps it up to date, and starts the page.

/** @type {Collection | null} The collection that is shown, or was last. */
let current = null
/** @type {string | null} The key of the open record. */
let opened = null
/** How far the list was scrolled when a record took its place. */
let listOffset = 0

const showsNodes = () => place().get('view') === 'nodes'

function show() {
  if (!schemaText) describe().then(show, tell)
  const isNodes = showsNodes()
  const chosen = collections.find(({ name }) => name === place().get('collection')) || collections[0]
  const entry = isNodes || !chosen ? null : place().get('entry')
  const isModel = entry !== null && chosen.hasModels
  const isNew = entry !== opened || chosen !== current
  const wasListHidden = !$('finder').offsetParent
  if (!wasListHidden) listOffset = scrollY
  opened = entry
  $('records').hidden = isNodes || isModel || !chosen
  $('model').hidden = !isModel
  $('nodes').hidden = !isNodes
  fill($('collections'), ...collections.map((collection) => make('a', {
    href: '#' + new URLSearchParams({ collection: collection.name }),
    ariaCurrent: !isNodes && collection === chosen ? 'page' : 'false'
  }, collection.title)))
  $('to-nodes').ariaCurrent = isNodes ? 'page' : 'false'
  document.title = (entry === null ? '' : keyParts(entry).join(' / ') + ' · ') + $('title').textContent
  if (chosen && chosen !== current) {
    current = chosen
    startList(chosen)
    showStatus()
  }
  if (isNodes) loadStatus().then(showNodes)
  if (isNodes || !chosen) return
  showList(chosen)
  showOpened(chosen, isNew)
  if (isModel && isNew) scrollTo(0, 0)
  if (wasListHidden && entry === null) scrollTo(0, listOffset)
}

/** @type {(collection: Collection, isNew: boolean) => Promise<void>} */
const showOpened = (collection, isNew) => (collection.hasModels ? showModel : showRecord)(collection, opened, isNew)

let isRefreshDue = false
/** Whether records have changed since the filters got their values. */
let areValuesOld = false

/** Many changes at once cause one update. */
function refresh() {
  if (isRefreshDue || document.hidden) return
  isRefreshDue = areValuesOld = true
  setTimeout(async () => {
    await loadStatus()
    isRefreshDue = false
    if (isNodeLost) return
    if (!current) return show()
    loadList(current, 'again')
    if (showsNodes()) showNodes(); else showOpened(current, false)
  }, 400)
}

let isPolling = false

/** Votes, signatures, versions and the schema change no record, so no event tells of them. */
async function poll() {
  if (document.hidden || isPolling) return
  isPolling = true
  const wasLost = isNodeLost
  const hasChanged = await loadStatus()
  isPolling = false
  if (isNodeLost) return
  describe().then((isNew) => isNew && show(), () => {})
  if (wasLost) refresh()
  else if (showsNodes()) showNodes()
  else if (current && current.hasModels && (hasChanged || !tabState)) showOpened(current, false)
  if (current && areValuesOld) offerValues(current)
  areValuesOld = false
}

/**
 * The keys: / searches, the arrows walk through the list, Escape closes a record.
 * @param {KeyboardEvent} event
 */
function takeKey(event) {
  const target = /** @type {HTMLElement} */ (event.target)
  if (event.key === '/' && !target.matches('input, select') && $('finder').offsetParent) {
    event.preventDefault()
    $('search').focus()
  } else if (event.key === 'Escape' && opened !== null) {
    const name = opened
    location.hash = link(opening(''))
    setTimeout(() => focusRow(name), 50)
  } else if (event.key === 'ArrowDown' || event.key === 'ArrowUp') {
    const index = rowLinks().findIndex((anchor) => anchor === target)
    if (index < 0 && target !== $('search')) return
    event.preventDefault()
    const next = rowLinks()[index + (event.key === 'ArrowDown' ? 1 : -1)] || $('search')
    next.focus()
  }
}

let typing = 0
$('filters').addEventListener('input', () => {
  clearTimeout(typing)
  typing = setTimeout(() => {
    takeFilters()
    show()
  }, 150)
})
$('filters').addEventListener('submit', (event) => event.preventDefault())
$('order').addEventListener('change', takeOrder)
$('more').addEventListener('click', () => current && loadList(current, 'more'))
$('gate').addEventListener('submit', (event) => {
  event.preventDefault()
  takeToken()
  show()
  poll()
})
document.addEventListener('keydown', takeKey)
document.addEventListener('visibilitychange', () => document.hidden ? stream.abort() : poll())
addEventListener('hashchange', show)
setInterval(poll, 5000)
poll()
show()
follow(refresh)
