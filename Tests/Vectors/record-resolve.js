'use strict'

// Records 16-resolve.json. PATH must have registry-admin, which makes the definition of the second run.
const crypto = require('hypercore-crypto')
const { definitions, record, registry } = require('./recorder')
const { actions, conditions, settingActions } = require('../../examples/javascript/database/operations')

const fields = (types) => Object.entries(types).map(([name, type]) => ({ name, type, required: true }))
const program = (name, replyType) =>
  ({ name, requestType: '@t/wish', replyType, program: { name: 'puppet', version: 1 } })
// Its records are like those of a registry, so that both runs share their cases. One program has the name `resolve`.
const [other] = definitions({
  namespace: 't',
  types: [
    { name: 'entry', fields: fields({ name: 'string', driveKey: 'fixed32', type: 'string' }) },
    { name: 'wish', fields: fields({ size: 'uint', answer: 'json' }) }
  ],
  collections: [{ name: 'entry', schema: '@t/entry', key: ['name'] }],
  indexes: [{ name: 'entry-by-type', collection: '@t/entry', key: ['type'], unique: true }],
  operations: [program('resolve', 'uint')]
})
// JavaScriptAgreementTests.swift has the same.
const programs = { 'puppet@1': (operation, { answer }) => answer }

const none = Buffer.alloc(0)
const entry = (name, type) => ({ name, driveKey: Buffer.alloc(32), type })
/** The id has letters in hex, and bytes that are no UTF-8. */
const resolve = (number, message = none) =>
  registry.encode('resolve', { conflict: Buffer.alloc(16, Buffer.of(number, 0xfa, 0)), message })
const once = (number, ...messages) =>
  registry.encode('once', { series: Buffer.alloc(16), writes: [{ number, messages }] })
const asSeen = (message, sights = []) => registry.encode('as-seen', { time: 7, expiry: 9, sights, message })

/** A deletion of a model with a version, which goes to the trash. */
function * deletions () {
  const [name, version] = ['a/b', Buffer.alloc(32, 1)]
  const id = crypto.hash([Buffer.from('hypertools/version'), version]).subarray(0, 20)
  const sight = { name, finished: [id], unfinished: [], refs: [{ ref: 'main', id }] }
  yield registry.encode('put-version', { name, version })
  yield registry.encode('move-refs', { name, moves: [{ ref: 'main', tag: false, expected: null, target: id }] })
  yield resolve(40, asSeen(registry.encode('delete-version', { name, id }), [sight]))
  yield resolve(40, asSeen(registry.encode('delete-entry', { name }), [sight]))
  yield resolve(41, registry.encode('undelete', { name, time: 7, newName: name }))
  // Neither of these wrappers carries a resolve.
  yield asSeen(resolve(42))
  yield resolve(42, asSeen(resolve(42)))
}

/** A unique index and a program refuse a repair, and then the program replies. */
function * refusals (put) {
  const ask = (answer) => other.encode('resolve', { size: 0, answer })
  yield * [put('u', 'taken'), resolve(40, put('v', 'taken'))]
  yield * [resolve(40, ask({ refuse: 'no' })), resolve(40, ask({})), resolve(40, ask({ changes: [], reply: 1 }))]
  const repair = once(9, resolve(41, ask({ changes: [{ delete: 'entry', key: { name: 'u' } }], reply: 2 })))
  yield * [repair, repair]
  // Only a registry has this operation.
  yield resolve(42, registry.encode('redirect', { name: 'x', newName: 'a', formerNames: ['x'] }))
}

function * cases ({ below, pick }, definition) {
  const put = (name, type) => definition.encode('put-entry', entry(name, type))
  const remove = (name) => definition.encode('delete-entry', { name })
  const create = (name, type) =>
    definition.encode('write', [{ put: 'entry', record: entry(name, type), ifAbsent: true }])
  const patch = (name, type) =>
    [{ message: put(name, type), condition: conditions.none, steps: [{ action: actions.indexOf('set'), position: 2 }] }]
  const edit = (name, type) => definition.encode('edit', patch(name, type))
  const replying = (name, type) => definition.encode('merge-edit', { changes: patch(name, type), replies: true })
  const setSchema = other.encode('set-schema', { parent: Buffer.alloc(32), text: other.text })
  if (!definition.isRegistry) yield setSchema

  // Repairs, and a second end of each kind for the same conflict.
  const repairs = [put('a', '1'), create('b', '2'), edit('a', '3'), replying('b', '4'), remove('b')]
  yield * repairs.map((message, number) => resolve(number, message))
  yield * [resolve(0, put('a', '5')), resolve(3, replying('a', '5')), resolve(0)]
  yield * [resolve(5), resolve(5), resolve(5, put('a', '5'))]

  // After a refused repair, the conflict can still be repaired or dismissed.
  yield * [resolve(6, create('a', '6')), resolve(6, replying('c', '6')), resolve(6, create('c', '6'))]
  yield * [resolve(7, edit('d', '7')), resolve(7)]

  // A repeat of a once has the first outcome, and a once with a new number finds the conflict ended.
  const [replied, refused] = [once(0, resolve(8, replying('a', '8'))), once(1, resolve(9, create('a', '9')))]
  const late = once(2, resolve(8, put('a', '9')), put('d', '9'))
  yield * [replied, replied, refused, resolve(9), refused, late, late]
  yield once(3, resolve(10), resolve(10), resolve(11))
  yield once(4, replying('a', '10'), resolve(11), resolve(12, put('d', '11')))

  // These messages are skipped, and their conflicts end. The conflict of the inner resolve stays open.
  const setting = { action: settingActions.set, name: none, parent: crypto.hash(Buffer.alloc(1)), value: none }
  const skipped = [
    resolve(13, put('e', '12')), resolve(0), once(5, put('e', '12')), registry.encode('configure', setting),
    registry.encode('add-writer', Buffer.alloc(32)), registry.encode('rewrite', []),
    ...['set-schema', 'extend', 'drop'].map((name) =>
      registry.encode(name, { parent: definition.hash, text: none, records: none })),
    put('e', '12').subarray(0, -2), create('e', '12').subarray(0, -1), Buffer.of(0xfd), Buffer.of(200)
  ]
  yield * skipped.map((message, i) => resolve(20 + i, message))
  yield * [once(6, resolve(14, resolve(13))), resolve(13)]

  // A truncated request ends no conflict. Bytes after a request, or after its message, are ignored.
  const whole = resolve(15, put('e', '13'))
  yield * [3, 5, 20, 21, 22, -1].map((end) => whole.subarray(0, end))
  yield once(7, whole.subarray(0, -1), put('f', '14'))
  yield * [whole, Buffer.concat([resolve(16), put('g', '15')]), resolve(17, Buffer.concat([remove('f'), Buffer.of(1)]))]

  yield * definition.isRegistry ? deletions() : refusals(put)
  for (;;) {
    const message = pick(put, create, edit, replying, remove, () => none)(pick('a', 'b', 'c'), pick('1', '2', '3'))
    const operation = resolve(50 + below(12), message)
    yield below(3) ? operation : once(10 + below(4), operation)
  }
}

function operations (dice, view, seed) {
  const all = cases(dice, seed === 1 ? registry : other)
  return () => all.next().value
}

const about = 'From record-resolve.js: resolve in a registry and in another database, in the form of 07-models.json.'
record({ about, seeds: [1, 2], count: 85, operations, programs })
