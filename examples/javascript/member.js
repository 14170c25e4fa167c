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
  if (jump.base.closing) return
  if (jump.failed || jump.length === 0) fail('no peer sent the state of --system; see `registry-admin key system`')
}

/**
 * A log grows only by a proof from its present length, and a compaction can delete the hashes for that proof. Each
 * peer says whether it has them, for the length that the peer has heard of last. Hypercore then just waits.
 *
 * @param {any} session of a log
 * @returns {boolean} whether some peers have more of the log, and each of those peers has said that it lacks the proof
 */
function isCutOff ({ core, peers }) {
  // The length of a view's session includes blocks that are not signed yet.
  const length = core?.state?.length ?? 0
  /** @type {any[]} */
  const ahead = peers.filter((/** @type {any} */ peer) => !peer.remoteSynced || peer.remoteLength > length)
  return length > 0 && ahead.length > 0 && ahead.every((peer) => peer.lengthAcked === length && !peer.remoteCanUpgrade)
}

/**
 * If the indexers have changed, Autobase may first jump to the end of a former system core. That fails if a compaction
 * has deleted its blocks. Autobase then refuses all jumps for five minutes, and never repeats the jump to the new core.
 *
 * @param {any} base
 */
function retryJump (base) {
  const key = base._applyState?.systemUpgrade
  if (!key || !base.fastForwardFailedAt || base.isFastForwarding()) return
  base.fastForwardFailedAt = 0
  base._queueStaticFastForward(key)
}

/**
 * A peer with the hashes may connect a little later than the others. So a node counts as cut off only after 15 seconds
 * in which a log that the node needs was cut off, and the signed state stood still.
 *
 * @param {Database} database
 * @param {(database: Database) => void} onCutOff called once each time that this happens
 */
function watch (database, onCutOff) {
  const { base } = database
  let [signed, stillChecks, cutChecks] = [-1, 0, 0]
  const timer = setInterval(() => {
    if (base.closing) return clearInterval(timer)
    const view = database.view.core
    const logs = [base.core, view, ...[...base.activeWriters].map((writer) => writer.core)]
    if (signed !== view.signedLength) [signed, stillChecks, cutChecks] = [view.signedLength, 0, 0]
    // A node does not vote while it jumps, so the tries are five seconds apart.
    if (++stillChecks % 10 === 0) retryJump(base)
    cutChecks = logs.some(isCutOff) ? cutChecks + 1 : 0
    if (cutChecks === 30) onCutOff(database)
  }, 500)
}

function warnOfCut () {
  console.error(`member: warning: this node cannot catch up: its peers lack the hashes from before their compaction
member: hint: add a --peer that has kept the hashes, or replace this member by a new member with another --storage`)
}

/**
 * A node opens its channels as soon as it has admitted a peer. If its database is private, it sends a stranger nothing,
 * and hangs up. So does a node that is stopping, which is why only a second such connection in a row counts.
 *
 * @param {string} local this node's local key
 * @param {string} server this node's server key
 * @param {typeof adviseMember} advise
 * @returns {(connection: any) => void} watches a connection whose handshake is complete
 */
function watchAdmission (local, server, advise) {
  /** @type {Map<string, number>} How many connections in a row have ended without a message, by the peer's key. */
  const refusals = new Map()
  return (connection) => {
    const peer = keys.encode(connection.remotePublicKey)
    let isAdmitted = false
    connection.on('data', () => { isAdmitted = true })
    connection.on('close', () => {
      const count = isAdmitted ? 0 : (refusals.get(peer) ?? 0) + 1
      if (count === 0) refusals.delete(peer)
      else refusals.set(peer, count)
      if (count === 2) console.error(advise(peer, local, server))
    })
  }
}

/** @type {(peer: string, local: string, server: string) => string} */
const adviseMember = (peer, local, server) =>
  `member: warning: ${peer} does not admit this node: its database is private
member: hint: at a hypertools member, run \`registry-admin add-writer ${local} --server-key ${server}\``

/**
 * Starts a node by the options of a command line, and prints its keys and the signed state. Closing the database ends
 * the node's connections.
 *
 * @param {string[]} args
 * @param {(line: string) => void} [say]
 * @param {(database: Database) => void} [onCutOff] called when no connected peer can bring the storage up to date
 * @param {typeof adviseMember} [advise] words the warning that a private peer does not admit this node
 * @returns {Promise<Database>}
 */
async function start (args, say = console.log, onCutOff = warnOfCut, advise = adviseMember) {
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

  const watchConnection = watchAdmission(keys.encode(base.local.key), keys.encode(keyPair.publicKey), advise)
  const connections = new Set()
  base.on('close', () => connections.forEach((connection) => connection.destroy()))
  /** @type {(isInitiator: boolean, socket: any, key?: Uint8Array) => void} */
  const replicate = (isInitiator, socket, key) => {
    const connection = new SecretStream(isInitiator, socket.setNoDelay(), { keyPair })
    connections.add(connection)
    connection.on('close', () => connections.delete(connection))
    connection.on('error', (/** @type {Error} */ error) => console.error(`member: ${error.message}`))
    connection.on('connect', () => {
      if (base.closing) return connection.destroy()
      if (key && !connection.remotePublicKey.equals(key)) return connection.destroy(new Error('Wrong peer key'))
      connection.setKeepAlive(5000)
      base.replicate(connection)
      watchConnection(connection)
    })
  }
  /** @param {ReturnType<typeof address>} peer */
  const connect = (peer) => {
    if (base.closing) return
    const socket = net.connect(peer.port, peer.host)
    socket.on('close', () => setTimeout(connect, 1000, peer))
    replicate(true, socket, peer.key)
  }
  peers.forEach(connect)
  if (values.listen) {
    const { host, port } = address(values.listen)
    const server = net.createServer((/** @type {any} */ socket) => replicate(false, socket)).on('error', fail)
    base.on('close', () => server.close())
    server.listen(port, host, () => {
      say(`listening ${keys.encode(keyPair.publicKey)}@${values.listen.replace(/\d+$/, server.address().port)}`)
    })
  }

  let last = ''
  // No event tells of a signature that arrives later than its state.
  const timer = setInterval(() => {
    if (base.closing) return clearInterval(timer)
    const { key, signedLength } = database.view.core
    const line = `signed ${keys.encode(key)} ${signedLength}`
    if (line !== last) say(last = line)
  }, 500)
  watch(database, onCutOff)
  for (const key of values['add-writer'] ?? []) await database.append('add-writer', keys.decode(key))
  return database
}

module.exports = start
if (require.main === module) start(process.argv.slice(2)).catch(fail)
