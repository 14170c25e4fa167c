'use strict'

// Applies random operations with the handler of examples/javascript, and prints what becomes of the view.
// NODE_PATH must name the modules that the handler needs.
const { execFileSync } = require('child_process')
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

async function run (seed, store, count, operations, programs) {
  let state = seed
  const below = (count) => (state = state * 48271 % 2147483647) % count
  const pick = (...items) => items[below(items.length)]
  const some = (most, make) => Array.from({ length: below(most + 1) }, make)
  const core = store.get({ name: `${seed}` })
  await core.ready()
  const [view, host, steps] = [new View(core, registry), { key: Buffer.alloc(32, 9), addWriter () {} }, []]
  const next = operations({ below, pick, some }, view, seed)
  for (let length = 1; length <= count; length++) {
    const value = await next()
    const byte = length === 1 && value[0] === 7 ? 9 : below(3)
    await apply({ value, length, from: { key: Buffer.alloc(32, byte) } }, view, host, programs)
    steps.push([Buffer.from(value).toString('hex'), core.length, (await core.treeHash()).toString('hex', 0, 4), byte])
  }
  return { seed, ...settings, treeHash: (await core.treeHash()).toString('hex'), steps }
}

/** `operations` gets the dice, the view and the seed of a run, and gives the function that makes its next operation. */
async function record ({ about, seeds, count, operations, programs }) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'vector-'))
  const [store, runs] = [new Corestore(folder), []]
  for (const seed of seeds) runs.push(JSON.stringify(await run(seed, store, count, operations, programs)))
  await store.close()
  fs.rmSync(folder, { recursive: true })
  console.log(`{"about":${JSON.stringify(about)},\n"runs":[\n${runs.join(',\n')}]}`)
}

/** The definitions of a database that has these descriptions, one after the other. */
function definitions (...descriptions) {
  const cwd = fs.mkdtempSync(path.join(os.tmpdir(), 'vector-'))
  const admin = (input, ...words) =>
    execFileSync('registry-admin', [...words, '--store', 'store'], { cwd, input, stdio: 'pipe' })
  const all = descriptions.map((description, i) => {
    admin(JSON.stringify(description), ...(i === 0 ? ['init', '--schema', '-'] : ['schema', 'set', '-']))
    admin('', 'schema', 'export', 'node')
    return new Definition(fs.readFileSync(path.join(cwd, 'node/definition.json')))
  })
  fs.rmSync(cwd, { recursive: true })
  return all
}

module.exports = { Definition, definitions, record, registry }
