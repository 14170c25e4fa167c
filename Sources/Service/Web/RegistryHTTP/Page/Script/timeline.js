'use strict'
// The timeline of a model: its versions, the moves of its branches and tags, and the changes of its entry.

/**
 * @typedef {{ version?: Version, change?: Change }} TimelineItem An old version may have no change in the history.
 * @typedef {{ change: FileChange, path: string, size?: number | null, oldSize?: number | null }} PathChange
 */

/** The timeline's filters, by their `model.tab`. With `commit`, it shows everything and unfolds one version. */
const timelineFilters = [['history', 'Everything'], ['versions', 'Versions'], ['promotions', 'Branches and tags']]

/** @param {string} id */
const commitLink = (id) =>
  make('a', { href: link({ 'model.version': id, 'model.tab': 'commit' }), className: 'key', title: id }, abridged(id))

/**
 * @param {string} name
 * @param {Model | undefined} model None if the entry was deleted.
 * @returns {Promise<Child[]>}
 */
async function timelineOf(name, model) {
  const tab = place().get('model.tab')
  const filter = tab === 'versions' || tab === 'promotions' ? tab : 'history'
  const past = await pastOf(name)
  const versions = model ? await versionsIn(past, model.versions) : { items: [] }
  const items = timelineItems(past, versions.items, filter)
  const unfolded = tab === 'commit' && model && !model.isAbsent && model.version
  const details = unfolded ? await commitDetails(name, unfolded) : undefined
  const ofEntry = { ...past, changes: past.changes.filter((change) => !isOfVersion(change) && !isMove(change)) }
  /** @type {(item: TimelineItem) => Child} */
  const row = ({ version, change }) => {
    if (version && model) return versionRow(version, model.needed, change, version === unfolded ? details : undefined)
    if (change && isMove(change)) return moveRow(change, versions.items)
    if (!change || !isOfVersion(change)) return change && changeRow(entries(), change, ofEntry)
    const { id, message } = change.value
    return eventRow(change, `Version ${abridged(String(id))} ${change.op === 'put' ? 'stored' : 'deleted'}`,
      Boolean(message) && make('p', { className: 'soft small' }, foreign(String(message))))
  }
  const filters = isLimited ? [] : timelineFilters
  const count = 30 + Math.max(0, items.findIndex(({ version }) => version && version === unfolded))
  const page = inPages(items, count, filter === 'promotions' ? undefined : olderVersions(versions))
  return [
    make('nav', { className: 'small', ariaLabel: 'Filter' }, ...filters.map(([id, title]) =>
      make('a', { href: link({ 'model.tab': id }), ariaCurrent: String(id === filter) }, title))),
    tab === 'commit' && !unfolded && note('There is no such commit. It may have been deleted.'),
    items.length ? make('div', { className: 'timeline' }, ...pagedRows(page, row)) : note('Nothing to show.'),
    filter !== 'versions' && olderNote(past)
  ]
}

/**
 * The history of an entry. A limited token may not read it, so its timeline has only the versions.
 * @param {string} name
 * @returns {Promise<Past>}
 */
async function pastOf(name) {
  if (isLimited) return { changes: [] }
  const path = recordPath(entries(), name) + '/history'
  const past = await get(path + '?versions&limit=1000')
  // Only the changes of the record itself are found at once in a long log.
  return past.changes.length ? past : { ...await get(path), next: past.next }
}

/** @param {Change} change */
const isOfVersion = ({ collection }) => collection === '@registry/version'

/** @param {Change} change */
const isMove = ({ collection }) => collection === '@registry/ref'

/**
 * Loads as many versions as the history has stored.
 * @param {Past} past
 * @param {Paged<Version>} versions
 */
async function versionsIn({ changes }, versions) {
  const count = changes.filter(isOfVersion).length
  while (versions.more && versions.items.length < count) {
    const page = await versions.more()
    versions = { items: versions.items.concat(page.items), more: page.more }
  }
  return versions
}

/** @type {(versions: Paged<Version>) => Paged<TimelineItem>['more']} */
const olderVersions = ({ more }) => more &&
  (() => more().then((page) => ({ items: page.items.map((version) => ({ version })), more: olderVersions(page) })))

/**
 * The history in its order, and then the versions that it does not reach.
 * @param {Past} past
 * @param {Version[]} versions
 * @param {string} filter
 * @returns {TimelineItem[]}
 */
function timelineItems({ changes }, versions, filter) {
  const unplaced = new Map(versions.map((version) => [version.id, version]))
  /** @type {TimelineItem[]} */
  const items = changes.flatMap((change, index) => {
    const { op, value: { id, ref } } = change
    if (isOfVersion(change)) {
      const version = op === 'put' ? unplaced.get(String(id)) : undefined
      if (version) unplaced.delete(version.id)
      return isReplaced(id, versions) ? [] : { version, change }
    }
    if (!isMove(change)) return { change }
    if (isUpstreamBranch(String(ref)) || op === 'put' && isReplaced(id, versions)) return []
    // Every commit moves main, which needs no row of its own. If another branch was there first, main was promoted.
    const cause = changes.slice(index + 1).find((older) => !isMove(older) || older.value.id !== id ||
      !older.value.tag && !isUpstreamBranch(String(older.value.ref)))
    return ref === 'main' && cause && isOfVersion(cause) && cause.value.id === id && filter === 'history'
      ? [] : { change }
  })
  items.push(...[...unplaced.values()].map((version) => ({ version })))
  return items.filter(({ version, change }) =>
    filter === 'versions' ? version : filter !== 'promotions' || change && isMove(change))
}

/**
 * A mirror's version is replaced whenever more files have come, and its branches follow. The timeline leaves that out.
 * @type {(id: unknown, versions: Version[]) => boolean}
 */
const isReplaced = (id, versions) =>
  versions.some(({ upstream }) => upstream) && !versions.some((version) => version.id === id)

/**
 * @param {Change} change
 * @param {Version[]} versions
 */
function moveRow(change, versions) {
  const { ref, tag, id, before } = change.value
  /** @param {unknown} id */
  const commit = (id) => commitLink((versions.find((version) => version.id === id) || {}).upstream || String(id))
  const words = change.op === 'del' ? [' deleted'] : before && !isReplaced(before, versions)
    ? [' moved from ', commit(before), ' to ', commit(id)] : [' set to ', commit(id)]
  const chip = make('span', { className: tag ? 'chip' : 'chip branch' }, foreign(String(ref)))
  return eventRow(change, make('span', {}, tag ? 'Tag ' : 'Branch ', chip, ...words))
}

/** @type {(version: Version, needed: number, change?: Change, details?: Child[]) => Child} */
function versionRow(version, needed, change, details) {
  const { message, time, author } = version
  const subject = make('strong', { dir: 'auto' }, message.split('\n')[0] || 'No message')
  return make('li', { className: 'version', ariaCurrent: String(Boolean(details)) },
    bar(make('div', { className: 'chips' }, subject, ...refChips(version)), commitLink(commitId(version))),
    make('p', { className: 'soft small' }, moment(time), author && ' by ', foreign(author), ' ',
      change && writerOf(change), ' · ' + size(version.size) + ' · ', replicasOf(version, needed)),
    ...details || [!version.upstream && changesOf(version)])
}

/**
 * The whole message of a version, and all that it changed.
 * @param {string} name
 * @param {Version} version
 * @returns {Promise<Child[]>}
 */
async function commitDetails(name, version) {
  const rest = version.message.replace(/^[^\n]*/, '').trim()
  const head = [rest && make('p', { className: 'message', dir: 'auto' }, rest),
    facts([
      ['Commit', make('span', { className: 'key' }, commitId(version))],
      ['Parent', !version.upstream && version.parent && commitLink(version.parent)]
    ])]
  if (version.upstream) return [...head, note('Only the upstream knows what this commit has changed.')]
  if (!version.changes) return [...head, changesOf(version)]
  /** @type {PathChange[]} */
  const changes = await get(modelPath(name, 'changes', version.id))
  return [...head, make('h3', {}, changeCounts(version.changes)), ...pagedRows(inPages(changes, 100), (change) => {
    const sizes = [change.change !== 'add' && change.oldSize, change.change !== 'remove' && change.size]
      .flatMap((bytes) => typeof bytes === 'number' ? size(bytes) : []).join(' → ')
    return make('li', {}, bar(make('span', {}, ...changeWords(change)), make('span', { className: 'soft' }, sizes)))
  })]
}
