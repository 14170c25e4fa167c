'use strict'
// Chooses the view for the address, and starts the page.

/** @type {Collection | null} The collection that is shown, or was last. */
let current = null
/** @type {string | null} The key of the open record. */
let opened = null
/** How far the list was scrolled when a record took its place. */
let listOffset = 0

const showsNodes = () => place().get('view') === 'nodes' && !isLimited
const showsConflicts = () => place().get('view') === 'conflicts' && !isLimited
const hasRegistry = () => collections.some(({ hasModels }) => hasModels)
const showsTrash = () => place().get('view') === 'trash' && hasRegistry()

/** An address that names no list gets that of the hub, unless that is empty: a registry may be a mere catalogue. */
async function chooseList() {
  const [before, { kind }] = [location.hash, hubName(place().get('entry') || '')]
  const found = await findOnHub(kind, 1, null, new AbortController().signal).catch(() => ({ records: [] }))
  if (location.hash !== before) return
  const isOfHub = found.records.length || isLimited
  history.replaceState(null, '', link({ collection: isOfHub ? kind : entries().id }))
  show()
}

function show() {
  if (!schemaText) describe().then(show, tell)
  if (hasRegistry() && [...place().keys()].every((name) => /^(entry$|model\.)/.test(name))) return void chooseList()
  const [isNodes, isTrash, isConflicts] = [showsNodes(), showsTrash(), showsConflicts()]
  const isOther = isNodes || isTrash || isConflicts
  const chosen = collections.find(({ id }) => id === place().get('collection')) || entries()
  const entry = isOther || !chosen ? null : place().get('entry')
  const isModel = entry !== null && chosen.hasModels
  const isNew = entry !== opened || chosen !== current
  const wasListHidden = !$('finder').offsetParent
  if (!wasListHidden) listOffset = scrollY
  opened = entry
  $('records').hidden = isOther || isModel || !chosen
  $('model').hidden = !isModel
  $('nodes').hidden = !isNodes
  $('conflicts').hidden = !isConflicts
  $('trash').hidden = !isTrash
  $('to-trash').hidden = !hasRegistry()
  $('to-nodes').hidden = isLimited
  fill($('collections'), ...collections.map((collection) => make('a', {
    href: '#' + new URLSearchParams({ collection: collection.id }),
    ariaCurrent: !isOther && collection === chosen ? 'page' : 'false'
  }, collection.title)))
  $('to-nodes').ariaCurrent = isNodes ? 'page' : 'false'
  $('to-conflicts').ariaCurrent = isConflicts ? 'page' : 'false'
  $('to-trash').ariaCurrent = isTrash ? 'page' : 'false'
  document.title = (entry === null ? '' : keyTitle(chosen, entry) + ' · ') + $('title').textContent
  if (chosen && chosen !== current) {
    current = chosen
    startList(chosen)
    showStatus()
  }
  if (isNodes) load(loadStatus().then(() => showsNodes() ? showNodes() : undefined))
  if (isConflicts) load(showConflicts())
  if (isTrash) load(showTrash())
  if (isOther || !chosen) return
  load(!isModel && showList(chosen), showOpened(chosen, isNew))
  if (isModel && isNew) scrollTo(0, 0)
  if (wasListHidden && entry === null) scrollTo(0, listOffset)
}

/** @type {(collection: Collection, isNew: boolean) => Promise<void>} */
const showOpened = (collection, isNew) => (collection.hasModels ? showModel : showRecord)(collection, opened, isNew)

/**
 * The keys: / searches, the arrows walk through the list, Escape closes the form for a token, or a record.
 * @param {KeyboardEvent} event
 */
function takeKey(event) {
  const target = /** @type {HTMLElement} */ (event.target)
  if (document.querySelector('dialog')) return
  if (event.key === '/' && !target.matches('input, select') && $('finder').offsetParent) {
    event.preventDefault()
    $('search').focus()
  } else if (event.key === 'Escape' && $('stay-out').offsetParent) {
    cancelSignIn()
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
$('more').addEventListener('click', () => current && load(loadList(current, 'more')))
$('save').addEventListener('click', () => current && saveList(current))
$('gate').addEventListener('submit', (event) => {
  event.preventDefault()
  takeToken()
  clearMessages()
  isListOld = true
  // The new token may see other lists than the last one.
  checkLimit().then(show, tell).then(poll)
})
$('sign-in').addEventListener('click', signIn)
$('stay-out').addEventListener('click', cancelSignIn)
$('sign-out').addEventListener('click', signOut)
$('dismiss').addEventListener('click', clearMessages)
document.addEventListener('keydown', takeKey)
document.addEventListener('visibilitychange', () => document.hidden ? stream.abort() : poll())
addEventListener('hashchange', leavePlace)
addEventListener('hashchange', show)
setInterval(poll, 5000)
poll()
show()
follow(noteChange)
