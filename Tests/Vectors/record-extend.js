'use strict'

// Records 11-extend.json. PATH must have the tools, which make the definitions.
const { execFileSync } = require('child_process')
const crypto = require('hypercore-crypto')
const fs = require('fs')
const os = require('os')
const path = require('path')
const { Definition, record, registry } = require('./recorder')

const struct = (name, types) =>
  ({ name, fields: Object.entries(types).map(([name, type]) => ({ name, type, required: name !== 'owner' })) })

/** Stage 1 adds indexes, and stage 2 drops some. A database that is no registry gets entries of its own. */
function description (namespace, stage) {
  const own = (item) => namespace === 'registry' ? [] : [item]
  const full = (name) => `@${namespace}/${name}`
  const index = (from, until, collection, key, unique) => stage < from ? [] : [{
    name: [collection, 'by', ...key].join('-'), collection: full(collection), key, unique, deprecated: stage >= until
  }]
  const operation = (name, replyType) =>
    ({ name, requestType: full('wish'), replyType, program: { name: 'puppet', version: 1 } })
  return JSON.stringify({
    namespace,
    types: [
      ...own(struct('entry', { name: 'string', driveKey: 'fixed32', type: 'string', owner: 'string' })),
      struct('score', { name: 'string', seat: 'string', points: 'int' }),
      struct('wish', { size: 'uint', answer: 'json' })
    ],
    collections: [...own('entry'), 'score'].map((name) => ({ name, schema: full(name), key: ['name'] })),
    indexes: [
      index(0, 2, 'score', ['seat'], true), index(0, 3, 'entry', ['owner', 'type']), index(1, 3, 'score', ['points']),
      index(1, 2, 'entry', ['type', 'owner']), index(2, 3, 'entry', ['type', 'driveKey'])
    ].flat(),
    operations: [
      operation('fill'), operation('mute'), operation('pad', 'string'), operation('count', 'uint'),
      operation('show', full('score'))
    ]
  })
}

const describe = `mkfifo ready; rpc-serve --store store --listen unix:socket --ready-fd 3 2>log 3>ready &
  trap "kill $!; wait; rm ready" EXIT; read answer <ready
  rpc-call --server "$(sed -n 's/^listening //p' log)" describe`

function definitions (namespace) {
  const cwd = fs.mkdtempSync(path.join(os.tmpdir(), 'vector-'))
  const admin = (input, ...words) =>
    execFileSync('registry-admin', [...words, '--store', 'store'], { cwd, input, stdio: 'pipe' })
  admin(description(namespace, 0), 'init', ...namespace === 'registry' ? [] : ['--schema', '-'])
  const stages = [0, 1, 2].map((stage) => {
    admin(description(namespace, stage), 'schema', 'set', '-')
    return new Definition(execFileSync('sh', ['-c', describe], { cwd, stdio: 'pipe' }))
  })
  fs.rmSync(cwd, { recursive: true })
  return stages
}

const [extensions, schemas] = ['registry', 't'].map(definitions)

// JavaScriptAgreementTests.swift has the same.
function puppet (operation, { size, answer }) {
  if (operation === 'pad') return { changes: [], reply: 'x'.repeat(size) }
  if (operation !== 'fill') return answer
  const changes = Array.from({ length: size }, (_, i) => `n${i}`).flatMap((name) => [
    { put: 'entry', record: { name, driveKey: Buffer.alloc(32), type: 't' } },
    { put: 'score', record: { name, seat: name, points: 1 } }
  ])
  return { changes }
}

/** An odd seed extends a registry, and an even one changes a database of one's own in the same way. */
function operations ({ below, pick, some }, view, seed) {
  const [stages, others, change] = seed % 2 ? [extensions, schemas, 'extend'] : [schemas, extensions, 'set-schema']
  const encode = (name, request) => stages[0].encode(name, request)
  const name = () => pick('a', 'b', 'n1', 'n99', 'z')
  const entry = () => ({ name: name(), driveKey: Buffer.alloc(32), type: pick('t', 'u'), owner: pick(null, 'o') })
  const score = () => ({ name: name(), seat: pick('a', 'b', 'c', 'd'), points: below(3) - 1 })
  const removal = () => ({ delete: pick('entry', 'score'), key: { name: name() } })
  const wish = () => below(2) ? removal() : { put: 'score', record: score(), ifAbsent: !below(4) }
  const call = (operation, reply) =>
    encode(operation, { size: 0, answer: below(9) ? { changes: some(2, wish), reply } : { refuse: 'no' } })
  const program = () => pick(
    () => call(below(5) ? 'count' : 'mute', pick(0, 300, 1.5, -1, null, undefined)),
    () => call('show', below(4) ? score() : { points: 1 }),
    () => encode('pad', { size: pick(0, 1, 4093, 4094), answer: 0 })
  )()
  const deletion = () => pick(
    encode('delete-entry', entry()), encode('delete-score', score()), encode('write', [removal(), wish()]))
  const version = Buffer.alloc(32, 1)
  const id = crypto.hash([Buffer.from('hypertools/version'), version]).subarray(0, 20)
  const extend = (parent, text) => registry.encode('extend', { parent, text })
  const stale = extend(Buffer.alloc(32, 1), Buffer.of())
  const first = seed % 2 ? 20 : 1
  let step = 0
  return async () => {
    const { hash } = await view.definition()
    const stage = [first, 90, 150].indexOf(++step)
    if (stage >= 0) return registry.encode(change, { parent: hash, text: stages[stage].text })
    if (step === 50) return extend(hash, others[0].text)
    if (step === 80) return encode('fill', { size: 501, answer: 0 })
    return pick(
      () => encode('put-entry', entry()),
      () => encode('put-score', score()),
      () => encode('reindex'),
      deletion,
      program,
      () => registry.encode('put-version', { name: name(), version }),
      () => pick(
        registry.encode('as-seen', { time: 1, expiry: 2, sights: [], message: deletion() }),
        registry.encode('move-refs', { name: name(), moves: [{ ref: 'main', tag: false, target: id }] }),
        stale),
      () => encode('once', {
        series: Buffer.alloc(16),
        writes: some(2, () => ({ number: below(4), messages: [program(), ...some(1, () => pick(program(), stale))] }))
      })
    )()
  }
}

const about = 'From record-extend.js: extensions, dropped indexes and replies, in the form of 07-models.json.'
const seeds = (process.env.SEEDS ?? '1 2').split(' ').map(Number)
record({ about, seeds, count: 230, operations, programs: { 'puppet@1': puppet } })
