'use strict'
// What the hub's paths tell of the registry's entries: their names there, and the lists of models and data sets.

/**
 * @typedef {{ url: string, commit: string, fetched: string, keptFiles: number }} Upstream
 * @typedef {object} Summary A version, as the hub describes it.
 * @property {string} entry
 * @property {string} lastModified
 * @property {string} createdAt
 * @property {string[]} tags
 * @property {string} [pipeline_tag]
 * @property {string} [library_name]
 * @property {number} size
 * @property {number} files
 * @property {Upstream} [upstream] Where a mirror came from.
 * @property {BranchSummary[]} [branches] Only in lists.
 * @property {Row} [cardData] The YAML of its card.
 * @typedef {'models' | 'datasets'} HubKind
 */

/**
 * How clients name an entry.
 * @param {string} name
 * @returns {{ kind: HubKind, id: string }}
 */
function hubName(name) {
  const [, owner, rest] = name.match(/^([^/]+)\/datasets\/([^/]+)$/) || []
  if (!owner) return { kind: 'models', id: name }
  return { kind: 'datasets', id: owner === 'datasets' ? rest : owner + '/' + rest }
}

/**
 * Whether clients of a model hub take a name. No other one is a path of the node.
 * @param {string} name
 */
function isHubName(name) {
  const parts = hubName(name).id.split('/')
  return parts.length <= 2 && !/^(api|v2|entries|entry|drives|calls|outcome)$/.test(name.split('/')[0]) &&
    parts.every((part) => /^\w([\w.-]{0,94}\w)?$/.test(part) && !/--|\.\.|\.git$/.test(part))
}

/** @type {(name: string, ...segments: string[]) => string} */
const modelPath = (name, ...segments) =>
  ['/api', hubName(name).kind, hubName(name).id, ...segments.map(encodeURIComponent)].join('/')

/**
 * The filters of a list, each with the beginning of its tags.
 * @param {HubKind} kind
 * @returns {Record<string, string>}
 */
const tagPrefixes = (kind) =>
  ({ task: kind === 'models' ? 'pipeline_tag:' : 'task_categories:', library: 'library:', licence: 'license:' })

/** @type {(tags: string[], prefix: string) => string[]} */
const tagValues = (tags, prefix) => tags.filter((tag) => tag.startsWith(prefix)).map((tag) => tag.slice(prefix.length))

/**
 * The values that a version has for these filters.
 * @param {Summary} summary
 */
const traitsOf = ({ tags, pipeline_tag, library_name }) => ({
  task: pipeline_tag ? [pipeline_tag] : tagValues(tags, 'task_categories:'),
  library: library_name ? [library_name] : tagValues(tags, 'library:'),
  licence: tagValues(tags, 'license:')
})

/**
 * The lists of the hub, which the page treats like collections.
 * @param {Collection} entries
 * @returns {Collection[]}
 */
function hubCollections(entries) {
  /** @type {[HubKind, string, string][]} */
  const kinds = [['models', 'Models', 'model'], ['datasets', 'Data sets', 'data set']]
  return kinds.map(([kind, title, noun]) => ({
    ...entries, kind, id: kind, name: kind, path: '/api/' + kind, title, noun, nouns: noun + 's', indexes: [],
    columns: entries.columns.slice(0, 1),
    filters: Object.keys(tagPrefixes(kind)).map((name) => ({ name, kind: { name: 'string' }, isBytes: false }))
  }))
}

/** @type {[string, string][]} */
const hubOrders = [['+', 'last change'], ['+createdAt', 'creation']]

/**
 * The filters of this place as the hub takes them.
 * @param {HubKind} kind
 */
function hubSelection(kind) {
  const [now, query] = [place(), new URLSearchParams()]
  if (now.get('search')) query.set('search', String(now.get('search')))
  for (const [name, prefix] of Object.entries(tagPrefixes(kind))) {
    if (now.get(name)) query.append('filter', prefix + now.get(name))
  }
  return query
}

/**
 * A page of such a list.
 * @param {HubKind} kind
 * @param {number} limit
 * @param {unknown} cursor
 * @param {AbortSignal} signal
 * @returns {Promise<Found>}
 */
async function findOnHub(kind, limit, cursor, signal) {
  const query = hubSelection(kind)
  query.set('limit', String(limit))
  query.set('expand', 'branches')
  query.set('sort', place().get('index') === 'createdAt' ? 'createdAt' : 'lastModified')
  if (cursor) query.set('cursor', String(cursor))
  const reply = await ask('/api/' + kind + '?' + query, signal)
  /** @type {Summary[]} */
  const items = await bodyOf(reply)
  const next = new URLSearchParams(nextQuery(reply)).get('cursor')
  // A request looks at a limited number of names.
  if (!items.length && next) return findOnHub(kind, limit, next, signal)
  return { records: items.map((summary) => ({ name: summary.entry, summary })), next }
}

/**
 * Gives each entry its summary, or null if it has no files. Where the hub does not answer, neither is known.
 * @param {Row[]} records
 * @param {AbortSignal} signal
 */
async function addSummaries(records, signal) {
  for (const rest = [...records]; rest.length;) {
    const [query, some] = [new URLSearchParams(), /** @type {Row[]} */ ([])]
    // Proxies take about 8 KiB in the first line of a request.
    while (rest.length && some.length < 100 && String(query).length < 4000) {
      query.append('name', String(rest[0].name))
      some.push(...rest.splice(0, 1))
    }
    const found = await get('/api/summaries?' + query, signal).then((all) => new Map(Object.entries(all)), () => null)
    if (!found) return
    for (const record of some) record.summary = found.get(String(record.name)) || null
  }
}

/**
 * The values of each filter of a list, with their counts.
 * @param {HubKind} kind
 * @returns {Promise<[string, string][][]>}
 */
async function tagChoices(kind) {
  /** @type {Record<string, number>} */
  const counts = await get('/api/tags').then((all) => all[kind], () => ({}))
  return Object.values(tagPrefixes(kind)).map((prefix) => tagValues(Object.keys(counts), prefix).sort()
    .map((value) => [value, value + ' (' + counts[prefix + value].toLocaleString('en') + ')']))
}

/** @param {Summary} summary */
const isPart = ({ upstream, files }) => Boolean(upstream && upstream.keptFiles < files)

/** @param {Summary} summary */
const mirrorMark = (summary) => summary.upstream && make('span',
  { className: 'chip mark', title: 'From ' + summary.upstream.url }, isPart(summary) ? 'partial mirror' : 'mirror')

/**
 * The columns that a list of the registry has beside the fields of its records.
 * @param {Collection} collection
 * @param {Row[]} records
 * @returns {Column[]}
 */
function summaryColumns({ kind }, records) {
  const isByCreation = kind && place().get('index') === 'createdAt'
  /** @type {(name: keyof ReturnType<traitsOf>) => [string, (summary: Summary) => Child]} */
  const trait = (name) => [name, (summary) => traitsOf(summary)[name].join(', ').slice(0, 200)]
  /** @type {[string, (summary: Summary) => Child][]} */
  const all = [trait('task'), ...(kind ? [trait('library')] : []), trait('licence'),
    ['branches', (summary) => branchCell(summary.branches || [])],
    ['size', (summary) => make('span', { title: counted(summary.files, 'file') }, size(summary.size))],
    [isByCreation ? 'created' : 'changed', (summary) => day(isByCreation ? summary.createdAt : summary.lastModified)]]
  const none = () => make('span', { className: 'soft' }, 'no files')
  return all.map(([title, cell]) => /** @type {Column} */ ({
    head: make('th', { className: title }, title), className: title,
    cell: ({ summary }) =>
      summary ? cell(/** @type {Summary} */ (summary)) : summary === null && title === 'size' && none()
  })).filter(({ cell }) => records.some(cell))
}
