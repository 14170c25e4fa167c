'use strict'

// Records 08-once.json with the handler of examples/javascript. NODE_PATH must name the modules that it needs.
const fs = require('fs')
const os = require('os')
const path = require('path')
const Corestore = require('corestore')
const examples = path.join(__dirname, '../../examples/javascript')
const [Definition, apply, { settings }, View] =
  ['definition', 'rule', 'seen', 'view'].map((name) => require(`${examples}/database/${name}`))
const spec = (name) => require(`${examples}/spec/${name}.json`)

const registry = new Definition(JSON.stringify({
  format: 1,
  version: 0,
  name: 'registry',
  schema: spec('hyperschema/schema'),
  database: spec('hyperdb/db'),
  dispatch: spec('hyperdispatch/dispatch'),
  programs: []
}))
settings.generationLength = 64

async function record (seed, store) {
  let state = seed
  const below = (count) => (state = state * 48271 % 2147483647) % count
  const pick = (...items) => items[below(items.length)]
  const some = (most, make) => Array.from({ length: below(most + 1) }, make)
  const entry = () => ({ name: pick('a', 'b', 'c'), driveKey: Buffer.alloc(32, below(2)), type: pick('text', 'image') })
  const part = (depth) => pick(
    () => registry.encode('put-entry', entry()),
    () => registry.encode('delete-entry', entry()),
    () => registry.encode('write', [{ put: 'entry', record: entry(), ifAbsent: true }]),
    () => registry.encode('write', [{ put: 'entry', record: entry(), ifUnchanged: entry() }]),
    () => registry.encode('rename-model', { name: entry().name, newName: entry().name }),
    () => registry.encode('put-version', { name: entry().name, version: Buffer.alloc(32, below(2)) }),
    () => pick(registry.encode('add-writer', Buffer.alloc(32)), Buffer.of(15), Buffer.of(1, 9), Buffer.of()),
    () => depth > 0 ? registry.encode('reindex') : once(1)
  )()
  const once = (depth) => registry.encode('once', {
    series: Buffer.alloc(16, below(4)),
    writes: some(3, () => ({ number: pick(0, 1, 9, 1023, 1024, 2 ** 53 - 1), messages: some(2, () => part(depth)) }))
  })
  const core = store.get({ name: `${seed}` })
  await core.ready()
  const [view, host, steps] = [new View(core, registry), { key: Buffer.alloc(32, 9), addWriter () {} }, []]
  for (let length = 1; length <= 120; length++) {
    const whole = below(8) ? once(0) : part(1)
    const [value, byte] = [below(12) ? whole : whole.subarray(0, below(whole.length + 1)), below(3)]
    await apply({ value, length, from: { key: Buffer.alloc(32, byte) } }, view, host)
    steps.push([Buffer.from(value).toString('hex'), core.length, (await core.treeHash()).toString('hex', 0, 4), byte])
  }
  return { seed, ...settings, treeHash: (await core.treeHash()).toString('hex'), steps }
}

async function main () {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'once-'))
  const [store, runs] = [new Corestore(folder), []]
  for (const seed of [1, 2, 3, 4]) runs.push(JSON.stringify(await record(seed, store)))
  await store.close()
  fs.rmSync(folder, { recursive: true })
  const about = 'From record-once.js: random operations once, with short generations, in the form of 07-models.json.'
  console.log(`{"about":${JSON.stringify(about)},\n"runs":[\n${runs.join(',\n')}]}`)
}

main()
