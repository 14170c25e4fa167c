'use strict'

// The versions, branches and tags of the registry's models. They are notes of its view.
const b4a = require('b4a')
const c = require('compact-encoding')
const crypto = require('hypercore-crypto')
const changes = require('./changes')
const { limited, safeUint } = require('./limits')
const { idSize, sequence } = require('./operations')

/**
 * @typedef {import('./view')} View
 * @typedef {import('./rule').Place} Place
 * @typedef {import('./changes').Step} Step
 * @typedef {import('./definition').Fields} Fields
 * @typedef {{ ref: string, tag: boolean, expected: Uint8Array | null, target: Uint8Array | null }} Move
 * @typedef {{ isFinished: boolean, holders: Uint8Array[] }} Standing
 * @typedef {{ key: Uint8Array, fork: number, length: number, treeHash: Uint8Array }} Pin The first blocks of a log.
 * @typedef {{ ref: string, id: Uint8Array }} SeenRef
 * @typedef {{ name: string, finished: Uint8Array[], unfinished: Uint8Array[], refs: SeenRef[] }} Sight
 * @typedef {{ time: number, expiry: number, sights: Sight[] }} Seen What the node of a deletion had seen.
 *
 * @typedef {object} Removal What a deletion takes of a model.
 * @property {string} name
 * @property {boolean} meetsLaterWork
 * @property {boolean} isWorthKeeping
 * @property {{ kind: string, subject: Uint8Array }[]} notes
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
const kinds = { version: 'f', ref: 'r', standing: 's', deletion: 't' }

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
const deletion = sequence({ name: c.string, time: c.uint, expiry: c.uint, entry: c.uint8array })

/** @type {(bytes: Uint8Array) => string} */
const hex = (bytes) => b4a.toString(bytes, 'hex')

/** @type {(name: string, time: number) => string} The name under which the trash has the notes of a deletion. */
const placeOf = (name, time) =>
  `\0${hex(crypto.hash(b4a.from(name)).subarray(0, 16))}${time.toString(16).padStart(14, '0')}`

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

  /** @returns {Promise<{ name: Uint8Array, id: Uint8Array, tag: boolean }[]>} */
  async refs () {
    const notes = await this.view.notes(this.noteName(kinds.ref, ''))
    return notes.map(({ rest, value }) => ({ name: rest, ...c.decode(pointer, value) }))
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
   * @param {Model} [heir] gets each of them first, unless it has the same already
   */
  async clear (heir) {
    for (let note = await this.first(); note; note = await this.first()) {
      if (heir) await heir.set('', note.rest, note.value)
      await this.view.setNote(b4a.concat([this.prefix, note.rest]), null)
    }
  }
}

/** @type {(place: Place, method: 'get' | 'insert' | 'delete', fields: Fields) => Promise<Fields | null>} */
const entry = ({ definition, view }, method, fields) =>
  changes.inTransaction(definition, view, (transaction) => transaction[method](entries, fields))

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
    const refs = (await model.refs()).filter((ref) => same(ref.id, id))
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
  },

  async undelete ({ name, time, newName }, place) {
    const [item, heir] = [new Model(place.view, placeOf(name, time)), new Model(place.view, newName)]
    const note = await item.get(kinds.deletion, '')
    if (!note) return refusedAt(0)
    const record = c.decode(deletion, note).entry
    const isPlace = newName[0] === '\0' && b4a.byteLength(newName) === 47
    if (isPlace || (record.byteLength > 0) === !!await entry(place, 'get', { name: newName })) return refusedAt(1)
    for (const ref of await item.refs()) if (await heir.get(kinds.ref, ref.name)) return refusedAt(2)
    await item.set(kinds.deletion, '', null)
    await item.clear(heir)
    if (record.byteLength > 0) await entry(place, 'insert', { ...c.decode(recordOf(place), record), name: newName })
  },

  'empty-trash': ({ name, time }, { view }) => forget(view, placeOf(name, time)),

  async 'show-main' ({ name, id, driveKey }, place) {
    const model = new Model(place.view, name)
    const [old, head] = [await entry(place, 'get', { name }), await model.get(kinds.ref, main)]
    const own = (await model.get(kinds.version, id))?.subarray(0, 32)
    if (!old || !head || !own || !same(c.decode(pointer, head).id, id) || !same(old.driveKey, own)) return
    await entry(place, 'insert', { ...old, driveKey })
    await place.view.setNote(b4a.concat([b4a.from('stand-in/'), driveKey]), '')
  },

  async redirect ({ name, newName, formerNames }, place) {
    const { view } = place
    const exists = async (/** @type {string} */ name) =>
      !!(await entry(place, 'get', { name }) ?? await new Model(view, name).get(kinds.deletion, ''))
    if (await exists(name)) return
    const isKept = await exists(newName)
    for (const note of await formerNotes(view, name)) await view.setNote(note, isKept ? newName : null)
    for (const former of isKept ? formerNames : []) {
      if (!await view.note(`moved/${former}`)) await view.setNote(`moved/${former}`, newName)
    }
  }
}

/** @type {(place: Place) => import('./code').Encoding} */
const recordOf = ({ definition }) => definition.code.encoding(definition.collection('entry').type)

/**
 * @param {View} view
 * @param {string} name
 * @param {Seen} seen
 * @param {Uint8Array} [only] the id, if one version is deleted
 * @returns {Promise<Removal>}
 */
async function removal (view, name, seen, only) {
  const model = new Model(view, name)
  const sight = seen.sights.find((sight) => sight.name === name) ?? { finished: [], unfinished: [], refs: [] }
  const [finished, unfinished] = [sight.finished, sight.unfinished].map((ids) => new Set(ids.map(hex)))
  const seenRefs = new Set(sight.refs.map(({ ref, id }) => hex(id) + hex(b4a.from(ref))))
  // An id can begin with any byte, so the notes end where the next letter begins.
  const versions = (await view.notes(model.noteName(kinds.standing, ''), -1, model.noteName(kinds.deletion, '')))
    .map(({ rest, value }) => ({ id: rest, ...c.decode(standing, value) })).filter(({ id }) => !only || same(id, only))
  const refs = (await model.refs()).filter(({ id }) => !only || same(id, only))
  const later = versions
    .filter(({ id, isFinished }) => !finished.has(hex(id)) && (isFinished || !unfinished.has(hex(id))))
  const laterRefs = refs.filter(({ name, id }) => !seenRefs.has(hex(id) + hex(name)))
  const meetsLaterWork = laterRefs.length > 0 || later.some(({ isFinished }) => isFinished)
  const head = meetsLaterWork && await model.ref(main)
  const staying = new Set([...later, ...laterRefs, ...(head ? [head] : [])].map(({ id }) => hex(id)))
  const going = versions.filter(({ id }) => !staying.has(hex(id)))
  const notes = [
    ...going.map(({ id }) => ({ kind: kinds.version, subject: id })),
    ...refs.filter(({ id }) => !staying.has(hex(id))).map((ref) => ({ kind: kinds.ref, subject: ref.name })),
    ...going.map(({ id }) => ({ kind: kinds.standing, subject: id }))
  ]
  return { name, meetsLaterWork, isWorthKeeping: going.some(({ isFinished }) => isFinished), notes }
}

/** @type {(removal: Removal, seen: Seen, record: Fields | null, place: Place) => Promise<void>} */
async function carryOut ({ name, isWorthKeeping, notes }, { time, expiry }, record, place) {
  const [model, item] = [new Model(place.view, name), new Model(place.view, placeOf(name, time))]
  const isKept = expiry > 0 && isWorthKeeping
  for (const { kind, subject } of notes) {
    if (isKept) await item.set(kind, subject, await model.get(kind, subject))
    await model.set(kind, subject, null)
  }
  const entry = record ? c.encode(recordOf(place), record) : b4a.alloc(0)
  if (isKept) await item.set(kinds.deletion, '', c.encode(deletion, { name, time, expiry, entry }))
  if (!record) return
  for (const note of await formerNotes(place.view, name)) await place.view.setNote(note, null)
  if (await place.view.note(`moved/${name}`)) await place.view.setNote(`moved/${name}`, null)
}

/** @type {(view: Place['view'], name: string) => Promise<Uint8Array[]>} The notes of its former names. */
async function formerNotes (view, name) {
  const prefix = b4a.from('moved/')
  const notes = await view.notes(prefix)
  return notes.filter(({ value }) => b4a.equals(value, b4a.from(name))).map(({ rest }) => b4a.concat([prefix, rest]))
}

/** @type {Record<string, (request: any, seen: Seen, place: Place) => Promise<string | void>>} Within as-seen. */
const asSeen = {
  async 'delete-version' ({ name, id }, seen, place) {
    const taken = await removal(place.view, name, seen, id)
    const isBranch = (await new Model(place.view, name).refs()).some((ref) => !ref.tag && same(ref.id, id))
    return isBranch || taken.meetsLaterWork ? refusedAt(0) : carryOut(taken, seen, null, place)
  },

  async 'rename-model' (request, seen, place) {
    const { meetsLaterWork } = await removal(place.view, request.name, seen)
    const refusal = meetsLaterWork ? refusedAt(0) : await handlers['rename-model'](request, place)
    if (refusal) return refusal
    for (const note of [...await formerNotes(place.view, request.name), `moved/${request.name}`]) {
      await place.view.setNote(note, request.newName)
    }
  },

  async write (steps, seen, place) {
    const removals = []
    for (const step of steps.filter(deletesEntry)) {
      const taken = await removal(place.view, step.fields.name, seen)
      step.isVoid = taken.meetsLaterWork
      removals.push({ taken, record: step.isVoid ? null : await entry(place, 'get', step.fields) })
    }
    const refusal = await changes.apply(place.definition, steps, place.view)
    if (refusal) return refusal
    for (const { taken, record } of removals) await carryOut(taken, seen, record, place)
  }
}

/** @type {(step: Step) => boolean} */
const deletesEntry = ({ collection, isPut }) => collection.isEntry && !isPut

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

module.exports = { handlers, asSeen, deletesEntry, forget, read }
