'use strict'

const Autobase = require('autobase')
const b4a = require('b4a')
const Definition = require('./definition')
const apply = require('./rule')
const View = require('./view')

/** A member of a database. It takes the definition from the log, so it follows every change of the schema. */
class Database {
  /**
   * @param {any} store a Corestore
   * @param {Uint8Array | string | null} key of the database; null founds one, or opens the one that the store has
   * @param {object} options any others go to Autobase
   * @param {Definition} options.definition for founding, and for the registry, whose log has none
   * @param {Record<string, import('./rule').Program>} [options.programs] by NAME@VERSION
   */
  constructor (store, key, { definition, programs, ...options }) {
    this.founding = definition
    this.base = new Autobase(store, key, {
      ackInterval: 1000,
      ...options,
      open: (/** @type {any} */ views) => new View(views.get('db-view'), definition.isRegistry ? definition : null),
      close: (/** @type {View} */ view) => view.close(),
      async apply (/** @type {any[]} */ nodes, /** @type {View} */ view, /** @type {any} */ host) {
        for (const node of nodes) await apply(node, view, host, programs)
      }
    })
  }

  /** @returns {View} */
  get view () { return this.base.view }

  async ready () {
    const { base, founding } = this
    await base.ready()
    // A member that signs must have all of the view, also after a jump to a signed state.
    this.view.core.download({ start: 0, end: -1 })
    if (base.local.length > 0 || !b4a.equals(base.local.key, base.key)) return
    const first = founding.encode('set-schema', { parent: b4a.alloc(32), text: founding.text })
    await base.append(founding.isRegistry ? null : first)
  }

  /**
   * Appends an operation, see `Definition.encode`. It uses the signed definition, since a newer one may not stay.
   *
   * @param {string} name
   * @param {any} [request]
   * @returns {Promise<import('./view').Ticket>} for `view.refusal`
   */
  async append (name, request) {
    const definition = await this.view.definition(this.view.core.signedLength)
    if (!definition) throw new Error('This node does not know the schema yet')
    return { length: await this.base.append(definition.encode(name, request)), writer: this.base.local.key }
  }

  close () { return this.base.close() }
}

module.exports = { Database, Definition, View, apply }
