'use strict'

// The ids of the writes that a view has applied, and the replies of programs. They are noted under a generation of its
// length, and those of the last two count.
const b4a = require('b4a')

/** So many writes of a series share a note. */
const pageSize = 1024
/** How many forgotten notes of its kind an operation deletes. */
const sweepCounts = { once: 4, reply: 2 }

/** In blocks of the view. All members must have the same; only tests change it. */
const settings = { generationLength: 2 ** 20 }

/**
 * @typedef {import('./view')} View
 * @typedef {import('./view').Ticket} Ticket
 * @typedef {keyof typeof sweepCounts} Kind
 */

/** @type {(view: View) => number} */
const generationOf = (view) => Math.floor(Math.max(1, view.core.length) / settings.generationLength)

/** @type {(kind: Kind, generation: number) => string} */
const prefix = (kind, generation) => `${kind}/${generation.toString(16).padStart(8, '0')}`

/** @type {(view: View, kind: Kind, generation: number) => Promise<void>} */
async function sweep (view, kind, generation) {
  if (generation < 2) return
  for (const { rest } of await view.notes(b4a.from(`${kind}/`), sweepCounts[kind])) {
    const name = `${kind}/${b4a.toString(rest)}`
    if (name < prefix(kind, generation - 1)) await view.setNote(name, null)
  }
}

/** @type {(generation: number, ticket: Ticket) => string} */
const replyName = (generation, { writer, length }) =>
  `${prefix('reply', generation)}/${b4a.toString(writer, 'hex')}/${length}`

/** @type {(view: View, ticket: Ticket, reply: Uint8Array) => Promise<void>} */
async function noteReply (view, ticket, reply) {
  const generation = generationOf(view)
  await view.setNote(replyName(generation, ticket), reply)
  await sweep(view, 'reply', generation)
}

/** @type {(view: View, ticket: Ticket) => Promise<Uint8Array | null>} */
async function findReply (view, ticket) {
  const generation = generationOf(view)
  return await view.note(replyName(generation, ticket)) ?? view.note(replyName(generation - 1, ticket))
}

/** The ids of one series, for one operation. */
class Seen {
  /**
   * @param {View} view
   * @param {Uint8Array} series
   */
  constructor (view, series) {
    this.view = view
    this.series = b4a.toString(series, 'hex')
    this.generation = generationOf(view)
    /** @type {Map<string, number[]>} the pages that have changed, in the order of their first change */
    this.changed = new Map()
  }

  /**
   * @param {number} number
   * @returns {Promise<Record<'refusal' | 'reply', Uint8Array | null> | null>} null for an id that is new, or forgotten
   */
  async outcome (number) {
    for (let generation = Math.max(this.generation - 1, 0); generation <= this.generation; generation++) {
      const { bits, byte, mask } = await this.place(number, generation)
      const note = (/** @type {string} */ kind) => this.view.note(this.name(generation, `${kind}/${number}`))
      if (bits[byte] & mask) return { refusal: await note('refused'), reply: await note('reply') }
    }
    return null
  }

  /**
   * @param {number} number
   * @param {string | null | void} refusal
   * @param {Uint8Array} [reply]
   */
  async add (number, refusal, reply) {
    if (refusal) await this.view.setNote(this.name(this.generation, `refused/${number}`), refusal)
    else if (reply) await this.view.setNote(this.name(this.generation, `reply/${number}`), reply)
    const { name, bits, byte, mask } = await this.place(number, this.generation)
    while (bits.length <= byte) bits.push(0)
    bits[byte] |= mask
    this.changed.set(name, bits)
  }

  /** Ends the operation. */
  async store () {
    for (const [name, bits] of this.changed) await this.view.setNote(name, Uint8Array.from(bits))
    await sweep(this.view, 'once', this.generation)
  }

  /** @type {(generation: number, end: number | string) => string} */
  name (generation, end) { return `${prefix('once', generation)}/${this.series}/${end}` }

  /**
   * @param {number} number
   * @param {number} generation
   */
  async place (number, generation) {
    const name = this.name(generation, Math.floor(number / pageSize))
    const bits = this.changed.get(name) ?? [...await this.view.note(name) ?? []]
    return { name, bits, byte: Math.floor(number % pageSize / 8), mask: 1 << number % 8 }
  }
}

module.exports = { Seen, findReply, noteReply, settings }
