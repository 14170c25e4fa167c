'use strict'

const Autobase = require('autobase')
const b4a = require('b4a')
const Definition = require('./definition')
const patches = require('./patches')
const apply = require('./rule')
const View = require('./view')
require('./links')

/** A member of a database. It takes the definition from the log, so it follows every change of the schema. */
class Database {
  /**
   * @param {any} store a Corestore
   * @param {Uint8Array | string | null} key of the database; null founds one, or opens the one that the store has
   * @param {object} options any others go to Autobase
   * @param {Definition} options.definition for founding, and for a registry that is not extended
   * @param {Record<string, import('./rule').Program>} [options.programs] by NAME@VERSION
   * @param {boolean | { key: Uint8Array }} [options.fastForward] with the system key, after a restore
   */
  constructor (store, key, { definition, programs, ...options }) {
    this.founding = definition
    /** The length of the system core when an operation was last applied. */
    this.lastOperationAt = -1
    this.base = new Autobase(store, key, {
      ackInterval: 1000,
      ...options,
      open: (/** @type {any} */ views) => new View(views.get('db-view'), definition.isRegistry ? definition : null),
      close: (/** @type {View} */ view) => view.close(),
      apply: async (/** @type {any[]} */ nodes, /** @type {View} */ view, /** @type {any} */ host) => {
        this.lastOperationAt = host.system.core.length
        for (const node of nodes) await apply(node, view, host, programs)
      }
    })
  }

  /** @returns {View} */
  get view () { return this.base.view }

  async ready () {
    const { base, founding } = this
    await base.ready()
    clearInterval(this.timer)
    this.timer = this.breakSilences()
    // A member needs all of the view, also after a jump to a signed state. New indexers end the download.
    const download = () => this.view.core.download({ start: 0, end: -1 })
    this.view.core.on('migrate', download)
    download()
    if (base.local.length > 0 || !b4a.equals(base.local.key, base.key)) return
    const first = founding.encode('set-schema', { parent: b4a.alloc(32), text: founding.text })
    await base.append(founding.isRegistry ? null : first)
  }

  /**
   * Appends an operation, see `Definition.encode`, or `patch-C`. It uses the signed definition, since a newer one may
   * not stay.
   *
   * @param {string} name
   * @param {any} [request]
   * @returns {Promise<import('./view').Ticket>} for `view.refusal` and `view.reply`
   */
  async append (name, request) {
    const definition = await this.view.definition(this.view.core.signedLength)
    if (!definition) throw new Error('This node does not know the schema yet')
    const patched = definition.collections.find((collection) => name === 'patch-' + collection.name)
    if (patched) {
      const stored = await this.view.get(patched.name, request)
      if (!stored) throw new Error(`There is no such ${patched.name}`)
      const { change, isOfEdit } = patches.encode(definition, patched, stored, request)
      return isOfEdit ? this.append('edit', [change]) : this.append('merge-edit', { changes: [change], replies: false })
    }
    return { length: await this.base.append(definition.encode(name, request)), writer: this.base.local.key }
  }

  /**
   * After concurrent writes, the rules of Autobase can leave all indexers silent while operations are not final. Then
   * this node votes anyway, as the others do, and ever more rarely while that does not help.
   *
   * @private
   */
  breakSilences () {
    const { base } = this
    let [indexed, checks, patience] = [-1, 0, 3]
    return setInterval(() => {
      const isOpen = base.indexedLength <= this.lastOperationAt || this.view.core.signedLength < this.view.core.length
      if (!isOpen || indexed !== base.indexedLength) [indexed, checks, patience] = [base.indexedLength, 0, 3]
      const hasNews = base.heads().some((/** @type {any} */ head) => !b4a.equals(head.key, base.local.key))
      if (!base.isIndexer || !hasNews || ++checks < patience) return
      checks = 0
      patience *= 2
      // The base reports its failures itself.
      base.append(null).catch(() => {})
    }, 1000).unref()
  }

  close () {
    clearInterval(this.timer)
    return this.base.close()
  }
}

module.exports = { Database, Definition, View, apply }
