'use strict'

// The ids of the writes that a view has applied. They are noted under a generation of its length, and those of the last
// two count.
const b4a = require('b4a')

/** So many writes of a series share a note. */
const pageSize = 1024
/** How many forgotten notes an operation deletes. */
const sweepCount = 4

/** In blocks of the view. All members must have the same; only tests change it. */
const settings = { generationLength: 2 ** 20 }

/** @type {(generation: number) => string} */
const prefix = (generation) => 'once/' + generation.toString(16).padStart(8, '0')

/** The ids of one series, for one operation. */
class Seen {
  /**
   * @param {import('./view')} view
   * @param {Uint8Array} series
   */
  constructor (view, series) {
    this.view = view
    this.series = b4a.toString(series, 'hex')
    this.generation = Math.floor(Math.max(1, view.core.length) / settings.generationLength)
    /** @type {Map<string, number[]>} the pages that have changed, in the order of their first change */
    this.changed = new Map()
  }

  /**
   * @param {number} number
   * @returns {Promise<{ refusal: Uint8Array | null } | null>} null for an id that is new, or forgotten
   */
  async outcome (number) {
    for (let generation = Math.max(this.generation - 1, 0); generation <= this.generation; generation++) {
      const { bits, byte, mask } = await this.place(number, generation)
      if (bits[byte] & mask) return { refusal: await this.view.note(this.name(generation, `refused/${number}`)) }
    }
    return null
  }

  /**
   * @param {number} number
   * @param {string | null | void} refusal
   */
  async add (number, refusal) {
    if (refusal) await this.view.setNote(this.name(this.generation, `refused/${number}`), refusal)
    const { name, bits, byte, mask } = await this.place(number, this.generation)
    while (bits.length <= byte) bits.push(0)
    bits[byte] |= mask
    this.changed.set(name, bits)
  }

  /** Ends the operation. */
  async store () {
    for (const [name, bits] of this.changed) await this.view.setNote(name, Uint8Array.from(bits))
    if (this.generation < 2) return
    for (const { rest } of await this.view.notes(b4a.from('once/'), sweepCount)) {
      const name = 'once/' + b4a.toString(rest)
      if (name < prefix(this.generation - 1)) await this.view.setNote(name, null)
    }
  }

  /** @type {(generation: number, end: number | string) => string} */
  name (generation, end) { return `${prefix(generation)}/${this.series}/${end}` }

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

module.exports = { Seen, settings }
