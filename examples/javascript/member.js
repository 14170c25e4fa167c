'use strict'

// A node of the database that these files were exported from. It connects over TCP, votes and signs.
const fs = require('fs')
const net = require('net')
const path = require('path')
const { parseArgs } = require('util')
const SecretStream = require('@hyperswarm/secret-stream')
const Corestore = require('corestore')
const keys = require('hypercore-id-encoding')
const { Database, Definition } = require('./database')

const usage = `Usage: node member.js [--storage DIR] [--bootstrap KEY] [--listen HOST:PORT] [--peer KEY@HOST:PORT]…
                      [--add-writer KEY]… [--programs FILE] [--system KEY]`

/** @param {string} text */
function address (text) {
  const match = /^(?:(\w+)@)?\[?(.+?)\]?:(\d+)$/.exec(text)
  if (!match) throw new Error(`${text} is not an address\n${usage}`)
  return { key: match[1] && keys.decode(match[1]), host: match[2], port: Number(match[3]) }
}

/** @param {unknown} reason */
function fail (reason) {
  console.error(`member: error: ${reason instanceof Error ? reason.message : reason}`)
  process.exit(1)
}

/**
 * Autobase skips a short jump, and gives up on any after five seconds. Both would leave the node behind without a word.
 *
 * @param {any} jump the fast-forward to the key of --system
 */
async function insistOn (jump) {
  Object.assign(jump, { minimum: 1, timeout: 30000 })
  await jump.upgrade()
  if (jump.failed || jump.length === 0) fail('no peer sent the state of --system; see `registry-admin key system`')
}

/**
 * Starts a node by the options of a command line, and prints its keys and the signed state.
 *
 * @param {string[]} args
 * @param {(line: string) => void} [say]
 * @returns {Promise<Database>}
 */
async function start (args, say = console.log) {
  const [one, many] = [{ type: 'string' }, { type: 'string', multiple: true }]
  const options = { storage: one, bootstrap: one, listen: one, programs: one, system: one, peer: many }
  const { values } = parseArgs({ args, options: { ...options, 'add-writer': many, help: { type: 'boolean' } } })
  if (values.help) {
    console.log(usage)
    process.exit(0)
  }
  const peers = (values.peer ?? []).map(address)
  const storage = values.storage ?? 'corestore'
  // Corestore takes the files of any folder for an old format of its own, and moves them.
  if (fs.existsSync(path.join(storage, 'store.db'))) throw new Error(`${storage} is a store of the tools`)
  const store = new Corestore(storage)
  const database = new Database(store, values.bootstrap ?? null, {
    definition: new Definition(fs.readFileSync(path.join(__dirname, 'definition.json'))),
    programs: values.programs && require(path.resolve(values.programs)),
    fastForward: values.system ? { key: keys.decode(values.system) } : true
  })
  const { base } = database
  base.on('interrupt', fail)
  base.on('error', fail)
  if (values.system) insistOn(base.fastForwarding).catch(fail)
  await database.ready()
  const keyPair = await store.createKeyPair('member')
  say(`database ${keys.encode(base.key)}\nlocal ${keys.encode(base.local.key)}`)
  say(`server ${keys.encode(keyPair.publicKey)}`)

  /** @type {(isInitiator: boolean, socket: any, key?: Uint8Array) => void} */
  const replicate = (isInitiator, socket, key) => {
    const connection = new SecretStream(isInitiator, socket.setNoDelay(), { keyPair })
    connection.on('error', (/** @type {Error} */ error) => console.error(`member: ${error.message}`))
    connection.on('connect', () => {
      if (key && !connection.remotePublicKey.equals(key)) return connection.destroy(new Error('Wrong peer key'))
      connection.setKeepAlive(5000)
      base.replicate(connection)
    })
  }
  /** @param {ReturnType<typeof address>} peer */
  const connect = (peer) => {
    const socket = net.connect(peer.port, peer.host)
    socket.on('close', () => setTimeout(connect, 1000, peer))
    replicate(true, socket, peer.key)
  }
  peers.forEach(connect)
  if (values.listen) {
    const { host, port } = address(values.listen)
    const server = net.createServer((/** @type {any} */ socket) => replicate(false, socket)).on('error', fail)
    server.listen(port, host, () => {
      say(`listening ${keys.encode(keyPair.publicKey)}@${values.listen.replace(/\d+$/, server.address().port)}`)
    })
  }

  let last = ''
  // No event tells of a signature that arrives later than its state.
  setInterval(() => {
    const { key, signedLength } = database.view.core
    const line = `signed ${keys.encode(key)} ${signedLength}`
    if (line !== last) say(last = line)
  }, 500)
  for (const key of values['add-writer'] ?? []) await database.append('add-writer', keys.decode(key))
  return database
}

module.exports = start
if (require.main === module) start(process.argv.slice(2)).catch(fail)
