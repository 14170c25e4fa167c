'use strict'
// What selects and sorts the records of a list, and how many of them there are.

/** The most values that a filter offers as a menu. With more, it suggests those that begin like what was typed. */
const menuLength = 500
/** What stands in the address, in place of an index, for the order of the last changes. */
const byChange = 'by.change'

const inputs = () =>
  /** @type {HTMLInputElement[]} */ ([$('search'), $('where'), ...$('fields').querySelectorAll('input, select')])

/**
 * The filters of this place as the node takes them.
 * @param {Collection} collection
 */
function selection(collection) {
  const pairs = [['search', 'search'], ['only.where', 'only.where'],
    ...collection.filters.map(({ name }) => ['eq.' + name, slot(name)])]
  return new URLSearchParams(pairs.map(([name, from]) => [name, place().get(from) || '']).filter(([, value]) => value))
}

/**
 * The same with the order.
 * @param {Collection} collection
 */
function sortedSelection(collection) {
  const [parameters, index] = [selection(collection), place().get('index')]
  if (index && index[0] === '.') parameters.set('by.field', index.slice(1))
  else if (index) parameters.set(index === byChange ? byChange : 'index', index === byChange ? 'true' : index)
  if (place().has('reverse') && index !== byChange) parameters.set('reverse', 'true')
  return parameters
}

/**
 * The address of all records with one value.
 * @type {(collection: string, field: string, value: string) => string}
 */
function filterLink(collection, field, value) {
  const isSame = current && current.id === collection
  const order = [...place()].filter(([name]) => isSame && /^(index|reverse)$/.test(name))
  return '#' + new URLSearchParams([['collection', collection], ...order, [slot(field), value]])
}

/** @param {Collection} collection */
function makeFilters(collection) {
  $('where').hidden = collection.hasModels
  $('fields').replaceChildren(...collection.filters.map((field) => make('span', { className: 'filter' }, make('input', {
    name: slot(field.name), placeholder: field.name, ariaLabel: field.name, autocomplete: 'off', spellcheck: false
  }))))
  offerValues(collection)
}

/**
 * Gives each filter the values that its field has in the whole collection.
 * @param {Collection} collection
 */
function offerValues(collection) {
  const tags = collection.kind && tagChoices(collection.kind)
  collection.filters.forEach(async (field, number) => {
    const box = /** @type {HTMLElement} */ ($('fields').children[number])
    if (!tags && (field.isBytes || indexOf(collection, field) === undefined)) return
    const found = tags ? { choices: (await tags)[number], isAll: true } : await valuesOf(collection, field, '')
    if (!found || !box.isConnected || box.contains(document.activeElement)) return
    if (found.isAll) {
      /** @type {[string, string][]} */
      const choices = [['', 'Any ' + field.name + ' (' + found.choices.length + ')'], ...found.choices]
      fill(box, make('select', { name: slot(field.name), ariaLabel: field.name }, ...options(choices, '')))
      return showFilters(collection)
    }
    const input = box.querySelector('input')
    if (!input || input.list) return
    const list = make('datalist', { id: 'values-' + number }, ...options(found.choices, ''))
    box.append(list)
    input.setAttribute('list', list.id)
    input.oninput = async () => {
      const typed = input.value
      const near = await valuesOf(collection, field, typed)
      if (near && typed === input.value) fill(list, ...options(near.choices, ''))
    }
  })
}

/**
 * The values of a field from one on; null if the node does not tell them.
 * @param {Collection} collection
 * @param {Field} field
 * @param {string} first
 */
async function valuesOf(collection, field, first) {
  const limit = String(first ? 50 : menuLength)
  const query = new URLSearchParams({ 'only.values': field.name, ['gte.' + field.name]: first, limit })
  /** @type {{ values: unknown[], next?: unknown } | null} */
  const page = await get(collection.path + '?' + query).catch(() => null)
  if (!page) return null
  /** @type {[string, string][]} */
  const choices = page.values.filter((value) => value !== null && value !== '')
    .map((value) => [plain(value), text({ [field.name]: value }, field)])
  return { choices, isAll: !page.next }
}

/**
 * Lets the controls show what the address says.
 * @param {Collection} collection
 */
function showFilters(collection) {
  const now = place()
  for (const input of inputs()) {
    const value = now.get(input.name) || ''
    if (document.activeElement === input && input.matches('input')) continue
    input.value = value
    // A menu lacks a value that no record has.
    if (input.value !== value && input.matches('select')) input.append(make('option', { value, selected: true }, value))
  }
  /** @type {[string, string][]} */
  const orders = collection.columns.flatMap((field) => {
    const index = field.isBytes && field.name !== collection.key[0] ? undefined : orderOf(collection, field)
    return index === undefined ? [] : [['+' + index, field.name + ' ↑'], ['-' + index, field.name + ' ↓']]
  })
  orders.push(['+' + byChange, 'last change'])
  fill($('order'), ...options(collection.kind ? hubOrders : orders, ''))
  control('order').value = (now.has('reverse') ? '-' : '+') + (now.get('index') || '')
}

function takeFilters() {
  const values = inputs().map((input) => [input.name, input.matches('select') ? input.value : input.value.trim()])
  history.replaceState(null, '', link({ ...Object.fromEntries(values), ...opening('') }))
}

function takeOrder() {
  const { value } = control('order')
  location.hash = link({ index: value.slice(1), reverse: value[0] === '-' ? 'true' : '' })
}

/** The last count: of what, and when. */
let counting = { query: '', time: 0, request: new AbortController(), timer: 0 }

/**
 * Says how many records match.
 * @param {Collection} collection
 * @param {number | null} known The number, if the list has them all.
 */
async function countMatches(collection, known) {
  const parameters = selection(collection)
  const isFiltered = String(parameters) !== ''
  /** @type {(count: number, isMore?: boolean) => void} */
  const say = (count, isMore) => fill($('matches'), (isMore ? 'More than ' : '') +
    counted(count, collection.noun, collection.nouns) + (!isFiltered ? '' : count === 1 ? ' matches' : ' match'))
  const query = collection.path + '?' + parameters
  const total = isFiltered ? null : recordCount(collection)
  // The hub does not count.
  const atOnce = collection.kind ? listing.records.length : known === null ? total : known
  const isSame = query === counting.query
  clearTimeout(counting.timer)
  // A count can read every record, so a stream of changes must not start one after the other.
  if (atOnce === null && isSame && Date.now() < counting.time + 10000) {
    counting.timer = setTimeout(() => countMatches(collection, null), 10000)
    return
  }
  counting.request.abort()
  counting = { query, time: atOnce === null ? Date.now() : 0, request: new AbortController(), timer: 0 }
  if (atOnce !== null) return say(atOnce, Boolean(collection.kind) && known === null)
  if (!isSame) fill($('matches'), 'Counting…')
  const { signal } = counting.request
  try {
    const { count, next } = await get(query + '&only.count=true', signal)
    say(count, Boolean(next))
  } catch {
    if (!signal.aborted) fill($('matches'))
  }
}
