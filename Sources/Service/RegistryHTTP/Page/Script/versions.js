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
 */

/** @type {(name: string, ...segments: string[]) => string} */
const modelPath = (name, ...segments) => ['/api/models', name, ...segments.map(encodeURIComponent)].join('/')

/** @param {Version} version */
const namesOf = (version) => [...version.branches, ...version.tags, version.id]

/**
 * The versions from the newest one to the wanted one, at least.
 * @param {string} name
 * @param {string} wanted A branch, a tag or an id; empty for `main`, or else the newest.
 * @returns {Promise<Omit<Model, 'entry' | 'files'>>}
 */
async function loadVersions(name, wanted) {
  let needed = 0
  /** @type {Paged<Version>} */
  let versions = { items: [] }
  try {
    if (isHubName(name)) {
      versions = await getPage(modelPath(name, 'versions'), (body) => {
        needed = body.needed
        return body.versions
      })
    }
  } catch (error) {
    if (!isMissing(error)) throw error
  }
  const revision = wanted || 'main'
  const find = () => versions.items.find((version) => namesOf(version).includes(revision))
  while (!find() && versions.more) {
    const page = await versions.more()
    versions = { items: versions.items.concat(page.items), more: page.more }
  }
  const version = find() || versions.items[0]
  return { versions, needed, version, revision: find() || !version ? revision : lastingName(version) }
}

/**
 * A name that will always mean this version.
 * @param {Version} version
 */
const lastingName = (version) => version.tags[0] || version.id

/**
 * @param {Version} version
 * @param {number} needed
 */
function copiesOf({ copies }, needed) {
  const words = counted(copies, 'copy', 'copies')
  if (copies >= needed) return make('span', { className: 'whole' }, words)
  return make('strong', { className: 'whole bad' }, words + ' of ' + needed + ' needed')
}

/**
 * The version that is shown, and a menu of the others.
 * @param {Model} model
 */
function versionPanel({ entry, versions, version, revision, needed }) {
  if (!version) return unpinnedPanel(entry)
  /** @type {(kind: 'branches' | 'tags') => [string, string][]} */
  const refs = (kind) => versions.items.flatMap((other) => other[kind]).map((ref) => [ref, ref])
  /** @type {[string, [string, string][]][]} */
  const groups = [['Branches', refs('branches')], ['Tags', refs('tags')],
    ['Versions', versions.items.map(({ id, message }) => [id, abridged(id) + ' ' + (message || '').slice(0, 40)])]]
  const menu = make('select', { ariaLabel: 'Version' }, ...groups.filter(([, choices]) => choices.length)
    .map(([label, choices]) => make('optgroup', { label }, ...options(choices, revision))))
  menu.onchange = () => { location.hash = link({ 'model.version': menu.value }) }
  const wanted = place().get('model.version')
  return make('section', { className: 'card' }, make('h3', {}, 'Version'), menu,
    wanted && wanted !== revision && make('p', { className: 'bad' }, 'There is no version ', foreign(wanted), '.'),
    facts([
      ['Id', make('span', { className: 'key', title: version.id }, abridged(version.id))],
      ['Published', moment(version.time)],
      ['Author', version.author],
      ['Size', size(version.size) + ' in ' + counted(version.files, 'file')],
      ['Kept', copiesOf(version, needed)]
    ]))
}

/** @param {Entry} entry */
function unpinnedPanel({ name, driveKey }) {
  const drive = facts([['Drive', make('span', { className: 'key' }, driveKey)]])
  if (!isHubName(name)) {
    return make('section', { className: 'card' }, make('h3', {}, 'Not on the hub'),
      note('Clients of a model hub do not take this name, so the page shows no versions of it. ',
        'Unless one pins the files, their owner can change them.'),
      commandBlock('List its versions, on a node', shellLine('hc-drive versions', name)),
      commandBlock('Pin the files, on a node', shellLine('hc-drive pin', name)), drive)
  }
  return make('section', { className: 'card' }, make('h3', {}, 'No versions'),
    note('Nothing pins these files: their owner can change them, and clients of a model hub do not find them.'),
    commandBlock('Pin them, on a node', shellLine('hc-drive pin', name)), drive)
}

/**
 * @param {Model} model
 * @returns {Child[]}
 */
function versionRows({ versions, needed, version: shown }) {
  return pagedRows(versions, (version) => {
    /** @type {(ref: string, className: string, title: string) => Child} */
    const chip = (ref, className, title) =>
      make('a', { href: link({ 'model.version': ref }), className, title, dir: 'auto' }, ref)
    const href = link({ 'model.version': lastingName(version), 'model.tab': 'files' })
    return make('li', { ariaCurrent: String(version === shown) },
      bar(
        make('div', { className: 'chips' }, make('strong', { dir: 'auto' }, version.message || 'No message'),
          ...version.branches.map((ref) => chip(ref, 'chip branch', 'A branch, which can move')),
          ...version.tags.map((ref) => chip(ref, 'chip', 'A tag, which never moves'))),
        make('a', { href, className: 'key', title: 'The files of this version' }, abridged(version.id))),
      make('p', { className: 'soft small' }, moment(version.time), version.author && ' by ',
        foreign(version.author || ''), ' · ' + size(version.size) + ' · ', copiesOf(version, needed)),
      changesOf(version))
  })
}

/** @param {Version} version */
function changesOf({ changes }) {
  /** @param {string} words */
  const remark = (words) => make('p', { className: 'soft small' }, words)
  if (!changes) return remark('What changed is not known: the version before it was deleted.')
  const kinds = /** @type {const} */ (['added', 'changed', 'removed']).filter((kind) => changes[kind])
  if (!kinds.length) return remark('No file changed.')
  const words = kinds.map((kind, index) => (index ? changes[kind] : counted(changes[kind], 'file')) + ' ' + kind)
  const rest = changes.added + changes.changed + changes.removed - changes.first.length
  const verbs = { add: 'added', change: 'changed', remove: 'removed' }
  return make('details', { className: 'small' }, make('summary', {}, listed(words)),
    ...changes.first.map(({ change, path }) =>
      make('p', {}, make('span', { className: change }, verbs[change] + ' '), foreign(path))),
    rest > 0 && note('and ' + rest.toLocaleString('en') + ' more'))
}
