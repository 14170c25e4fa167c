'use strict'

const b4a = require('b4a')
const c = require('compact-encoding')
const crypto = require('hypercore-crypto')
const generate = require('./code')
const { common, conditions, encode, ofRegistry, split } = require('./operations')

/**
 * @typedef {Record<string, any>} Fields a record, or the fields of its key
 *
 * @typedef {object} Wish A change, as programs give it: `put` and `record`, or `delete` and `key`.
 * @property {string} [put] the name of a collection
 * @property {Fields} [record]
 * @property {string} [delete] the name of a collection
 * @property {Fields} [key]
 * @property {boolean} [ifAbsent]
 * @property {Fields} [ifUnchanged] the record as it was read
 *
 * @typedef {object} Collection
 * @property {string} name without the namespace
 * @property {string} fullName
 * @property {number} id
 * @property {string} type
 * @property {string[]} key
 * @property {string[]} indexes full names, also of those that are dropped
 * @property {string[]} uniqueIndexes
 * @property {boolean} isEntry whether it is the first of a registry, whose records name models
 * @property {boolean} isDropped
 * @property {number[]} ids its own, and those of its indexes
 *
 * @typedef {object} Operation
 * @property {string} name without the namespace
 * @property {number} id
 * @property {string} type of the request
 * @property {Collection} [puts]
 * @property {Collection} [deletes]
 * @property {string} [program] NAME@VERSION
 * @property {string} [replyType]
 */

/** In bytes of its encoding. */
const maximumReplySize = 4096
/** The reply of `merge-edit` has a put-C for each record, and no bytes for a delete. */
const written = { id: common['merge-edit'].id, request: c.array(c.uint8array), maximumSize: 2 ** 21 }

/** One version of the schema of a database: what its operations mean, and how they are written. */
module.exports = class Definition {
  /** @param {Uint8Array | string} text as in the log, and as the call `describe` gives it */
  constructor (text) {
    this.text = b4a.from(text)
    const { format, version, extension, name, schema, database, dispatch, programs } =
      JSON.parse(b4a.toString(this.text))
    if (format !== 1 && format !== 2) throw new Error(`it has format ${format}`)

    /** @type {number} 0 for the registry, whose log has a definition only if it is extended */
    this.version = version
    /** @type {string} */
    this.name = name
    /** @type {Uint8Array} what the next definition names as its parent */
    this.hash = this.isRegistry && !extension ? b4a.alloc(32) : crypto.hash(this.text)
    this.code = generate(schema, database)

    /** @type {any[]} */
    const entries = database.schema
    /** @type {(entry: { namespace: string, name: string }) => string} */
    const fullName = (entry) => `@${entry.namespace}/${entry.name}`
    const unique = new Set(entries.filter((entry) => entry.unique && !entry.deprecated).map(fullName))
    /** @type {Collection[]} */
    const collections = entries.filter((entry) => entry.type === 1).map((entry) => ({
      name: entry.name,
      fullName: fullName(entry),
      id: entry.id,
      type: entry.schema,
      key: entry.key,
      indexes: entry.indexes,
      uniqueIndexes: entry.indexes.filter((/** @type {string} */ index) => unique.has(index)),
      isEntry: this.isRegistry && entry.id === 0,
      isDropped: entry.name.includes('~') && !(this.isRegistry && entry.id === 0),
      ids: entries.filter((other) => other === entry || other.collection === fullName(entry)).map(({ id }) => id)
    }))
    this.collections = collections.filter(({ isDropped }) => !isDropped)
    /** These take no writes. Late ones still name them. */
    this.droppedCollections = collections.filter(({ isDropped }) => isDropped)
    /** @type {{ id: number, isDropped: boolean }[]} of all collections */
    this.indexes = entries.filter((entry) => entry.type === 2)
      .map((entry) => ({ id: entry.id, isDropped: !!entry.deprecated }))

    /** @type {Map<number, Operation>} */
    this.operations = new Map()
    for (const { id, name: full, requestType } of dispatch.schema) {
      const name = full.slice(`@${this.name}/`.length)
      const program = programs.find((/** @type {{ operation: string }} */ item) => item.operation === name)
      this.operations.set(id, {
        name,
        id,
        type: requestType,
        puts: collections.find((collection) => name === 'put-' + collection.name),
        deletes: collections.find((collection) => name === 'delete-' + collection.name),
        program: program && `${program.program}@${program.version}`,
        replyType: program?.replyType
      })
    }
  }

  get isRegistry () { return this.version === 0 }

  /** The operations that this database has beside those of its schema, by their names. */
  get builtIn () { return this.isRegistry ? ofRegistry : common }

  /** @param {string} name */
  collection (name) { return named(this.collections, name, 'collection') }

  /** @param {string} name */
  operation (name) { return named([...this.operations.values()], name, 'operation') }

  /**
   * The bytes of `put-C`, `delete-C`, `write`, an operation of a program, one that changes the members, or one of the
   * registry about versions.
   *
   * @param {string} name
   * @param {any} [request] a record, a key, a list of changes, the key of a writer, or the fields of a request
   * @returns {Uint8Array}
   */
  encode (name, request) {
    if (name === 'write') return encode(common.write, request.map((/** @type {Wish} */ wish) => this.change(wish)))
    // A schema may give the name `resolve` to an operation of a program, and its callers mean that operation.
    const isTaken = name === 'resolve' && [...this.operations.values()].some((operation) => operation.name === name)
    const builtIn = !isTaken && Object.keys(this.builtIn).includes(name) ? this.builtIn[name] : null
    const { id } = builtIn ?? this.operation(name)
    return encodeReadable(id, builtIn?.request ?? this.code.encoding(this.operation(name).type), request)
  }

  /**
   * @param {Operation} operation
   * @param {unknown} reply of its program
   * @returns {Uint8Array} as it is noted
   * @throws if the reply does not fit
   */
  encodeReply ({ id, name, replyType }, reply) {
    if (!replyType) throw new Error(`The operation ${name} has no replyType`)
    const note = encodeReadable(id, this.code.encoding(replyType), reply)
    if (split(note).bytes.byteLength > maximumReplySize) throw new Error('The reply is too large')
    if (!survives(reply, this.decodeReply(note))) throw new Error('The reply does not fit its type')
    return note
  }

  /**
   * @param {import('./changes').Step[]} steps that have held
   * @returns {Uint8Array | null} their reply as it is noted; null if it is too large
   */
  encodeRecords (steps) {
    const note = encode(written, steps.map(({ collection, isPut, fields }) =>
      isPut ? this.encode('put-' + collection.name, fields) : b4a.alloc(0)))
    return note.byteLength > written.maximumSize ? null : note
  }

  /** @type {(note: Uint8Array) => unknown} */
  decodeReply (note) {
    const { id, bytes } = split(note)
    if (id !== written.id) return c.decode(this.code.encoding(String(this.operations.get(id)?.replyType)), bytes)
    /** @type {(put: ReturnType<typeof split>) => Fields} */
    const record = ({ id, bytes }) => c.decode(this.code.encoding(String(this.operations.get(id)?.type)), bytes)
    /** @type {Uint8Array[]} */
    const puts = c.decode(written.request, bytes)
    return { records: puts.map((put) => put.byteLength > 0 ? record(split(put)) : null) }
  }

  /**
   * @param {Wish} wish
   * @returns {import('./operations').Change}
   */
  change ({ put, record, delete: from, key, ifAbsent, ifUnchanged }) {
    const { name, type } = this.collection(String(put ?? from))
    const message = put ? this.encode('put-' + name, record) : this.encode('delete-' + name, key)
    if (!ifUnchanged) return { message, condition: ifAbsent ? conditions.absent : conditions.none }
    if (ifAbsent) throw new Error('A change has ifAbsent or ifUnchanged, not both')
    return { message, condition: conditions.unchanged, read: c.encode(this.code.encoding(type), ifUnchanged) }
  }
}

/** @type {(id: number, encoding: import('./code').Encoding, value: unknown) => Uint8Array} */
const encodeReadable = (id, encoding, value) => {
  const bytes = c.encode(encoding, value)
  // Some values can be written but not read, and all members would ignore them.
  c.decode(encoding, bytes)
  return encode({ id, request: c.raw }, bytes)
}

/** @type {(given: any, read: any) => boolean} The encoders take much that does not fit, such as 1.5 for a `uint`. */
const survives = (given, read) => given instanceof Object
  ? Object.keys(given).every((name) => survives(given[name], read?.[name]))
  : !given || given === read || (typeof given === 'number' && Math.fround(given) === read)

/** @type {<T extends { name: string }>(items: T[], name: string, what: string) => T} */
const named = (items, name, what) => {
  const item = items.find((item) => item.name === name)
  if (item) return item
  throw new Error(`There is no ${what} ${name}; there are: ${items.map((item) => item.name).join(', ')}`)
}
