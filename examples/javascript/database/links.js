'use strict'

// After `recover-quorum` or `restore --new-cluster`, the system core's manifest links the encryption core. When the
// indexers change again, Autobase 7.28.1 links the old one, where 7.18.1 and hypertools link its successor. It would
// derive another system key, and then neither give nor accept a signature. This mends every base of the process.
const { prototype } = require('autobase')

const migrate = prototype._migrateView
const [nameAt, linkedAt] = [2, 6]

prototype._migrateView = function (/** @type {any[]} */ ...args) {
  const successor = args[nameAt] === '_system' && this._viewStore.getViewByName('_encryption').getNextKey?.()
  if (successor) args[linkedAt] = [successor]
  return migrate.apply(this, args)
}
