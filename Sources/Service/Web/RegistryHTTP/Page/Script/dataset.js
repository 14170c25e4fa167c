'use strict'
// The columns and splits of a data set, from `dataset_info` in its card. That YAML can have any shape.

/** @type {(value: unknown) => Row[]} The mappings in a list, or a single one. */
const mappings = (value) => /** @type {Row[]} */ ([value].flat().filter((item) => item && typeof item === 'object'))

/** @type {(value: unknown) => Row[]} Columns or splits, which `dataset_infos.json` has in a mapping by name. */
const namedItems = (value) => !value || typeof value !== 'object' || Array.isArray(value) ||
  typeof mappings(value)[0].name === 'string' ? mappings(value)
  : Object.entries(value).map(([name, item]) => ({ ...item?.constructor === Object ? item : { dtype: item }, name }))

/** @param {Model} model */
const subsetsOf = ({ summary }) => mappings(summary && summary.cardData && summary.cardData.dataset_info)
  .filter(({ features, splits }) => mappings(features).length || mappings(splits).length)

/**
 * @param {Model} model
 * @returns {Child[]}
 */
function dataSetTables(model) {
  const subsets = subsetsOf(model)
  if (subsets.length < 2) return subsets.map(subsetTables)
  return pagedRows(inPages(subsets, 10), (subset) => make('li', {}, make('details', { open: subset === subsets[0] },
    make('summary', {}, 'Subset ', foreign(plain(subset.config_name ?? 'default'))), subsetTables(subset))))
}

/** @param {Row} subset */
function subsetTables({ features, splits }) {
  /** @type {(className: string, titles: string[], rows: string[][]) => Child} */
  const table = (className, titles, rows) => rows.length > 0 && make('table', { className },
    make('tr', {}, ...titles.map((title) => make('th', {}, title))),
    ...rows.map((cells) => make('tr', {}, ...cells.map((cell) => make('td', {}, foreign(cell))))))
  /** @type {(value: unknown, format: (count: number) => string) => string} */
  const amount = (value, format) => typeof value === 'number' && value >= 0 ? format(Math.round(value)) : ''
  return make('div', { className: 'subset' },
    table('splits', ['Split', 'Rows', 'Size'], namedItems(splits).map(({ name, num_examples, num_bytes }) =>
      [plain(name), amount(num_examples, (count) => count.toLocaleString('en')), amount(num_bytes, size)])),
    table('columns', ['Column', 'Type'], namedItems(features).map((column) => [plain(column.name), typeName(column)])))
}

/**
 * A type of the `datasets` library, in words.
 * @param {any} type
 * @returns {string}
 */
function typeName(type) {
  if (!type || typeof type !== 'object') return plain(type ?? '')
  /** @param {string[]} words */
  const some = (words) => words.slice(0, 8).join(', ') + (words.length > 8 ? ` and ${words.length - 8} more` : '')
  if (Array.isArray(type)) return `{${some(mappings(type).map((field) => plain(field.name) + ': ' + typeName(field)))}}`
  const item = type.list || type.sequence || type.large_list
  if (item) return 'list of ' + typeName(item)
  if (type.class_label) return 'label: ' + some(Object.values(type.class_label.names || {}).map(plain))
  return typeName(type.dtype || type.struct || Object.keys(type).find((key) => key !== 'name'))
}
