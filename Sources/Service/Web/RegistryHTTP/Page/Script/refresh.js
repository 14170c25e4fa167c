'use strict'
// Keeps the view up to date. A refresh never interrupts a load: beside steady writes, none would ever finish.

/** @type {{ since: number } | null} The newest load, while it runs. */
let loading = null
let [isRefreshDue, isRefreshing, isPolling] = [false, false, false]
/** Whether records have changed since the list, and the values of its filters, were loaded. */
let [isListOld, areValuesOld] = [false, false]
/** Whether the view shows something that no majority has confirmed. */
let isViewUnconfirmed = false

/** @param {number} milliseconds */
const pause = (milliseconds) => new Promise((done) => setTimeout(done, milliseconds))

/** A request that hangs must not stop the refreshes for ever. */
const isLoading = () => loading !== null && Date.now() < loading.since + 60000

/**
 * Holds back refreshes until these parts of the view have loaded.
 * @param {unknown[]} parts
 */
async function load(...parts) {
  const own = loading = { since: Date.now() }
  const countBefore = unconfirmedCount
  await Promise.all(parts).finally(() => {
    if (loading !== own) return
    loading = null
    if (isViewUnconfirmed === (unconfirmedCount > countBefore)) return
    isViewUnconfirmed = !isViewUnconfirmed
    showStatus()
  })
}

/** @param {{ value?: Row }} [change] None if anything may have changed. */
function noteChange(change) {
  isListOld = areValuesOld = true
  const isOfOther = change && change.value && opened !== null && change.value.name !== keyParts(opened)[0]
  if ($('model').hidden || !isOfOther) refresh()
}

/** All changes that arrive during one refresh, or the pause after it, cause one more. */
async function refresh() {
  isRefreshDue = true
  if (isRefreshing) return
  isRefreshing = true
  while (isRefreshDue && !document.hidden) {
    do await pause(400); while (isLoading())
    isRefreshDue = false
    await loadStatus()
    if (isLoading()) isRefreshDue = true; else if (!isNodeLost) reload()
    await pause(1600)
  }
  isRefreshing = false
}

function reload() {
  if (!current) show()
  else if (showsNodes()) load(showNodes())
  else if (showsConflicts()) load(showConflicts())
  else if (showsTrash()) load(showTrash())
  else load(!$('records').hidden && loadList(current, 'again'), showOpened(current, false))
}

/** Votes, signatures, versions and the schema change no record, so no event tells of them. */
async function poll() {
  if (document.hidden || isPolling) return
  isPolling = true
  const wasLost = isNodeLost
  if (!isRefreshing) await loadStatus()
  isPolling = false
  if (isNodeLost) return
  describe().then((isNew) => isNew && show(), () => {})
  const isOld = showsNodes() || showsTrash() || showsConflicts() ||
    !$('model').hidden && (modelStatus !== statusOfModels() || !tabState)
  // A limited token gets no events at all, and no event tells that a majority is back.
  if (wasLost || isRefreshDue || isLimited || isViewUnconfirmed) noteChange()
  else if (isOld && current && !isRefreshing && !isLoading()) reload()
  if (!current || !areValuesOld || $('records').hidden) return
  offerValues(current)
  areValuesOld = false
}
