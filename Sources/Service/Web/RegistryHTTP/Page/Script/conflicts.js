'use strict'
// The writes that were stored and then lost, each beside the one that has replaced it.

/**
 * @typedef {object} Side
 * @property {string} entry
 * @property {{ name: string, request: unknown }} [operation]
 * @property {Record<string, unknown> | null} [value]
 * @typedef {object} Conflict
 * @property {string} id
 * @property {string} state
 * @property {string} position
 * @property {string} [collection]
 * @property {unknown} [key]
 * @property {string} [outcome]
 * @property {string} [reason]
 * @property {Side} lost
 * @property {Side} [winner]
 * @typedef {{ conflicts: Conflict[], more: boolean, gaps: { from: string, to: string }[] }} ConflictList
 */

async function showConflicts() {
  try {
    /** @type {ConflictList[]} */
    const [replaced, refused] = await Promise.all(
      ['replaced', 'refused'].map((kind) => get('/status/conflicts?kind=' + kind)))
    fill($('conflicts'), ...conflictSection('Writes replaced by a write that had not seen them', replaced),
      ...conflictSection('Writes that were stored, and then refused', refused),
      commandBlock('On a node, repair the open conflicts', 'registry-admin repair'),
      commandBlock('Dismiss one conflict', 'registry-admin repair --dismiss --id ID'))
    tell()
  } catch (error) {
    tell(error)
  }
}

/**
 * @param {string} title
 * @param {ConflictList} list
 */
const conflictSection = (title, { conflicts, more, gaps }) => [
  make('h2', {}, title), ...conflicts.map(conflictCard),
  !conflicts.length && note('This node knows of no such conflicts.'),
  more && note('Only the newest conflicts are shown. The command ab-linearize conflicts lists all of them.'),
  ...gaps.map(({ from, to }) => note(`This list may lack conflicts between the positions ${from} and ${to}.`))
]

/** @param {Conflict} conflict */
function conflictCard({ id, state, position, collection, key, outcome, reason, lost, winner }) {
  const { name, request } = lost.operation || { name: 'write', request: null }
  return make('section', { className: 'card' },
    make('strong', {}, foreign(collection ? collection + ' ' + JSON.stringify(key) : name)),
    make('p', { className: 'soft small' }, make('strong', {}, state), ` · ${id} · position ${position}`,
      !winner && foreign(` · ${lost.entry} was ${outcome}: ${reason}`)),
    winner ? bothValues(lost, winner) : make('code', {}, JSON.stringify(request)))
}

/**
 * @param {Side} lost
 * @param {Side} winner
 */
function bothValues(lost, winner) {
  /** @type {(title: string, side: Side) => Child} */
  const head = (title, { entry, operation }) =>
    make('th', {}, foreign(`${title}: ${operation ? operation.name : ''}, ${entry}`))
  const rows = Object.keys({ ...lost.value, ...winner.value }).map((field) => {
    const texts = [lost, winner].map(({ value }) => value ? JSON.stringify(value[field]) || '' : '(deleted)')
    return make('tr', { className: texts[0] === texts[1] ? 'soft' : 'differs' },
      ...[field, ...texts].map((text) => make('td', {}, foreign(text))))
  })
  const titles = make('tr', {}, make('th', {}, 'Field'), head('Lost', lost), head('Won', winner))
  return make('table', {}, make('thead', {}, titles),
    make('tbody', {}, ...rows))
}
