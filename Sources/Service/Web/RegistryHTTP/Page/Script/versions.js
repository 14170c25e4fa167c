'use strict'
// The versions of a model: who made each and when, what it changed, and how many nodes keep it.

/**
 * @typedef {'add' | 'change' | 'remove'} FileChange
 * @typedef {{ added: number, changed: number, removed: number, first: { change: FileChange, path: string }[] }} Changes
 * @typedef {object} Version
 * @property {string} id
 * @property {string | null} parent
 * @property {string[]} tags
 * @property {string[]} branches
 * @property {string} time
 * @property {string} author
 * @property {string} message
 * @property {number} files
 * @property {number} size
 * @property {number} copies
 * @property {Changes | null} changes Null if the parent was deleted.
 * @property {string} [upstream] The commit that a mirror's version stands for.
 */

/** @param {Version} version */
const namesOf = (version) => [...version.branches, ...version.tags, version.id]

/**
 * The id that clients know. A mirror's own one is replaced whenever more files have come.
 * @param {Version} version
 */
const commitId = (version) => version.upstream || version.id

/**
 * The node makes one for each commit that it mirrors.
 * @param {string} ref
 */
const isUpstreamBranch = (ref) => /^upstream\/[0-9a-f]{40}$/.test(ref)

/**
 * The versions from the newest one to the wanted one, at least.
 * @param {string} name
 * @param {string} wanted A branch, a tag, or an id or its beginning; empty for `main`, or else the newest.
 * @returns {Promise<Omit<Model, 'entry' | 'files' | 'summary' | 'refs'>>}
 */
async function loadVersions(name, wanted) {
  let [needed, isWritable] = [0, false]
  /** @type {Paged<Version>} */
  let versions = { items: [] }
  try {
    if (isHubName(name)) {
      versions = await getPage(modelPath(name, 'versions'), (body) => {
        needed = body.needed
        isWritable = body.writable
        return body.versions
      })
    }
  } catch (error) {
    if (!isMissing(error)) throw error
  }
  const revision = wanted || 'main'
  /** @param {string | undefined} id */
  const begins = (id) => id && revision.length >= 5 && id.startsWith(revision)
  const find = () => versions.items.find((version) => namesOf(version).includes(revision)) ||
    versions.items.find(({ id, upstream }) => begins(id) || begins(upstream))
  while (!find() && versions.more) {
    const page = await versions.more()
    versions = { items: versions.items.concat(page.items), more: page.more }
  }
  const version = find() || versions.items[0]
  const isAbsent = Boolean(wanted) && !find()
  // Programs know a mirror by the upstream's ids.
  const isUsable = !version || namesOf(version).includes(revision) && !version.upstream
  return { versions, needed, isWritable, version, revision: isUsable ? revision : lastingName(version), isAbsent }
}

/**
 * A name that will always mean this version.
 * @param {Version} version
 */
const lastingName = (version) => version.upstream || version.tags[0] || version.id

/**
 * @param {Version} version
 * @param {number} needed
 */
function replicasOf({ copies }, needed) {
  const words = counted(copies, 'replica')
  if (copies >= needed) return make('span', { className: 'whole' }, words)
  return make('strong', { className: 'whole bad' }, words + ' (' + needed + ' needed)')
}

/**
 * The version that is shown, and a menu of the others.
 * @param {Model} model
 */
function versionPanel({ entry, versions, version, revision, needed, isAbsent, isInTrash, summary }) {
  if (!version) return unpinnedPanel(entry)
  const wanted = place().get('model.version') || ''
  const chosen = [...version.branches, ...version.tags].find((ref) => ref === (wanted || 'main') &&
    !isUpstreamBranch(ref)) || revision
  /** @type {(kind: 'branches' | 'tags') => [string, string][]} */
  const refs = (kind) => versions.items.flatMap((other) => other[kind])
    .filter((ref) => !isUpstreamBranch(ref)).map((ref) => [ref, ref])
  /** @type {[string, [string, string][]][]} */
  const groups = [['Branches', refs('branches')], ['Tags', refs('tags')],
    ['Versions', versions.items.map(({ id, upstream, message }) =>
      upstream ? [upstream, abridged(upstream)] : [id, abridged(id) + ' ' + message.slice(0, 40)])]]
  const menu = make('select', { ariaLabel: 'Version' }, ...groups.filter(([, choices]) => choices.length)
    .map(([label, choices]) => make('optgroup', { label }, ...options(choices, chosen))))
  menu.onchange = () => { location.hash = link({ 'model.version': menu.value }) }
  const whole = summary && summary.upstream ? summary : version
  return make('section', { className: 'card' }, make('h3', {}, 'Version'), menu,
    isInTrash ? note('The requested version is in the trash, so another version is shown.')
      : isAbsent && make('p', { className: 'bad' }, 'There is no version ', foreign(wanted), '.'),
    facts([
      ['Commit', commitLink(commitId(version))],
      ['Published', moment(version.time)],
      ['Author', version.author],
      ['Size', size(whole.size) + ' in ' + counted(whole.files, 'file')],
      ['Kept', replicasOf(version, needed)]
    ]))
}

/**
 * Where a mirror came from, and how much of it is here.
 * @param {Model} model
 */
function upstreamPanel({ summary }) {
  if (!summary || !summary.upstream) return null
  const { url, fetched, keptFiles } = summary.upstream
  return make('section', { className: 'card' }, make('h3', {}, 'Mirror'),
    facts([
      ['From', /^https?:\/\//i.test(url) ? outsideLink(url, url) : url],
      ['Fetched', moment(fetched)],
      ['Here', isPart(summary) ? keptFiles.toLocaleString('en') + ' of ' + counted(summary.files, 'file') : 'all files']
    ]),
    isPart(summary) &&
      make('p', { className: 'change small' }, 'Only some files are stored here. The rest need the upstream.'))
}

/** @param {Entry} entry */
function unpinnedPanel({ name, driveKey }) {
  const drive = facts([['Drive', make('span', { className: 'key' }, driveKey)]])
  if (!isHubName(name)) {
    return make('section', { className: 'card' }, make('h3', {}, 'Not on the hub'),
      note('Hub clients cannot use this name, so this page does not show the versions of the model. ',
        'Unless the files are pinned as a version, the owner of the drive can change them.'),
      commandBlock('To list the versions, run on a node', shellLine('hc-drive versions', name)),
      commandBlock('To pin the files, run on a node', shellLine('hc-drive pin', name)), drive)
  }
  return make('section', { className: 'card' }, make('h3', {}, 'No versions'),
    note('These files are not pinned as a version, so the owner of the drive can change them, ',
      'and hub clients cannot find them.'),
    commandBlock('To pin the files, run on a node', shellLine('hc-drive pin', name)), drive)
}

/** @param {Version} version */
function refChips({ branches, tags }) {
  /** @type {(ref: string, className: string, title: string) => Child} */
  const chip = (ref, className, title) =>
    make('a', { href: link({ 'model.version': ref }), className, title, dir: 'auto' }, ref)
  const own = branches.filter((ref) => !isUpstreamBranch(ref))
  return [...own.map((ref) => chip(ref, 'chip branch', 'A branch, which can move')),
    ...tags.map((ref) => chip(ref, 'chip', 'A tag, which never moves'))]
}

const changeVerbs = { add: 'added ', change: 'changed ', remove: 'removed ' }

/** @param {PathChange} change */
const changeWords = ({ change, path }) => [make('span', { className: change }, changeVerbs[change]), foreign(path)]

/** @param {Changes} changes */
function changeCounts(changes) {
  const kinds = /** @type {const} */ (['added', 'changed', 'removed']).filter((kind) => changes[kind])
  return listed(kinds.map((kind, index) => (index ? changes[kind] : counted(changes[kind], 'file')) + ' ' + kind)) ||
    'No file changed'
}

/** @param {Version} version */
function changesOf({ changes }) {
  /** @param {string} words */
  const remark = (words) => make('p', { className: 'soft small' }, words)
  if (!changes) return remark('The changes are unknown, because the previous version was deleted.')
  if (!changes.first.length) return remark('No file changed.')
  const rest = changes.added + changes.changed + changes.removed - changes.first.length
  return make('details', { className: 'small' }, make('summary', {}, changeCounts(changes)),
    ...changes.first.map((change) => make('p', {}, ...changeWords(change))),
    rest > 0 && note('and ' + rest.toLocaleString('en') + ' more'))
}
