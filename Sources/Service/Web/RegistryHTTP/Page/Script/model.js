'use strict'
// One entry of the registry, as a model: its card, files and timeline, and how to get it.

/**
 * @typedef {{ name: string, driveKey: string, type: string, owner?: string, description?: string }} Entry
 * @typedef {object} Model
 * @property {Entry} entry
 * @property {Paged<Version>} versions
 * @property {number} needed How many replicas a version should have.
 * @property {boolean} isWritable Whether the token may change it.
 * @property {Refs} [refs] None for a mirror, whose branches follow its upstream.
 * @property {Version} [version] The one that is shown; none if the entry has no versions.
 * @property {string} revision The branch, tag or id by which programs get it.
 * @property {boolean} isAbsent Whether the address names a version that there is not.
 * @property {boolean} [isInTrash] Whether the trash has that version.
 * @property {Summary} [summary]
 * @property {Paged<ModelFile>} files
 */

/** Counts the calls of showModel, so that a late answer does not replace a newer one. */
let modelTurn = 0
/** What the open tab was drawn from. Drawing it again would close what the reader has unfolded. */
let tabState = ''
/** The node's status when the model was loaded. */
let modelStatus = ''
/** The address at which the tab was drawn. */
let tabAddress = ''

/**
 * @param {Collection} list The one from which it was opened.
 * @param {string | null} name
 * @param {boolean} isNew Whether it has just been opened.
 */
async function showModel(list, name, isNew) {
  const collection = entries()
  const turn = ++modelTurn
  if (name === null) return
  const back = make('a', { href: link(opening('')), className: 'small' }, '← ' + list.title)
  const title = make('h2', { dir: 'auto' }, hubName(keyParts(name)[0] || '(empty)').id)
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
    if (isLimited) model = await modelOnHub(name)
    const entry = model ? model.entry : await get(recordPath(collection, name))
    modelStatus = statusOfModels()
    /** @type {Child} */
    let failure
    // What the entry says stays in view, also when its versions cannot be read.
    model = model ||
      await loadModel(entry).catch((error) => void (failure = make('p', { className: 'bad' }, explain(error))))
    const deleted = model && model.isAbsent ? await trashOf(entry.name, false) : []
    if (model) model.isInTrash = deleted.length > 0
    about = [...entryFacts(collection, entry, model && model.summary), failure, ...deleted]
  } catch (error) {
    const deleted = isMissing(error) ? await trashOf(keyParts(name)[0], true) : []
    about = deleted.length ? deleted : [absence(collection, error)]
  }
  if (turn !== modelTurn) return
  fill($('model-head'), back, title, ...about)
  fill($('model-side'),
    ...model ? [upstreamPanel(model), versionPanel(model), branchPanel(model), commandPanel(model)] : [])
  if (model || !isLimited) await showTab(name, model, turn); else $('model-body').hidden = true
}

/**
 * A limited token may read no entries, so a model exists for that token if the hub has versions of the model.
 * @param {string} name
 */
async function modelOnHub(name) {
  if (!isHubName(name)) {
    throw new Refusal(404, { error: 'Hub clients cannot use this name, so a limited token cannot read the model.' })
  }
  const model = await loadModel({ name, driveKey: '', type: '' })
  // The hub also answers for a former name, and for a name in another case.
  const isOther = model.summary && model.summary.entry !== name
  if (!model.version || isOther) throw new Refusal(404, { code: 'NO_SUCH_RECORD' })
  return model
}

/**
 * @param {Collection} collection
 * @param {Entry} entry
 * @param {Summary | undefined} summary
 * @returns {Child[]}
 */
function entryFacts(collection, entry, summary) {
  const { kind } = hubName(entry.name)
  /** @type {(title: string, value: string, href?: string) => Child} */
  const chip = (title, value, href) => make('a', { className: 'chip', ...href && { href } },
    make('span', { className: 'soft' }, title + ' '), foreign(value))
  const traits = Object.entries(summary ? traitsOf(summary) : {}).flatMap(([title, values]) =>
    values.slice(0, 5).map((/** @type {string} */ value) => chip(title, value, filterLink(kind, title, value))))
  const sources = [['base model', 'base_model:'], ['trained on', 'dataset:']].flatMap(([title, prefix]) =>
    tagValues(summary ? summary.tags : [], prefix).slice(0, 3).map((value) => chip(title, value)))
  // Whatever is published has one of these types, unless somebody has chosen another.
  /** @param {Field} field */
  const isDull = (field) => field.isBytes || field.name === 'type' && /^(model|dataset)$/.test(entry.type)
  const fields = collection.filters.filter((field) => !isDull(field) && text(entry, field)).map((field) =>
    chip(field.name, text(entry, field), filterLink(collection.id, field.name, text(entry, field))))
  const mark = kind === 'datasets' && make('span', { className: 'chip branch' }, 'data set')
  const chips = [mark, summary && mirrorMark(summary), ...traits, ...sources, ...fields]
  const { description } = entry
  return [make('div', { className: 'chips' }, ...chips), description && make('p', { dir: 'auto' }, description)]
}

/**
 * @param {Entry} entry
 * @returns {Promise<Model>}
 */
async function loadModel(entry) {
  const found = await loadVersions(entry.name, place().get('model.version') || '')
  const { version } = found
  if (!version) return { entry, ...found, files: { items: [] } }
  const path = modelPath(entry.name, 'revision', commitId(version))
  // The versions are worth showing without what the card says.
  const [files, summary, refs] = await Promise.all([filesOf(entry.name, version), get(path).catch(() => undefined),
    version.upstream ? undefined : get(modelPath(entry.name, 'refs'))])
  return { entry, ...found, files, summary, refs }
}

/**
 * @param {string} name
 * @param {Model | undefined} model
 * @param {number} turn
 */
async function showTab(name, model, turn) {
  /** @type {{ id: string, title: string, draw: () => Promise<Child[]> | Child[] }[]} */
  const tabs = [{ id: 'history', title: 'Timeline', draw: () => timelineOf(name, model) }]
  const version = model && model.version
  if (model && version) {
    const fileCount = model.files.items.length.toLocaleString('en')
    tabs.unshift(
      { id: 'card', title: 'Card', draw: () => cardOf(model, version) },
      { id: 'files', title: 'Files ' + fileCount, draw: () => browse(name, model.files.items, version) })
  } else if (model) {
    tabs.unshift({ id: 'files', title: 'Files', draw: () => driveRows(model.entry) })
  }
  const wanted = (place().get('model.tab') || '').replace(/^(versions|commit|promotions)$/, 'history')
  const tab = tabs.find(({ id }) => id === wanted) || tabs[model && version && !await hasCard(model, version) ? 1 : 0]
  if (turn !== modelTurn) return
  // A version never changes.
  const source = tab.id === 'history' ? [location.hash, model && [model.entry, model.versions]]
    : model && version ? [location.hash, version.id, Boolean(model.summary)] : turn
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
  fill($('tabs'), ...tabs.map(({ id, title }) => make('a',
    { href: link({ 'model.tab': id, 'model.path': '' }), ariaCurrent: id === tab.id ? 'page' : 'false' }, title)))
  // Rows that look the same may belong to another version.
  if (parts && source !== turn) $('tab').replaceChildren(...present(parts)); else if (parts) fill($('tab'), ...parts)
  tabState = state
  $('model-body').hidden = false
  const target = $('tab').querySelector('.version[aria-current="true"] > .bar, .trail')
  if (target && tabAddress !== location.hash) target.scrollIntoView({ block: 'nearest' })
  tabAddress = location.hash
}
