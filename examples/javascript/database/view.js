'use strict'

const b4a = require('b4a')
const crypto = require('hypercore-crypto')
const HyperDB = require('hyperdb')
const Definition = require('./definition')
const mendLookups = require('./lookup')
const models = require('./models')
const { findReply } = require('./seen')

/**
 * @typedef {{ writer: Uint8Array, length: number }} Ticket names a log entry: its log, and the length up to it
 */

const nothing = {
  versions: { schema: 0, db: 0 }, collections: [], indexes: [], resolveCollection: () => null, resolveIndex: () => null
}

/** @type {(name: Uint8Array | string) => Uint8Array} */
const noteKey = (name) => b4a.concat([b4a.from([0xfb]), b4a.from(name)])

/** @type {(id: number) => { gte: Uint8Array, lt: Uint8Array }} An id is below 251: the first byte of its keys. */
const keysOf = (id) => ({ gte: b4a.from([id]), lt: b4a.from([id + 1]) })

/** The view of a database: a HyperDB, and the notes beside it, one of which is its definition. */
module.exports = class View {
  /**
   * @param {any} core
   * @param {Definition | null} [registry] the definition to use while the view has none
   */
  constructor (core, registry = null) {
    this.core = core
    this.registry = registry
    this.db = HyperDB.bee(core, nothing, { autoUpdate: true, extension: false })
    mendLookups(this.db)
    /** @type {Definition[]} the two that were used last: the signed one and the newest */
    this.known = []
  }

  /**
   * Read each time, since a new order or a jump to a signed state can bring another one.
   *
   * @param {number} [length] of an earlier state of the view
   * @returns {Promise<Definition | null>}
   */
  async definition (length) {
    const text = await this.note('definition', length)
    if (!text) return this.registry
    const known = this.known.find((definition) => b4a.equals(definition.text, text))
    if (known) return known
    this.known = [new Definition(text), ...this.known.slice(0, 1)]
    return this.known[0]
  }

  /**
   * @param {number} [length] of an earlier state to check out, whose collections may have been dropped since
   * @returns {Promise<any>} the HyperDB with the definition of that state, for `get`, `find` and `changes`
   */
  async records (length) {
    const definition = await this.definition(length)
    this.db.setDefinition(definition?.code.database ?? nothing)
    this.db.update()
    return this.db
  }

  /**
   * @param {string} collection its name without the namespace
   * @param {import('./definition').Fields} key
   * @returns {Promise<import('./definition').Fields | null>}
   */
  async get (collection, key) {
    const definition = await this.definition()
    if (!definition) throw new Error('This node does not know the schema yet')
    return (await this.records()).get(definition.collection(collection).fullName, key)
  }

  /**
   * @param {string} name of a model in the registry
   * @param {Uint8Array | string} [ref] a branch, a tag, or the bytes of an id
   * @returns {Promise<import('./models').Version | null>}
   * @throws for bytes that are no version, since applying does not look into them
   */
  version (name, ref = 'main') { return models.read(this, name, ref) }

  /**
   * @param {Ticket} ticket
   * @returns {Promise<string | null>} why the operation did not hold. That can change until its place is signed.
   */
  async refusal (ticket) {
    const text = await this.note(View.refusalName(ticket))
    return text && b4a.toString(text)
  }

  /**
   * @param {Ticket} ticket
   * @returns {Promise<any>} its reply; null if nothing, or if that is forgotten. It can change, too.
   */
  async reply (ticket) {
    const note = await findReply(this, ticket)
    return note && (await this.definition())?.decodeReply(note)
  }

  /** @param {Ticket} ticket */
  static refusalName ({ writer, length }) { return `refused/${b4a.toString(writer, 'hex')}/${length}` }

  /**
   * @param {Uint8Array | string} name
   * @param {number} [length]
   * @returns {Promise<Uint8Array | null>}
   */
  async note (name, length) {
    await this.db.ready()
    const entry = await this.db.db.get(noteKey(name), { checkout: length, update: false })
    return entry && (entry.value ?? b4a.alloc(0))
  }

  /**
   * @param {Uint8Array} prefix of their names, which go on with a text
   * @param {number} [limit]
   * @param {Uint8Array} [end] the name before which they end, if they may go on with any bytes
   * @returns {Promise<{ rest: Uint8Array, value: Uint8Array }[]>} in the order of their names
   */
  async notes (prefix, limit = -1, end = b4a.concat([prefix, b4a.from([0xff])])) {
    await this.db.ready()
    const gt = noteKey(prefix)
    const range = { gt, lt: noteKey(end) }
    const notes = []
    for await (const { key, value } of this.db.db.createReadStream(range, { limit, update: false })) {
      notes.push({ rest: key.subarray(gt.byteLength), value })
    }
    return notes
  }

  /**
   * @param {Uint8Array | string} name
   * @param {Uint8Array | string | null} value null deletes the note
   */
  async setNote (name, value) {
    await (value === null ? this.db.db.del(noteKey(name)) : this.db.db.put(noteKey(name), b4a.from(value)))
  }

  /** @param {Uint8Array} key of the Hyperbee, which gets a new block if it is there */
  async rewrite (key) {
    await this.db.ready()
    const entry = await this.db.db.get(key, { update: false })
    if (entry) await this.db.db.put(key, entry.value ?? b4a.alloc(0))
  }

  /**
   * @param {Uint8Array} key of the Hyperbee
   * @param {Uint8Array} value
   * @returns {Promise<boolean>} whether it was missing
   */
  async putIfMissing (key, value) {
    if (await this.db.db.get(key, { update: false })) return false
    await this.db.db.put(key, value)
    return true
  }

  /**
   * Deletes the first entries of an index or a collection, in one batch.
   *
   * @param {number} id
   * @param {number} limit
   * @returns {Promise<number>} how many there were
   */
  async deleteEntries (id, limit) {
    const keys = []
    for await (const { key } of this.db.db.createReadStream(keysOf(id), { limit, update: false })) keys.push(key)
    const batch = this.db.db.batch()
    for (const key of keys) await batch.del(key)
    await batch.flush()
    return keys.length
  }

  /**
   * @param {number} id of a collection
   * @returns {Promise<Uint8Array>} the hash of all its records
   */
  async hashOf (id) {
    let hash = b4a.alloc(32)
    for await (const { key, value } of this.db.db.createReadStream(keysOf(id), { update: false })) {
      hash = crypto.hash([hash, key, value ?? b4a.alloc(0)])
    }
    return hash
  }

  close () { return this.db.close() }
}
