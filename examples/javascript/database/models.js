'use strict'

// The versions, branches and tags of the registry's models. They are notes of its view.
const b4a = require('b4a')
const c = require('compact-encoding')
const crypto = require('hypercore-crypto')
const { inTransaction } = require('./changes')
const { limited, safeUint } = require('./limits')
const { idSize, sequence } = require('./operations')

/**
 * @typedef {import('./view')} View
 * @typedef {import('./rule').Place} Place
 * @typedef {import('./definition').Fields} Fields
 * @typedef {{ ref: string, tag: boolean, expected: Uint8Array | null, target: Uint8Array | null }} Move
 * @typedef {{ isFinished: boolean, holders: Uint8Array[] }} Standing
 * @typedef {{ key: Uint8Array, fork: number, length: number, treeHash: Uint8Array }} Pin The first blocks of a log.
 *
 * @typedef {object} Version
 * @property {Uint8Array} id
 * @property {Pin} list of the files; its key is the drive's
 * @property {Pin} contents
 * @property {Uint8Array | null} parent
 * @property {number} time in milliseconds since 1970
 * @property {string} author
 * @property {string} message
 * @property {string} source
 * @property {{ path: string, kind: number, size: number, sha256: Uint8Array }[]} files kind 1 may be run, 2 is a link
 */

const entries = '@registry/entry'
const main = 'main'
/** The letters that follow the model's name in the name of a note. */
const kinds = { version: 'f', ref: 'r', standing: 's' }

const pin = sequence({ key: c.fixed32, fork: safeUint, length: safeUint, treeHash: c.fixed32 })
const file = sequence({ path: c.string, kind: limited(c.uint, (kind) => kind <= 2), size: safeUint, sha256: c.fixed32 })
const version = sequence({
  list: pin,
  contents: pin,
  parent: c.uint8array,
  time: safeUint,
  author: c.string,
  message: c.string,
  source: c.string,
  files: c.array(file)
})
const pointer = sequence({ id: c.fixed(idSize), tag: c.bool })
const standing = sequence({ isFinished: c.bool, holders: c.array(c.fixed32) })

/** @type {(bytes: Uint8Array) => Uint8Array} The id of a version. */
const idOf = (bytes) => crypto.hash([b4a.from('hypertools/version'), bytes]).subarray(0, idSize)

/** @type {(a: Uint8Array | null, b: Uint8Array | null) => boolean} */
const same = (a, b) => a && b ? b4a.equals(a, b) : a === b

/** @type {(position: number) => string} */
const refusedAt = (position) => `CONDITION_FAILED ${position}`

/** The notes of one name. */
class Model {
  /**
   * @param {View} view
   * @param {string} name
   */
  constructor (view, name) {
    this.view = view
    this.prefix = b4a.concat([b4a.from('model/'), c.encode(c.string, name)])
  }

  /**
   * @param {string} kind
   * @param {Uint8Array | string} subject an id, or the name of a ref
   * @returns {Uint8Array}
   */
  noteName (kind, subject) { return b4a.concat([this.prefix, b4a.from(kind), b4a.from(subject)]) }

  /**
   * @param {string} kind
   * @param {Uint8Array | string} subject
   */
  get (kind, subject) { return this.view.note(this.noteName(kind, subject)) }

  /**
   * @param {string} kind
   * @param {Uint8Array | string} subject
   * @param {Uint8Array | null} value null deletes the note
   */
  async set (kind, subject, value) {
    if (!same(await this.get(kind, subject), value)) await this.view.setNote(this.noteName(kind, subject), value)
  }

  /**
   * @param {string} name
   * @returns {Promise<{ id: Uint8Array, tag: boolean } | null>}
   */
  async ref (name) {
    const value = await this.get(kinds.ref, name)
    return value && c.decode(pointer, value)
  }

  /**
   * @param {Uint8Array} id
   * @param {(standing: Standing) => Partial<Standing>} change
   */
  async changeStanding (id, change) {
    const value = await this.get(kinds.standing, id)
    const old = value && c.decode(standing, value)
    if (old) await this.set(kinds.standing, id, c.encode(standing, { ...old, ...change(old) }))
  }

  async first () { return (await this.view.notes(this.prefix, 1))[0] }

  /**
   * Deletes all notes. One by one, since the versions of a model need not fit into memory together.
   *
   * @param {Model} [heir] gets each of them first
   */
  async clear (heir) {
    for (let note = await this.first(); note; note = await this.first()) {
      if (heir) await this.view.setNote(b4a.concat([heir.prefix, note.rest]), note.value)
      await this.view.setNote(b4a.concat([this.prefix, note.rest]), null)
    }
  }
}

/** @type {(place: Place, method: 'get' | 'insert' | 'delete', fields: Fields) => Promise<Fields | null>} */
const entry = ({ definition, view }, method, fields) =>
  inTransaction(definition, view, (transaction) => transaction[method](entries, fields))

/** @type {(model: Model, move: Move) => Promise<boolean>} */
async function isAllowed (model, { ref, tag, expected, target }) {
  const present = await model.ref(ref)
  if (!same(present && present.id, expected) || (ref === main && (tag || !target))) return false
  if (!target) return true
  return !(present && (present.tag || tag)) && !!await model.get(kinds.standing, target)
}

/** @type {Record<string, (request: any, place: Place) => Promise<string | void>>} Each returns its refusal. */
const handlers = {
  async 'put-version' ({ name, version }, { view }) {
    const [model, id] = [new Model(view, name), idOf(version)]
    if (await model.get(kinds.standing, id)) return
    await model.set(kinds.version, id, version)
    await model.set(kinds.standing, id, c.encode(standing, { isFinished: false, holders: [] }))
  },

  async 'move-refs' ({ name, moves }, place) {
    const model = new Model(place.view, name)
    for (const [i, move] of moves.entries()) if (!await isAllowed(model, move)) return refusedAt(i)
    for (const { ref, tag, target } of moves) {
      await model.set(kinds.ref, ref, target && c.encode(pointer, { id: target, tag }))
      if (!target) continue
      await model.changeStanding(target, () => ({ isFinished: true }))
      const old = await entry(place, 'get', { name })
      if (old && ref !== main) continue
      const driveKey = (await model.get(kinds.version, target))?.subarray(0, 32)
      const owner = name.slice(0, Math.max(name.indexOf('/'), 0))
      await entry(place, 'insert', { ...(old ?? { name, type: 'model', owner }), driveKey })
    }
  },

  async 'delete-version' ({ name, id }, { view }) {
    const model = new Model(view, name)
    const refs = (await view.notes(model.noteName(kinds.ref, '')))
      .map(({ rest, value }) => ({ name: rest, ...c.decode(pointer, value) }))
      .filter((ref) => same(ref.id, id))
    if (refs.some((ref) => !ref.tag)) return refusedAt(0)
    for (const tag of refs) await model.set(kinds.ref, tag.name, null)
    await model.set(kinds.standing, id, null)
    await model.set(kinds.version, id, null)
  },

  async 'rename-model' ({ name, newName }, place) {
    const [old, heir] = [await entry(place, 'get', { name }), new Model(place.view, newName)]
    if (!old) return refusedAt(0)
    if (await entry(place, 'get', { name: newName }) || await heir.first()) return refusedAt(1)
    await new Model(place.view, name).clear(heir)
    await entry(place, 'delete', { name })
    await entry(place, 'insert', { ...old, name: newName })
  },

  async 'note-copies' (copies, { node, view }) {
    for (const { name, id, held, least } of copies) {
      await new Model(view, name).changeStanding(id, ({ holders }) => {
        const others = holders.filter((holder) => !same(holder, node.from.key))
        if (held) return { holders: [...others, node.from.key].sort(b4a.compare) }
        return { holders: others.length < least ? holders : others }
      })
    }
  }
}

/** @type {(view: View, name: string) => Promise<void>} Deletes what belongs to an entry that was deleted. */
const forget = (view, name) => new Model(view, name).clear()

/** @type {(view: View, name: string, ref: Uint8Array | string) => Promise<Version | null>} */
async function read (view, name, ref) {
  const model = new Model(view, name)
  const id = typeof ref === 'string' ? (await model.ref(ref))?.id : ref
  const bytes = id && await model.get(kinds.version, id)
  if (!bytes) return null
  const fields = c.decode(version, bytes)
  return { id, ...fields, parent: fields.parent.byteLength === idSize ? fields.parent : null }
}

module.exports = { handlers, forget, read }
