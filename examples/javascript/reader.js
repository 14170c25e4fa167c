'use strict'

// Prints a signed record whenever it changes. New indexers give the view a new key, and the old core just stops
// growing. So this reader opens the database by its base key, as a node that nobody adds.
const b4a = require('b4a')
const start = require('./member')

const usage = `Usage: node reader.js COLLECTION JSON-KEY --bootstrap KEY --peer KEY@HOST:PORT…
                      [--storage DIR] [--system KEY] [--programs FILE]`

/** @type {(name: string, value: any) => any} JSON has no big integers. */
const toJSON = (_, value) => typeof value === 'bigint' ? String(value) : value
/** @type {(name: string, value: any) => any} Takes bytes as they are printed. */
const fromJSON = (_, value) => value?.type === 'Buffer' && value.data ? b4a.from(value.data) : value

/** @param {string[]} args */
async function follow ([collection, keyText, ...options]) {
  // Without a base key, the node would found a database of its own.
  if (!options.some((option) => /^--bootstrap(=|$)/.test(option))) throw new Error(usage)
  const key = JSON.parse(keyText, fromJSON)
  if (!key || typeof key !== 'object') throw new Error('JSON-KEY must be an object with the fields of the key')
  const { view } = await start(['--storage', 'reader-corestore', ...options], console.error)

  let last = ''
  for (;;) {
    try {
      const checkout = view.core.signedLength
      const definition = checkout > 0 ? await view.definition(checkout) : null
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

follow(process.argv.slice(2)).catch((error) => {
  console.error(`reader: error: ${error.message}`)
  process.exit(1)
})
