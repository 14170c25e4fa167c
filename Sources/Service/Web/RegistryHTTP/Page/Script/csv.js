'use strict'
// Saves a list as CSV, with the cells of `rpc-call --csv`. The browser gets the file only once it is complete.

/** The file is built in memory. */
const csvByteCount = 256 << 20
/** @type {AbortController | null} */
let saving = null

/**
 * Starts to save a list, or cancels that.
 * @param {Collection} collection
 */
async function saveList(collection) {
  if (saving) return saving.abort()
  const { signal } = saving = new AbortController()
  // The hub's list comes in the order of names, in which a commit moves no row to a page that was read already.
  const query = collection.kind ? hubSelection(collection.kind) : sortedSelection(collection)
  query.set('limit', '1000')
  fill($('save'), 'Cancel')
  $('saved').classList.remove('bad')
  try {
    const { file, count, isUnconfirmed } = await readTable(collection, query, signal).catch((error) => {
      if (error.code !== 'STATE_GONE') throw error
      // Writes on other nodes have reordered the newest changes. That cannot happen to signed ones.
      query.set('consistency', 'signed')
      return readTable(collection, query, signal)
    })
    const [href, download] = [URL.createObjectURL(file), collection.name + '.csv']
    make('a', { href, download }).click()
    setTimeout(() => URL.revokeObjectURL(href), 60000)
    fill($('saved'), `Saved ${counted(count, 'row')} as ${download}`,
      query.has('consistency') ? ', without the changes that are not signed yet.' : '.',
      isUnconfirmed && ' No majority has confirmed the list, so it may be out of date.')
  } catch (error) {
    $('saved').classList.toggle('bad', !signal.aborted)
    fill($('saved'), 'Nothing was saved', signal.aborted ? '.' : ': ' + explain(error))
  }
  saving = null
  fill($('save'), 'Save as CSV')
}

/**
 * Reads all pages of a list. For records, the link to the next page names the state of the first.
 * @param {Collection} collection
 * @param {URLSearchParams} query
 * @param {AbortSignal} signal
 */
async function readTable({ kind, path, fields }, query, signal) {
  const titles = kind ? hubTitles : fields.map(({ name }) => name)
  let [file, count] = [new Blob([titles.map(csvText).join() + '\n']), 0]
  let isUnconfirmed = false
  for (let next = '?' + query; next;) {
    fill($('saved'), `Reading… ${counted(count, 'row')} so far`)
    const reply = await ask(path + next, signal)
    const body = await bodyOf(reply)
    if (reply.status === 203) isUnconfirmed = true
    // The hub warns when it has left out what it cannot read.
    const warning = reply.headers.get('X-HF-Warning')
    if (warning) throw new Refusal(503, { error: warning.replace(/^[^;]*; /, '') })
    /** @type {string[][]} */
    const rows = kind ? body.map(hubCells)
      : body.records.map((/** @type {Row} */ record) => fields.map((field) => csvCell(record, field)))
    file = new Blob([file, rows.map((cells) => cells.join() + '\n').join('')], { type: 'text/csv' })
    count += rows.length
    next = nextQuery(reply)
    if (body.next && !next) throw new Refusal(502, { error: 'a proxy has removed the Link header' })
    if (file.size > csvByteCount) {
      throw new Refusal(413, { error: `the list is larger than ${size(csvByteCount)}; export it with rpc-call --csv` })
    }
  }
  return { file, count, isUnconfirmed }
}

const hubTitles = ['name', 'task', 'library', 'licence', 'size', 'files', 'created', 'changed']

/** @param {Summary} summary */
const hubCells = (summary) => [hubName(summary.entry).id, ...Object.values(traitsOf(summary)).map(String),
  summary.size, summary.files, summary.createdAt, summary.lastModified].map(plain).map((cell) => cell && csvText(cell))

/**
 * @param {Row} record
 * @param {Field} field
 */
function csvCell(record, field) {
  const value = Object.hasOwn(record, field.name) ? record[field.name] : null
  if (value === null) return ''
  if (typeof value !== 'number') return csvText(field.kind.name === 'json' ? JSON.stringify(value) : plain(value))
  // A load must take the cell neither for a missing value nor for a number with a separator of thousands.
  const [number, missing] = [field.spelling?.number, field.spelling?.missing || []]
  if (isDate(field)) return missing.includes(text(record, field)) ? new Date(value).toJSON() : text(record, field)
  const digits = plain(value) + (number === '1.234,5' && /^-?[1-9]\d{0,2}\.\d{3}$/.test(plain(value)) ? '0' : '')
  return !missing.map(Number).includes(value) ? digits : digits.includes('e') ? digits.toUpperCase() : digits + 'e0'
}

/**
 * A text as a cell. An apostrophe keeps spreadsheets from computing what looks like a formula.
 * @param {string} words
 */
function csvText(words) {
  const guard = /^'*[=+\-@\t\r]/.test(words) ? '\'' : ''
  return guard || /^$|^[ [{]| $|[",;|\t\r\n]/.test(words) ? `"${guard}${words.replaceAll('"', '""')}"` : words
}
