'use strict'
// The view of all nodes: what each waits for, and the graph of their logs.

/** The lengths of the logs when the graph was drawn. */
let drawnLengths = ''

async function showNodes() {
  try {
    /** @type {{ peers: { rpcKey: string, waiting: Wait[] }[] }} */
    const { peers } = await get('/peers')
    const state = nodeState
    if (!state) return
    /** @type {(title: string, waits: Wait[], ...more: Child[]) => Child} */
    const card = (title, waits, ...more) => make('div', { className: 'card' }, make('strong', {}, title),
      ...waits.map((wait) => make('p', {}, named(state, wait.text))), ...more)
    fill($('waits'), state.problems.length > 0 && card('An operator must act', state.problems),
      state.waiting.length ? card('This node waits for', state.waiting)
        : card('This node waits for nothing', [], note('Everything that it has is final and signed.')))
    fill($('members'), ...state.nodes.map((node) => {
      const peer = peers.find(({ rpcKey }) => rpcKey === node.rpcKey)
      return memberCard(state, node, node === ownNode(state) ? state.waiting : peer && peer.waiting)
    }))
    const lengths = state.logs.map((log) => log.length + '/' + log.percent).join()
    if (lengths !== drawnLengths) drawGraph()
    drawnLengths = lengths
    tell()
  } catch (error) {
    tell(error)
  }
}

/**
 * @param {NodeState} state
 * @param {Member} node
 * @param {Wait[] | undefined} waits
 */
function memberCard(state, node, waits) {
  const log = state.logs.find(({ key }) => key === node.key)
  const isOwn = node === ownNode(state)
  const silence = node.presence === 'silent' && node.silence ? ' for ' + duration(node.silence) : ''
  const owed = state.waiting.filter((wait) => (wait.from || []).includes(node.key)).map((wait) => wait.reason)
  const className = 'state ' + (isOwn ? 'up' : node.presence)
  return make('li', { className: 'card' },
    bar(make('h2', {}, nodeName(state, node)),
      make('span', { className }, isOwn ? 'this node' : node.presence + silence)),
    facts([
      ['Log', log && counted(log.length, 'block') + (log.percent < 100 ? ', ' + log.percent + ' % are here' : '')],
      ['Waits for', waits ? waits.map((wait) => named(state, wait.text)).join('; ') || 'nothing' : 'not known here'],
      ['Awaited', owed.join(', ')],
      ['Its log', log && log.role === 'writer' && log.waits.map((wait) => named(state, wait)).join(', ')],
      ['Listens on', isOwn && (state.listening || []).join(', ')],
      ['Program', node.software],
      ['Key', make('span', { className: 'key' }, node.key)]
    ]))
}

/** The drawing is an image, so that nothing in it can run. */
async function drawGraph() {
  const image = /** @type {HTMLImageElement} */ ($('graph'))
  const drawing = await ask('/graph').then((reply) => reply.ok ? reply.blob() : null).catch(() => null)
  $('drawing').hidden = !drawing
  if (!drawing) return
  URL.revokeObjectURL(image.src)
  image.src = URL.createObjectURL(drawing)
}
