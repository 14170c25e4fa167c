'use strict'

// Prints a signed record whenever it changes. New indexers give the view a new key, and the old core just stops
// growing. So this reader opens the database by its base key, as a node that nobody adds. If the peers have
// compacted past the reader's state and cannot bring it up to date, the reader starts afresh.
const b4a = require('b4a')
const Corestore = require('corestore')
const start = require('./member')

const usage = `Usage: node reader.js COLLECTION JSON-KEY --bootstrap KEY --peer KEY@HOST:PORT…
                      [--storage DIR] [--system KEY] [--programs FILE]`

/** @type {(name: string, value: any) => any} JSON has no big integers. */
const toJSON = (_, value) => typeof value === 'bigint' ? String(value) : value
/** @type {(name: string, value: any) => any} Takes bytes as they are printed. */
const fromJSON = (_, value) => value?.type === 'Buffer' && value.data ? b4a.from(value.data) : value

/** @type {(peer: string, local: string, server: string) => string} */
const advise = (peer, _, server) => `reader: warning: ${peer} does not admit this reader: its database is private
reader: hint: at a hypertools member, run \`registry-admin grant NAME --right read --key ${server}\``

/**
 * Prints a record, and again after each change, until the database is closed.
 *
 * @param {import('./database').Database} database
 * @param {string} collection
 * @param {object} key
 * @param {number} reached a signed length that this reader had before, so that earlier states are no news
 */
async function print ({ base, view }, collection, key, reached) {
  let last = ''
  while (!base.closing) {
    try {
      const checkout = view.core.signedLength
      const definition = checkout > 0 && checkout >= reached ? await view.definition(checkout) : null
      // A node that is catching up may not have reached the schema that adds the collection.
      const found = definition?.collections.find(({ name }) => name === collection)
      const line = found
        ? JSON.stringify(await (await view.records(checkout)).get(found.fullName, key, { checkout }), toJSON)
        : `reader: waiting for a signed state with the collection ${collection}`
      if (line !== last) console[found ? 'log' : 'error'](last = line)
    } catch (/** @type {any} */ error) {
      // A read fails if the view moves to its next key meanwhile.
      if (!['SESSION_MOVED', 'SNAPSHOT_NOT_AVAILABLE', 'REQUEST_CANCELLED'].includes(error.code)) throw error
    }
    await new Promise((resolve) => setTimeout(resolve, 500))
  }
}

/**
 * Deletes the logs of a Corestore, which its peers can send again. The folder may hold other files, so none is removed.
 *
 * @param {string} folder
 * @throws if a log was written here, since this storage may have the only copy of its entries
 */
async function empty (folder) {
  const store = new Corestore(folder)
  await store.ready()
  for await (const discoveryKey of store.list()) {
    const { auth, head } = await store.storage.getInfo(discoveryKey)
    if (!auth.keyPair?.secretKey || !head?.length) continue
    throw new Error(`${folder} is kept, since entries were written there; give the reader another --storage`)
  }
  await store.storage.clear()
  await store.close()
  // The node's keys come from the primary key, and must stay: a private database has granted its rights to them.
  const emptied = new Corestore(folder, { primaryKey: store.primaryKey, unsafe: true })
  await emptied.ready()
  await emptied.close()
}

/** @param {string[]} args */
async function follow ([collection, keyText, ...options]) {
  // Without a base key, the node would found a database of its own.
  if (!options.some((option) => /^--bootstrap(=|$)/.test(option))) throw new Error(usage)
  const key = JSON.parse(keyText, fromJSON)
  if (!key || typeof key !== 'object') throw new Error('JSON-KEY must be an object with the fields of the key')

  let reached = -1
  for (;;) {
    /** @type {import('./database').Database} */
    const database = await new Promise((onCutOff, reject) => {
      start(['--storage', 'reader-corestore', ...options], console.error, onCutOff, advise)
        .then((started) => print(started, collection, key, reached)).catch(reject)
    })
    console.error('reader: this reader cannot catch up: its peers lack the hashes from before their compaction')
    const [folder, signed] = [database.base.store.storage.path, database.view.core.signedLength]
    // An outdated peer can lead an empty storage to the same old state each time.
    if (signed <= reached) throw new Error('empty storage did not help; leave out any --peer that is far behind')
    reached = signed
    await database.close()
    await empty(folder)
    console.error(`reader: emptied ${folder}, and starting afresh`)
  }
}

follow(process.argv.slice(2)).catch((error) => {
  console.error(`reader: error: ${error.message}`)
  process.exit(1)
})
