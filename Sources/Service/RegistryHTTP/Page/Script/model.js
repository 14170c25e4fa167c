'use strict'
// One entry of the registry, as a model: its card, files, versions and history, and how to get it.

/**
 * @typedef {{ name: string, driveKey: string, type: string, owner?: string, description?: string }} Entry
 * @typedef {object} Model
 * @property {Entry} entry
 * @property {Paged<Version>} versions
 * @property {number} needed How many copies a version should have.
 * @property {Version} [version] The one that is shown; none if the entry has no versions.
 * @property {string} revision The branch, tag or id by which it was chosen.
 * @property {Paged<ModelFile>} files
 */

/** Counts the calls of showModel, so that a late answer does not replace a newer one. */
let modelTurn = 0
/** What the open tab was drawn from. Drawing it again would close what the reader has unfolded. */
let tabState = ''

/**
 * Whether clients of a model hub take a name. No other one is a path of the node.
 * @param {string} name
 */
function isHubName(name) {
  const parts = name.split('/')
  return parts.length <= 2 && !/^(api|v2|entries|entry|drives|calls|outcome)$/.test(parts[0]) &&
    parts.every((part) => /^\w([\w.-]{0,94}\w)?$/.test(part) && !/--|\.\.|\.git$/.test(part))
}

/**
 * @param {Collection} collection
 * @param {string | null} name
 * @param {boolean} isNew Whether it has just been opened.
 */
async function showModel(collection, name, isNew) {
  const turn = ++modelTurn
  if (name === null) return
  const back = make('a', { href: link(opening('')), className: 'small' }, '← Models')
  const title = make('h2', { dir: 'auto' }, keyParts(name)[0] || '(empty)')
  if (isNew) {
    fill($('model-head'), back.cloneNode(true), title.cloneNode(true))
    $('model-body').hidden = true
    $('model').focus({ preventScroll: true })
    tabState = ''
  }
  /** @type {Model | undefined} */
  let model
  /** @type {Child[]} */
  let about
  try {
    const entry = await get(recordPath(collection, name))
    about = entryFacts(collection, entry)
    // What the entry says stays in view, also when its versions cannot be read.
    model = await loadModel(entry).catch((error) => void about.push(make('p', { className: 'bad' }, explain(error))))
  } catch (error) {
    about = [absence(collection, error)]
  }
  if (turn !== modelTurn) return
  fill($('model-head'), back, title, ...about)
  fill($('model-side'), ...(model ? [versionPanel(model), commandPanel(model)] : []))
  await showTab(collection, name, model, turn)
}

/**
 * @param {Collection} collection
 * @param {Entry} entry
 * @returns {Child[]}
 */
function entryFacts(collection, entry) {
  const chips = collection.filters.filter((field) => !field.isBytes && text(entry, field)).map((field) =>
    make('a', { className: 'chip', href: filterLink(field, text(entry, field)) },
      make('span', { className: 'soft' }, field.name + ' '), foreign(text(entry, field))))
  const { description } = entry
  return [make('div', { className: 'chips' }, ...chips), description && make('p', { dir: 'auto' }, description)]
}

/**
 * @param {Entry} entry
 * @returns {Promise<Model>}
 */
async function loadModel(entry) {
  const found = await loadVersions(entry.name, place().get('model.version') || '')
  return { entry, ...found, files: found.version ? await filesOf(entry.name, found.version) : { items: [] } }
}

/**
 * @param {Collection} collection
 * @param {string} name
 * @param {Model | undefined} model
 * @param {number} turn
 */
async function showTab(collection, name, model, turn) {
  /** @type {{ id: string, title: string, draw: () => Promise<Child[]> | Child[] }[]} */
  const tabs = [{ id: 'history', title: 'History', draw: () => historyOf(collection, name) }]
  const version = model && model.version
  if (model && version) {
    const count = model.versions.items.length + (model.versions.more ? '+' : '')
    tabs.unshift(
      { id: 'card', title: 'Card', draw: () => cardOf(model.entry.name, version) },
      { id: 'files', title: 'Files ' + version.files.toLocaleString('en'), draw: () => fileRows(model, version) },
      { id: 'versions', title: 'Versions ' + count, draw: () => versionRows(model) })
  } else if (model) {
    tabs.unshift({ id: 'files', title: 'Files', draw: () => driveRows(model.entry) })
  }
  const lacksCard = model && version && !model.files.more && !model.files.items.some(({ path }) => path === 'README.md')
  const tab = tabs.find(({ id }) => id === place().get('model.tab')) || tabs[lacksCard ? 1 : 0]
  // A version never changes.
  const isFixed = version && (tab.id === 'card' || tab.id === 'files')
  const source = isFixed ? version.id : tab.id === 'versions' ? [model, location.hash] : turn
  let state = JSON.stringify([name, tab.id, token, source])
  /** @type {Child[] | null} */
  let parts = null
  try {
    if (state !== tabState) parts = await tab.draw()
  } catch (error) {
    parts = [note(explain(error))]
    state = ''
  }
  if (turn !== modelTurn) return
  fill($('tabs'), ...tabs.map((other) =>
    make('a', { href: link({ 'model.tab': other.id }), ariaCurrent: other === tab ? 'page' : 'false' }, other.title)))
  // Rows that look the same may belong to another version.
  if (parts && source !== turn) $('tab').replaceChildren(...present(parts)); else if (parts) fill($('tab'), ...parts)
  tabState = state
  $('model-body').hidden = false
}
