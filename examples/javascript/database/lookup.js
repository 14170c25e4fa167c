'use strict'

/**
 * `get` of Hyperbee 2.27 can find a key that was deleted: it takes the key of any block on its way down, and a delete
 * can put an old block on that way. A HyperDB would then skip the next insert of that record, or index it wrongly, and
 * its view would part from the others. A range of one key has no such shortcut.
 *
 * @param {any} db a HyperDB on a Hyperbee
 */
module.exports = function mendLookups (db) {
  mend(db.db)
  mend(db.engineSnapshot.snapshot)
}

/** @type {(bee: any) => any} Also its snapshots, from which HyperDB reads. */
function mend (bee) {
  const checkout = bee.checkout.bind(bee)
  bee.checkout = (/** @type {unknown[]} */ ...args) => mend(checkout(...args))
  bee.get = (/** @type {Uint8Array} */ key, /** @type {object} */ options) => bee.peek({ gte: key, lte: key }, options)
  return bee
}
