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
    /** @type {(wait: Wait, others: Wait[]) => boolean} */
    const isAmong = (wait, others) => others.some(({ text }) => text === wait.text)
    const problems = state.problems.map((wait) => ({ ...wait, text: wait.sentence || wait.text }))
    const harmless = state.waiting.filter((wait) => !isAmong(wait, state.problems))
    fill($('waits'), problems.length > 0 && card('An operator must act', problems),
      harmless.length > 0 && card('This node waits for', harmless),
      !state.waiting.length && card('This node waits for nothing', [], note('All of its data is signed.')))
    /** @param {Member} node */
    const rank = (node) => node === ownNode(state) ? '' : nodeName(state, node)
    fill($('members'), ...[...state.nodes].sort((a, b) => rank(a).localeCompare(rank(b))).map((node) => {
      const peer = peers.find(({ rpcKey }) => rpcKey === node.rpcKey)
      return memberCard(state, node, peer && peer.waiting)
    }))
    const lengths = state.logs.map((log) => log.length + '/' + log.percent).join()
    if (lengths !== drawnLengths) await drawGraph()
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
  const space = isOwn && state.space
  const silence = node.presence === 'silent' && node.silence ? ' for ' + duration(node.silence) : ''
  const peer = (state.peers || []).find(({ peer }) => peer.split('@')[0] === node.rpcKey)
  const listening = (state.listening || []).join(', ')
  const address = isOwn ? (state.addresses || []).join(', ') || listening : peer && peer.peer.replace(/^[^@]*@?/, '')
  const className = 'state ' + (isOwn ? 'up' : node.presence)
  return make('li', { className: 'card' },
    bar(make('h2', {}, nodeName(state, node)),
      make('span', { className }, isOwn ? 'this node' : node.presence + silence)),
    facts([
      ['Address', address],
      ['Listens on', isOwn && listening !== address && listening],
      ['Connection', peer && !(peer.connected && address) && named(state, peer.state)],
      ['Free space', isOwn && state.freeBytes !== undefined && size(state.freeBytes)],
      ['Store', space && size(space.database + space.files + space.uploads)],
      ['Large files', space && space.files > 0 && size(space.files)],
      ['Unfinished uploads', space && space.uploads > 0 && size(space.uploads)],
      ['Trash', space && Boolean(space.trash) && 'up to ' + size(Number(space.trash))],
      ['Log', log && counted(log.length, 'entry', 'entries') +
        (log.percent < 100 ? `, ${log.percent} % stored here` : '')],
      ['Waits for', !isOwn &&
        (waits ? waits.map((wait) => named(state, wait.text)).join('\n') || 'nothing' : 'not known here')],
      ['OK to stop', node.presence === 'up' && node.okToStop !== null &&
        (node.okToStop ? 'yes' : 'no: ' + node.stopObjections.join('; '))],
      ['Software', node.software],
      ['Local key', make('span', { className: 'key' }, node.key)]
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
