'use strict'

// The rule that turns ordered operations into the view. Every member must compute the same bytes, so what this node
// cannot apply stops it: to skip that would part the views.
const b4a = require('b4a')
const c = require('compact-encoding')
const crypto = require('hypercore-crypto')
const changes = require('./changes')
const Definition = require('./definition')
const models = require('./models')
const { common, conditions, ofRegistry, settingActions, split } = require('./operations')
const { Seen, noteReply } = require('./seen')
const View = require('./view')

/**
 * @typedef {import('./definition').Fields} Fields
 *
 * @callback Program Answers the operations that a description gives to it. Its answer must depend only on its
 * arguments, and be the same as that of the program of this name and version at every other member.
 * @param {string} operation
 * @param {any} request
 * @param {(collection: string, key: Fields) => Promise<Fields | null>} get
 * @returns {Answer | Promise<Answer>}
 *
 * @typedef {{ changes?: import('./definition').Wish[], reply?: unknown, refuse?: string }} Answer
 *
 * @typedef {object} Place Where an operation is applied.
 * @property {{ value: Uint8Array, from: { key: Uint8Array }, length: number }} node the log entry, as Autobase gives it
 * @property {View} view
 * @property {any} host
 * @property {Record<string, Program>} programs by NAME@VERSION
 * @property {Definition} definition
 * @property {Uint8Array} [reply] the last one that was noted here
 */

/** How many records one `reindex` writes again, or how many entries of a dropped index or collection it deletes. */
const reindexStep = 500
/** How many records a program may ask for in one operation. */
const maximumQuestions = 10000
const badQuestion = new Error('The question does not fit the schema')

/**
 * @param {Place['node']} node
 * @param {View} view
 * @param {any} host
 * @param {Place['programs']} [programs]
 */
module.exports = async function apply (node, view, host, programs = {}) {
  const { id, bytes } = attempt(() => split(node.value)) ?? {}
  const definition = await view.definition()
  if (id === common['set-schema'].id && node.length === 1 && b4a.equals(node.from.key, host.key)) {
    const request = attempt(() => c.decode(common['set-schema'].request, bytes))
    if (request && b4a.equals(request.parent, b4a.alloc(32))) return adopt(request.text, null, view, host)
  }
  if (!definition) return host.interrupt('This is a registry, and this node was made for another database')
  if (id === undefined || !bytes) return

  const place = { node, view, host, programs, definition }
  await noteRefusal(await carryOut(node.value, id, bytes, place), place)
}

/**
 * @param {Uint8Array | string | null | void} refusal
 * @param {Place} place
 */
async function noteRefusal (refusal, { node, view }) {
  if (refusal) await view.setNote(View.refusalName({ writer: node.from.key, length: node.length }), refusal)
}

/**
 * @param {Uint8Array | null | undefined} reply
 * @param {Place} place
 */
async function keepReply (reply, place) {
  if (!reply) return
  await noteReply(place.view, { writer: place.node.from.key, length: place.node.length }, reply)
  place.reply = reply
}

/**
 * @param {Uint8Array} message
 * @param {number} id
 * @param {Uint8Array} bytes
 * @param {Place} place
 * @returns {Promise<string | null | void>} the refusal
 */
async function carryOut (message, id, bytes, place) {
  const { builtIn } = place.definition
  const name = Object.keys(builtIn).find((name) => builtIn[name].id === id)
  if (name) {
    const decoded = attempt(() => ({ request: c.decode(builtIn[name].request, bytes) }))
    return decoded && handlers[name](decoded.request, place)
  }
  const operation = place.definition.operations.get(id)
  if (operation?.program) return runProgram(operation, operation.program, bytes, place)
  return handlers.write([{ message, condition: conditions.none }], place)
}

/** @type {(id: number) => boolean} */
const changesOnlyRecords = (id) => ['write', 'edit', 'merge-edit', 'resolve'].some((name) => common[name].id === id) ||
  [...Object.values(common), ofRegistry.extend].every((other) => other.id !== id)

/**
 * @param {import('./changes').Step[]} steps
 * @param {Place} place
 * @param {boolean} [isEdit]
 * @returns {Promise<string | void>} the refusal
 */
async function write (steps, { definition, view }, isEdit = false) {
  const refusal = await changes.apply(definition, steps, view, isEdit)
  if (refusal) return refusal
  for (const { fields } of steps.filter(models.deletesEntry)) await models.forget(view, fields.name)
}

/** @type {(isEdit: boolean) => (list: any, place: Place) => Promise<string | null | void>} */
const writing = (isEdit) => async (list, place) => {
  const steps = attempt(() => changes.decode(place.definition, list))
  return steps && write(steps, place, isEdit)
}

/** @type {Record<string, (request: any, place: Place) => Promise<string | null | void>>} */
const handlers = {
  ...models.handlers,

  async 'add-writer' (key, { host }) {
    if (key.byteLength === 32) await host.addWriter(key, { indexer: true })
  },

  async 'add-plain-writer' (key, { host }) {
    if (key.byteLength === 32 && host.removeable(key)) await host.addWriter(key, { indexer: false })
  },

  async 'remove-writer' (key, { host }) {
    if (key.byteLength === 32 && host.removeable(key)) await host.removeWriter(key)
  },

  async 'replace-indexers' ({ indexers, key, length }, { host }) {
    if (indexers.length === 0 || !await host.fork(indexers, { key, length })) return
    // A fork rewrites the last final blocks in a draft of the system core. If nothing has become final since the
    // indexers changed, these are in its prologue, which Hypercore would guard even in the draft: "Fork failed".
    host.system.core.state.prologue = null
  },

  write: writing(false),
  edit: writing(true),

  async 'merge-edit' ({ changes: list, replies }, place) {
    const steps = attempt(() => changes.decode(place.definition, list, true))
    if (!steps) return
    return await write(steps, place, true) ?? keepReply(replies ? place.definition.encodeRecords(steps) : null, place)
  },

  async 'as-seen' ({ message, ...seen }, place) {
    const { definition } = place
    const { id, bytes } = attempt(() => split(message)) ?? {}
    const name = Object.keys(models.asSeen).find((name) => definition.builtIn[name].id === id)
    const request = name
      ? attempt(() => c.decode(definition.builtIn[name].request, bytes))
      : id === definition.operation('delete-entry').id && [{ message, condition: conditions.none }]
    if (name && name !== 'write') return request && models.asSeen[name](request, seen, place)
    const steps = request && attempt(() => changes.decode(definition, request))
    return steps ? models.asSeen.write(steps, seen, place) : null
  },

  async once ({ series, writes }, place) {
    const seen = new Seen(place.view, series)
    for (const { number, messages } of writes) {
      const first = await seen.outcome(number)
      if (first) {
        await noteRefusal(first.refusal, place)
        await keepReply(first.reply, place)
        continue
      }
      const own = { ...place, reply: undefined }
      let refusal
      for (const message of messages) {
        const { id, bytes } = attempt(() => split(message)) ?? {}
        if (refusal || id === undefined || !bytes || !changesOnlyRecords(id)) continue
        refusal = await carryOut(message, id, bytes, own)
      }
      await noteRefusal(refusal, place)
      await seen.add(number, refusal, own.reply)
    }
    await seen.store()
  },

  async resolve ({ conflict, message }, place) {
    const { view } = place
    const noteName = `resolved/${b4a.toString(conflict, 'hex')}`
    if (await view.note(noteName)) return 'CONDITION_FAILED resolved'
    const part = attempt(() => split(message))
    if (part && part.id !== common.resolve.id && changesOnlyRecords(part.id)) {
      // A refused repair leaves the conflict open for another attempt.
      const refusal = await carryOut(message, part.id, part.bytes, place)
      if (refusal) return refusal
    }
    await view.setNote(noteName, message.byteLength > 0 ? 'repaired' : 'dismissed')
    await view.setNote('resolved', conflict)
  },

  async 'set-schema' ({ parent, text }, { definition, view, host }) {
    if (definition.isRegistry) return
    return b4a.equals(parent, definition.hash) ? adopt(text, definition, view, host) : 'STALE_SCHEMA'
  },

  async extend ({ parent, text }, { definition, view, host }) {
    return b4a.equals(parent, definition.hash) ? adopt(text, definition, view, host) : 'STALE_SCHEMA'
  },

  async drop ({ parent, text, records }, { definition, view, host }) {
    if (!b4a.equals(parent, definition.hash)) return 'STALE_SCHEMA'
    const next = load(text, host)
    const dropped = next.droppedCollections.find(({ id }) => definition.collections.some((old) => old.id === id))
    if (!dropped || next.isRegistry !== definition.isRegistry) return
    if (records.byteLength > 0 && !b4a.equals(records, await view.hashOf(dropped.id))) return 'CONDITION_FAILED 0'
    await view.setNote(`dropped/${dropped.id}`, `${view.core.length}`)
    await view.setNote('definition', text)
    for (const id of dropped.ids) await view.setNote(`reindex/${id}`, '')
  },

  async rewrite (keys, { view }) {
    for (const key of keys) await view.rewrite(key)
    await view.setNote('rewritten', '')
  },

  async 'erase-replies' (keys, { view }) {
    for (const key of keys) {
      const name = key.subarray(1)
      if (key[0] === 0xfb && /^(once\/.*\/)?reply\//.test(b4a.toString(name))) await view.setNote(name, null)
    }
  },

  async 'forget-refusals' (keys, { view }) {
    /** @type {Map<string, number>} */
    const lasts = new Map()
    for (const key of keys) {
      const [name, log, length] = /^(refused\/[0-9a-f]{64})\/(\d+)$/.exec(b4a.toString(key.subarray(1))) ?? []
      if (key[0] !== 0xfb || !name || !await view.note(name)) continue
      await view.setNote(name, null)
      lasts.set(log, Math.max(Number(length), lasts.get(log) ?? 0))
    }
    for (const [log, length] of [...lasts].sort(([a], [b]) => a < b ? -1 : 1)) {
      const old = await view.note(log)
      if (length > Number(old ? b4a.toString(old) : 0)) await view.setNote(log, `${length}`)
    }
  },

  async configure ({ action, name, parent, value }, place) {
    const { definition, view } = place
    const noteName = b4a.concat([b4a.from('setting/'), name])
    const old = await view.note(noteName) ?? b4a.alloc(1)
    const isRemoval = action === settingActions.remove
    if (!isRemoval && !b4a.equals(parent, crypto.hash(old))) return 'CONDITION_FAILED 0'
    if (action === settingActions.enforce) {
      const inner = attempt(() => split(value))
      // In another database, the number of `as-seen` can be that of a put.
      if (!definition.isRegistry || inner?.id !== ofRegistry['as-seen'].id) return
      return carryOut(value, inner.id, inner.bytes, place)
    }
    const removals = c.decode(c.uint, old) + (isRemoval ? 1 : 0)
    const note = b4a.concat([c.encode(c.uint, removals), value])
    const stamp = await view.note('settings') ?? b4a.alloc(32)
    await view.setNote(noteName, note)
    await view.setNote('settings', crypto.hash([stamp, crypto.hash(name), note]))
  },

  async reindex (_, { definition, view }) {
    for (const { id, name, fullName, isEntry } of definition.collections) {
      const after = await view.note(`reindex/${id}`)
      if (!after) continue
      const keyType = definition.code.encoding(definition.operation('delete-' + name).type)
      const records = await changes.inTransaction(definition, view, async (transaction) => {
        const range = { gt: after.byteLength > 0 ? c.decode(keyType, after) : undefined, limit: reindexStep }
        const records = await transaction.find(fullName, range).toArray()
        for (const record of isEntry ? [] : records) await transaction.insert(fullName, record)
        return records
      })
      // Entries have no version that would tell which indexes they lack, so to insert them again does nothing.
      for (const record of isEntry ? records : []) {
        for (const index of definition.code.database.resolveCollection(fullName).indexes) {
          await view.putIfMissing(index.encodeIndexKeys(record)[0], index.encodeValue(record))
        }
      }
      return view.setNote(`reindex/${id}`, records.length < reindexStep ? null : c.encode(keyType, records.pop()))
    }
    for (const { id } of [...definition.indexes, ...definition.droppedCollections].sort((a, b) => a.id - b.id)) {
      if (!await view.note(`reindex/${id}`)) continue
      return view.setNote(`reindex/${id}`, await view.deleteEntries(id, reindexStep) < reindexStep ? null : '')
    }
  }
}

/** @type {(text: Uint8Array, host: any) => Definition} Stops the node if it cannot use the definition. */
function load (text, host) {
  try {
    return new Definition(text)
  } catch (error) {
    return host.interrupt(`This node cannot use the new schema: ${/** @type {Error} */ (error).message}`)
  }
}

/**
 * @param {Uint8Array} text
 * @param {Definition | null} previous
 * @param {View} view
 * @param {any} host
 * @returns {Promise<void>}
 */
async function adopt (text, previous, view, host) {
  const next = load(text, host)
  if (previous?.isRegistry && !next.isRegistry) return
  await view.setNote('definition', text)
  for (const { id, fullName, indexes } of next.collections) {
    const old = previous?.collections.find((collection) => collection.id === id)
    if (!old || indexes.length === old.indexes.length) continue
    const record = await changes.inTransaction(next, view, (transaction) => transaction.findOne(fullName, {}))
    if (record) await view.setNote(`reindex/${id}`, '')
  }
  for (const { id, isDropped } of next.indexes) {
    const wasKept = previous?.indexes.some((index) => index.id === id && !index.isDropped)
    if (isDropped && wasKept) await view.setNote(`reindex/${id}`, '')
  }
}

/**
 * @param {import('./definition').Operation} operation
 * @param {string} needed
 * @param {Uint8Array} bytes
 * @param {Place} place
 * @returns {Promise<string | null | void>} the refusal
 */
async function runProgram (operation, needed, bytes, place) {
  const { definition, view, host, programs } = place
  const decoded = attempt(() => ({ request: c.decode(definition.code.encoding(operation.type), bytes) }))
  if (!decoded) return
  const program = programs[needed]
  if (!program) return host.interrupt(`The operation ${operation.name} needs the program ${needed}`)
  let questions = 0
  let isBad = false
  /** @type {unknown} A failure of the storage is not the program's. */
  let unreadable
  /** @type {Parameters<Program>[2]} */
  const get = async (collection, key) => {
    isBad = isBad || ++questions > maximumQuestions || !attempt(() => definition.change({ delete: collection, key }))
    if (isBad) throw badQuestion
    return view.get(collection, key).catch((error) => {
      unreadable = error
      throw error
    })
  }
  let answer
  try {
    answer = await program(operation.name, decoded.request, get)
  } catch (error) {
    if (error !== badQuestion && !unreadable) console.error(`The program ${needed} fails: ${error}`)
    answer = { refuse: 'it fails on this request' }
  }
  if (unreadable) throw unreadable
  const { refuse, changes: wishes, reply } = (!isBad && answer) || {}
  if (refuse && b4a.byteLength(refuse) <= 1024) return `REFUSED ${refuse}`
  const steps = wishes && attempt(() => changes.decode(definition, wishes.map((wish) => definition.change(wish))))
  const hasReply = reply !== undefined && (reply !== null || !operation.replyType)
  const note = hasReply ? attempt(() => definition.encodeReply(operation, reply)) : undefined
  if (!steps || note === null) return 'BAD_ANSWER'
  return await write(steps, place) ?? keepReply(note, place)
}

/**
 * Only for decoding, which gives the same result everywhere. A failure of the storage must never pass for bad bytes.
 *
 * @template T
 * @param {() => T} decode
 * @returns {T | null}
 */
function attempt (decode) {
  try {
    return decode()
  } catch (error) {
    return null
  }
}
