'use strict'
// The schema, which can change while the page is open, and the values of records.

/**
 * @typedef {Record<string, unknown>} Row A record.
 * @typedef {{ name: string, namespace?: string, offset?: number, enum?: { key: string }[] }} Kind
 * @typedef {{ number?: string, missing?: string[] }} Spelling How tables write the values of a field.
 * @typedef {{ name: string, kind: Kind, isBytes: boolean, isSingle?: boolean, spelling?: Spelling }} Field
 * @typedef {{ name: string, key: string[] }} Index
 * @typedef {object} Collection
 * @property {string} name
 * @property {string} id What stands for it in the address: its name, or its full name if a list of the hub has that.
 * @property {string} path
 * @property {string[]} key
 * @property {Index[]} indexes
 * @property {Field[]} fields In the order of the schema.
 * @property {Field[]} columns The same in the order of the list.
 * @property {Field[]} filters
 * @property {string} title
 * @property {string} noun
 * @property {string} nouns
 * @property {boolean} hasModels Whether it is of the registry.
 * @property {HubKind} [kind] If it is a list of the hub.
 */

/** The text of the last answer to /schema. */
let schemaText = ''
/** @type {Collection[]} */
let collections = []
/** @type {Promise<boolean> | null} */
let describing = null

/** The first collection of the schema; in a registry, that of its entries, or for a limited token its models. */
const entries = () => collections.filter(({ kind }) => !kind)[0] || collections[0]

/** A node that has just joined answers when it knows its schema. Returns whether that is a new one. */
function describe() {
  describing = describing || checkLimit().then(() => isLimited ? adoptHub() : get('/schema').then(adopt))
    .finally(() => { describing = null })
  return describing
}

/** A limited token may not read the schema, and has only the lists of the hub. Returns whether these are new. */
function adoptHub() {
  if (schemaText === 'hub') return false
  schemaText = 'hub'
  const fields = [{ name: 'name', kind: { name: 'string' }, isBytes: false }]
  collections = hubCollections({
    id: '', name: '', path: '', key: ['name'], indexes: [], fields, columns: fields, filters: [], title: '', noun: '',
    nouns: '', hasModels: true
  })
  $('title').textContent = 'Registry'
  return true
}

/**
 * @typedef {{ schema: any[] }} Part
 * @param {{ name: string, version: number, spellings?: any[], schema: Part, database: Part }} schema
 */
function adopt(schema) {
  if (JSON.stringify(schema) === schemaText) return false
  schemaText = JSON.stringify(schema)
  const isRegistry = schema.version === 0
  /** @param {Kind} thing */
  const fullName = (thing) => thing.namespace ? '@' + thing.namespace + '/' + thing.name : thing.name
  const types = new Map(schema.schema.schema.map((type) => [fullName(type), type]))
  /** @type {(name: string) => Kind & { fields: { name: string, type: string, array?: boolean }[] }} */
  const resolve = (name) => {
    const type = types.get(name) || { name }
    return type.alias ? resolve(type.alias) : type
  }
  // A dropped collection has a ~ in its name.
  const present = schema.database.schema.filter((entry) => !entry.collection && !entry.name.includes('~'))
  collections = present.map((entry) => {
    const hasModels = isRegistry && entry.id === 0
    const indexes = schema.database.schema.filter((index) => index.collection === fullName(entry) && !index.deprecated)
    const indexed = [...(entry.key.length > 1 ? entry.key : []), ...indexes.flatMap((index) => index.key)]
    /** @param {Field} field */
    const rank = (field) => entry.key.includes(field.name) ? entry.key.indexOf(field.name) - entry.key.length
      : field.isBytes ? 2 : indexed.includes(field.name) ? 0 : 1
    const spellings = (schema.spellings || []).filter(({ type }) => type === fullName(resolve(entry.schema)))
    const fields = resolve(entry.schema).fields.map(({ name, type, array }) => {
      const kind = resolve(type.replace(/\?$/, ''))
      const isBytes = /^(fixed|buffer|raw)/.test(kind.name) && !kind.namespace
      const { spelling } = spellings.find(({ field }) => field === name) || {}
      return { name, kind, isBytes, isSingle: !array && !kind.fields, spelling }
    })
    const columns = [...fields].sort((a, b) => rank(a) - rank(b))
    const id = isRegistry && /^(models|datasets)$/.test(entry.name) ? fullName(entry) : entry.name
    return {
      id, name: entry.name, path: '/@' + [entry.namespace, entry.name].map(encodeURIComponent).join('/'),
      key: entry.key, indexes, fields, columns, filters: columns.filter((field) => indexed.includes(field.name)),
      title: hasModels ? 'All entries' : entry.name, noun: hasModels ? 'entry' : 'record',
      nouns: hasModels ? 'entries' : 'records', hasModels
    }
  })
  if (isRegistry) collections.unshift(...hubCollections(collections[0]))
  $('title').textContent = isRegistry ? 'Registry' : schema.name
  return true
}

/**
 * A value as filters and paths take it.
 * @param {unknown} value
 */
const plain = (value) => typeof value === 'string' ? value : JSON.stringify(value) || ''

/** @param {{ kind: Kind }} field */
const isDate = ({ kind }) => kind.name === 'date' && !kind.namespace

/**
 * A field as people read it. Midnight in UTC is a day.
 * @param {Row} record
 * @param {Field} field
 */
function text(record, { name, kind }) {
  const value = Object.hasOwn(record, name) ? record[name] : undefined
  if (typeof value !== 'number') return plain(value)
  const member = kind.enum && kind.enum[value - (kind.offset || 0)]
  if (member) return member.key
  const time = isDate({ kind }) && new Date(value).toJSON()
  return time ? time.replace('.000Z', 'Z').replace('T00:00:00Z', '') : plain(value)
}

/**
 * The key of a record in the address.
 * @param {Collection} collection
 * @param {Row} record
 */
function identify(collection, record) {
  const parts = collection.key.map((name) => plain(record[name]))
  return parts.length === 1 && /^[^[]/.test(parts[0]) ? parts[0] : JSON.stringify(parts)
}

/**
 * The fields of such a key.
 * @param {string} name
 * @returns {string[]}
 */
function keyParts(name) {
  try {
    return name.startsWith('[') ? JSON.parse(name).map(plain) : [name]
  } catch {
    return [name]
  }
}

/**
 * Such a key as people read it.
 * @type {(collection: Collection, name: string) => string}
 */
const keyTitle = ({ key, fields }, name) => keyParts(name).map((part, index) => {
  const field = fields.find((field) => field.name === key[index])
  return field && String(Number(part)) === part && /\d/.test(part) ? text({ [field.name]: Number(part) }, field) : part
}).join(' / ')

/**
 * @param {Collection} collection
 * @param {string} name
 */
function recordPath(collection, name) {
  // A browser would take the keys . and .. in a path for folders.
  const segments = keyParts(name).map((part) => (/^\.{1,2}$/.test(part) ? '=' : '') + encodeURIComponent(part))
  return [collection.path, ...segments].join('/')
}

/**
 * The index that sorts by a field: '' for the key, undefined if there is none.
 * @param {Collection} collection
 * @param {Field} field
 */
function indexOf(collection, field) {
  if (field.name === collection.key[0]) return ''
  return collection.indexes.filter((index) => index.key[0] === field.name).map((index) => index.name)[0]
}

/**
 * The order by a field in the address: an index, or else a dot and its name. Lists and objects have none.
 * @param {Collection} collection
 * @param {Field} field
 */
const orderOf = (collection, field) => indexOf(collection, field) ?? (field.isSingle ? '.' + field.name : undefined)
