'use strict'

// Records 15-drop.json. PATH must have the tools, which make the definitions.
const { execFileSync } = require('child_process')
const fs = require('fs')
const os = require('os')
const path = require('path')
const { Definition, record, registry } = require('./recorder')

/** A table with an enum in its key, and a unique index. */
const table = (type) => JSON.stringify({
  namespace: 't',
  types: [
    { name: 'kind', enum: ['x', 'y'] },
    {
      name: 'row',
      fields: Object.entries({ id: 'uint', kind: '@t/kind', size: type })
        .map(([name, type]) => ({ name, type, required: true }))
    }
  ],
  collections: [{ name: 'row', schema: '@t/row', key: ['id', 'kind'] }],
  indexes: [{ name: 'row-by-id', collection: '@t/row', key: ['id'], unique: true }]
})

// An export has the definition of a registry without its extension.
const describe = `mkfifo ready; rpc-serve --store store --listen unix:socket --ready-fd 3 2>log 3>ready &
  trap "kill $!; wait; rm ready" EXIT; read answer <ready
  rpc-call --server "$(sed -n 's/^listening //p' log)" describe`

/** The definitions that add the table and drop it. Those of a registry are long, so only others do it twice. */
function stages (isRegistry) {
  const cwd = fs.mkdtempSync(path.join(os.tmpdir(), 'vector-'))
  const admin = (input, ...words) =>
    execFileSync('registry-admin', [...words, '--store', 'store'], { cwd, input, stdio: 'pipe' })
  const [add, drop] = [['schema', 'add', '-'], ['', 'schema', 'drop', 'row']]
  if (isRegistry) admin('', 'init')
  const commands = isRegistry
    ? [[table('uint'), ...add], drop]
    : [[table('uint'), 'init', '--schema', '-'], drop, [table('float64'), ...add], drop]
  const all = commands.map((command) => {
    admin(...command)
    return new Definition(execFileSync('sh', ['-c', describe], { cwd, stdio: 'pipe' }))
  })
  fs.rmSync(cwd, { recursive: true })
  return all
}

async function * cases ({ below, pick }, view, isRegistry) {
  const all = stages(isRegistry)
  const none = Buffer.alloc(0)
  const row = (id = below(6)) => ({ id, kind: 1 + below(2), size: below(3) })
  const once = (message) =>
    registry.encode('once', { series: Buffer.alloc(16), writes: [{ number: below(50), messages: [message] }] })
  const write = (definition) => {
    const message = pick(
      definition.encode('put-row', row()), definition.encode('delete-row', row()),
      definition.encode('write', [{ put: 'row', record: row(0) }, { put: 'row', record: row(1), ifAbsent: true }]))
    return below(4) ? message : once(message)
  }
  for (const [stage, { text }] of all.entries()) {
    const [present, isDrop] = [all[stage - 1], stage % 2 === 1]
    const request = { parent: present?.hash ?? Buffer.alloc(32), text, records: none }
    if (stage === 1 && !isRegistry) {
      const { id } = present.collection('row')
      const stale = await view.hashOf(id)
      // More than one step of reindex deletes.
      yield present.encode('write', Array.from({ length: 501 }, (_, i) => ({ put: 'row', record: row(10 + i) })))
      yield registry.encode('drop', { ...request, records: stale })
      yield registry.encode('drop', { ...request, text: present.text })
      // Nobody may read the text of these.
      yield registry.encode('drop', { ...request, text: none, parent: stale })
      yield registry.encode('drop', { ...request, text: none }).subarray(0, -1)
      yield once(registry.encode('drop', { ...request, text: none }))
      request.records = await view.hashOf(id)
    }
    yield registry.encode(isDrop ? 'drop' : isRegistry ? 'extend' : 'set-schema', request)
    // By any definition so far that has the table, as a site that was cut off would write.
    const known = all.filter((_, i) => i <= stage && i % 2 === 0)
    for (let i = 0; i < 10; i++) yield stage > 0 && i % 4 === 3 ? registry.encode('reindex') : write(pick(...known))
  }
  for (;;) yield registry.encode('reindex')
}

function operations (dice, view, seed) {
  const all = cases(dice, view, seed === 1)
  return async () => (await all.next()).value
}

const about = 'From record-drop.js: drop in a registry and in another database, in the form of 07-models.json.'
record({ about, seeds: [1, 2], count: 52, operations })
