'use strict'
// One version as a commit: who made it, and all that it changed.

/** @typedef {{ change: FileChange, path: string, size?: number | null, oldSize?: number | null }} PathChange */

/** @param {string} id */
const commitLink = (id) =>
  make('a', { href: link({ 'model.version': id, 'model.tab': 'commit' }), className: 'key', title: id }, abridged(id))

const changeVerbs = { add: 'added ', change: 'changed ', remove: 'removed ' }

/** @param {PathChange} change */
const changeWords = ({ change, path }) => [make('span', { className: change }, changeVerbs[change]), foreign(path)]

/**
 * @param {Model} model
 * @param {Version} version
 * @returns {Promise<Child[]>}
 */
async function commitOf({ entry, isAbsent }, version) {
  if (isAbsent) return [note('There is no such commit. It may have been deleted.')]
  const rest = version.message.replace(/^[^\n]*/, '').trim()
  const refs = refChips(version)
  const head = [make('h2', { dir: 'auto' }, subject(version)),
    rest && make('p', { className: 'message', dir: 'auto' }, rest),
    facts([
      ['Commit', make('span', { className: 'key' }, commitId(version))],
      ['Parent', !version.upstream && version.parent && commitLink(version.parent)],
      ['Published', make('span', {}, ...byline(version))],
      ['Names', refs.length > 0 && make('div', { className: 'chips' }, ...refs)]
    ])]
  if (version.upstream) return [...head, note('Only the upstream knows what this commit has changed.')]
  if (!version.changes) return [...head, changesOf(version)]
  /** @type {PathChange[]} */
  const changes = await get(modelPath(entry.name, 'changes', version.id))
  const rows = changes.map((change) => {
    const sizes = [change.change !== 'add' && change.oldSize, change.change !== 'remove' && change.size]
      .flatMap((bytes) => typeof bytes === 'number' ? size(bytes) : []).join(' → ')
    return make('li', {}, bar(make('span', {}, ...changeWords(change)), make('span', { className: 'soft' }, sizes)))
  })
  return [...head, make('h3', {}, changeCounts(version.changes)), make('ul', { className: 'rows' }, ...rows)]
}
