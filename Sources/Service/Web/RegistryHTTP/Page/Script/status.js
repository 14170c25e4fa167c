'use strict'
// The state of the node, and what the top of every view says about it.

/**
 * @typedef {{ reason: string, text: string, sentence?: string, from?: string[] }} Wait
 * @typedef {{ key: string, role: string | null, length: number, percent: number }} Log
 * @typedef {object} Member
 * @property {string} key
 * @property {string | null} name
 * @property {string | null} rpcKey
 * @property {string | null} software
 * @property {string} presence
 * @property {number | null} silence
 * @property {boolean | null} okToStop
 * @property {string[]} stopObjections
 * @typedef {object} NodeState The answer to /status.
 * @property {number} viewLength
 * @property {number} signedLength
 * @property {Record<string, number>} records
 * @property {boolean} private
 * @property {string} [caller] Who has the token.
 * @property {Wait[]} waiting
 * @property {Wait[]} problems
 * @property {Log[]} logs
 * @property {Member[]} nodes
 * @property {string[]} [listening]
 * @property {string[]} [addresses] Those that the node advertises.
 * @property {{ peer: string, connected: boolean, state: string }[]} [peers] Named `KEY@ADDRESS`, or `KEY`.
 * @property {number} [freeBytes]
 * @property {{ database: number, files: number, uploads: number, trash: number | null }} [space]
 * @property {{ refused: number, replaced: number }} [conflicts]
 * @property {number} [openConflicts]
 * @property {unknown} [copies]
 */

/** @type {NodeState | null} */
let nodeState = null
/** Whether the last request for it has failed. */
let isNodeLost = false

/** The parts of the status with which the view of a model can change. */
const statusOfModels = () =>
  JSON.stringify(nodeState && [nodeState.viewLength, nodeState.signedLength, nodeState.copies, nodeState.listening])

/**
 * A limited token learns only that the node answers, and who holds the token.
 * @param {AbortSignal} signal
 */
async function getStatus(signal) {
  if (!await checkLimit()) return get('/status', signal)
  const { fullname } = await get('/api/whoami-v2', signal)
  return { caller: fullname, viewLength: 0, signedLength: 0, records: {}, waiting: [], problems: [] }
}

async function loadStatus() {
  // A node that hangs is as dead as one that refuses.
  const request = new AbortController()
  const timer = setTimeout(() => request.abort(), 15000)
  try {
    nodeState = { logs: [], nodes: [], ...await getStatus(request.signal) }
    isNodeLost = false
  } catch (error) {
    // A proxy answers for a node that is gone, but without a code.
    isNodeLost = !(error instanceof Refusal) || error.status >= 500 && !error.code
  }
  clearTimeout(timer)
  showStatus()
}

/** @param {Collection} collection */
const recordCount = (collection) =>
  nodeState && Object.hasOwn(nodeState.records, collection.name) ? nodeState.records[collection.name] : null

/** @param {NodeState} state */
const ownNode = ({ nodes, logs }) =>
  nodes.find((node) => logs.some((log) => log.key === node.key && log.role === 'local'))

/**
 * @param {Pick<NodeState, 'nodes'>} state
 * @param {Pick<Member, 'name' | 'key'>} node
 */
const nodeName = (state, { name, key }) => {
  if (!name) return abridged(key)
  return state.nodes.some((other) => other.name === name && other.key !== key) ? `${name}~${key.slice(0, 4)}` : name
}

/**
 * A text of the node, with names for the keys in it.
 * @param {NodeState} state
 * @param {string} words
 */
const named = (state, words) => words.replace(/[a-z0-9]{52}/g, (key) => {
  const node = state.nodes.find((node) => node.key === key || node.rpcKey === key)
  return node ? nodeName(state, node) : abridged(key)
})

/**
 * What is wrong, in short sentences.
 * @param {NodeState} state
 */
function troubles(state) {
  const silent = state.nodes.filter((node) => node.presence === 'silent').map((node) => nodeName(state, node))
  const names = listed(silent.length > 3 ? [...silent.slice(0, 2), silent.length - 2 + ' others'] : silent)
  const others = state.problems.filter(({ reason }) => reason !== 'silent' || !silent.length)
  /** @type {Record<string, string>} */
  const known = {
    quorum: 'Without a majority, no change becomes final.', copies: 'Some versions have too few replicas.',
    'disk-low': 'The disk is almost full.', 'disk-full': 'The disk is full.', peer: 'No peer is connected.',
    'cannot-vote': 'An indexer is up, but cannot vote.'
  }
  const sentences = [...new Set(others.map(({ reason }) => known[reason] || `An operator must act (${reason}).`))]
  if (!silent.length) return sentences
  return [silent.length > 1 ? `The nodes ${names} do not answer.` : `The node ${names} does not answer.`, ...sentences]
}

function showStatus() {
  const state = isNodeLost ? null : nodeState
  const alarms = state ? troubles(state) : []
  if (isNodeLost) alarms.push('This node does not answer. What you see may be out of date.')
  else if (isViewUnconfirmed) alarms.push('No majority has confirmed what you see, so it may be out of date.')
  fill($('alarm'), alarms.join(' '))
  $('alarm').hidden = !alarms.length
  const parts = []
  if (state) {
    const shown = current && current.kind ? entries() : current
    const count = shown && recordCount(shown)
    if (shown && count !== null) parts.push(counted(count, shown.noun, shown.nouns))
    const lostCount = state.conflicts ? state.conflicts.refused + state.conflicts.replaced : 0
    fill($('to-conflicts'), `${counted(lostCount, 'conflict')}, ${state.openConflicts || 0} open`)
    $('to-conflicts').hidden = !lostCount
    const upCount = state.nodes.filter((node) => node.presence === 'up' || node === ownNode(state)).length
    if (state.nodes.length > 1) parts.push(upCount + ' of ' + state.nodes.length + ' nodes up')
    if (state.signedLength < state.viewLength) parts.push('the newest changes are not final yet')
  }
  fill($('summary'), parts.join(' · '))
  const caller = $('gate').hidden && nodeState && nodeState.caller
  fill($('caller'), ...caller ? ['Signed in as ', foreign(caller)] : [])
  $('sign-in').hidden = Boolean(token) || !hasRegistry() || !$('gate').hidden
  $('sign-out').hidden = !token
}
