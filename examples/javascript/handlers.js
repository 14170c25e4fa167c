'use strict'

const Definition = require('./database/definition')
const mendLookups = require('./database/lookup')
const apply = require('./database/rule')
const View = require('./database/view')
require('./database/links')

const registry = new Definition(JSON.stringify({
  format: 1,
  version: 0,
  name: 'registry',
  schema: require('./spec/hyperschema/schema.json'),
  database: require('./spec/hyperdb/db.json'),
  dispatch: require('./spec/hyperdispatch/dispatch.json'),
  programs: []
}))

/**
 * Gives a node of the workshop's solution the operations of the registry that it lacks. Call it in the service, after
 * its own two handlers are added: require('./handlers')(this.applyRouter)
 *
 * @param {any} router
 * @param {Record<string, import('./database/rule').Program>} [programs] by NAME@VERSION, for an extended registry
 */
module.exports = function addHandlers (router, programs) {
  // The router insists on a handler for each operation of dispatch.json, though these never reach it.
  for (const name of ['remove-writer', 'delete-entry', 'replace-indexers']) router.add('@registry/' + name, () => {})

  const dispatch = router.dispatch.bind(router)
  /** @type {WeakMap<object, View>} */
  const views = new WeakMap()
  /** A local batch can have the same buffer in several log entries. */
  const applied = new WeakSet()
  router.dispatch = async (/** @type {Uint8Array} */ message, /** @type {any} */ context) => {
    const { db } = context.view
    if (!views.has(db)) mendLookups(db)
    const view = views.get(db) ?? new View(db.core, registry)
    views.set(db, view)
    // The solution's put-entry keeps only the indexes that it was built with.
    if (message[0] === 0 || (message[0] === 1 && await view.definition() === registry)) {
      return dispatch(message, context)
    }
    // A refusal is noted under the name of its log entry, which the solution does not pass on.
    const { applyBatch } = context.base.state
    const node = applyBatch.find((/** @type {any} */ node) => node.value === message && !applied.has(node))
    applied.add(node)
    return apply(node, view, context.base, programs)
  }
}
