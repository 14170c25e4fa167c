'use strict'
// Changes as they happen. An EventSource could not send the token.

let stream = new AbortController()

/**
 * Follows the changes of all records for ever.
 * @param {typeof noteChange} onChange Also called when the connection ends, which may be the end of the node.
 */
async function follow(onChange) {
  let last = ''
  for (;;) {
    // A browser keeps only a few connections to a server, so pages in the background have none.
    while (document.hidden) await new Promise((done) => addEventListener('visibilitychange', done, { once: true }))
    try {
      if (await checkLimit()) {
        await pause(1500)
        continue
      }
      stream = new AbortController()
      // Without a majority, the page's lists show the node's own state, with the writes that are not signed yet.
      const path = '/changes?versions&consistency=local'
      const reply = await ask(path, stream.signal, last ? { 'Last-Event-ID': last } : {})
      if (await needsToken(reply) && !$('gate').hidden) {
        await new Promise((done) => $('gate').addEventListener('submit', done, { once: true }))
        continue
      }
      if (reply.ok && reply.body) {
        await readEvents(reply.body, (event) => {
          last = (event.match(/^id: (.*)$/m) || ['', last])[1]
          const data = event.match(/^data: ([^\n]*)/m)
          if (data) onChange(JSON.parse(data[1]))
        }).finally(onChange)
      }
    } catch {
      // The loop tries again.
    }
    await pause(1500)
  }
}

/**
 * @param {ReadableStream<Uint8Array>} body
 * @param {(event: string) => void} onEvent
 */
async function readEvents(body, onEvent) {
  const reader = body.pipeThrough(new TextDecoderStream()).getReader()
  let rest = ''
  for (;;) {
    const { done, value } = await reader.read()
    if (done) return
    const events = (rest + value).split('\n\n')
    rest = events.pop() || ''
    events.forEach(onEvent)
  }
}
