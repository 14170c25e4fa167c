'use strict'

// Records 14-settings.json. PATH must have registry-admin, which makes the definition of the second run.
const crypto = require('hypercore-crypto')
const { definitions, record, registry } = require('./recorder')
const { common, encode, settingActions: { set, remove, enforce } } =
  require('../../examples/javascript/database/operations')

const [other] = definitions({
  namespace: 't',
  types: [{ name: 'row', fields: [{ name: 'id', type: 'uint', required: true }] }],
  collections: [{ name: 'row', schema: '@t/row', key: ['id'] }]
})
const texts = ['', 'retention', 'grant/\u00e9', [0xff], [0xfe], [0, 0xc3]].map((text) => Buffer.from(text))
const name = 'a/b'
const versions = [1, 2].map((byte) => Buffer.alloc(32, byte))
const ids = versions.map((version) => crypto.hash([Buffer.from('hypertools/version'), version]).subarray(0, 20))

const move = (expected, target) =>
  registry.encode('move-refs', { name, moves: [{ ref: 'main', tag: false, expected, target }] })
const deletion = (id) => registry.encode('delete-version', { name, id })
const asSeen = (message) => registry.encode('as-seen', {
  time: 7, expiry: 9, sights: [{ name, finished: ids, unfinished: [], refs: [{ ref: 'main', id: ids[1] }] }], message
})
const once = (number, ...messages) => encode(common.once, { series: Buffer.alloc(16), writes: [{ number, messages }] })

async function * cases ({ below, pick }, view, isRegistry) {
  const hashOf = async (name) =>
    crypto.hash(await view.note(Buffer.concat([Buffer.from('setting/'), name])) ?? Buffer.alloc(1))
  const configure = async (action, value, name = texts[1], parent) =>
    encode(common.configure, { action, name, parent: parent ?? await hashOf(name), value })
  const first = crypto.hash(Buffer.alloc(1))
  const put = isRegistry
    ? registry.encode('put-entry', { name: 'c', driveKey: Buffer.alloc(32), type: 't' })
    : other.encode('put-row', { id: 1 })

  if (isRegistry) {
    yield * versions.map((version) => registry.encode('put-version', { name, version }))
    yield * [move(null, ids[0]), move(ids[0], ids[1])]
  } else {
    yield other.encode('set-schema', { parent: Buffer.alloc(32), text: other.text })
  }
  yield configure(set, texts[3])

  // These change no setting and no model.
  const surplus = asSeen(deletion(ids[0]))
  const [removal, enforcement] = [await configure(remove, texts[3]), await configure(enforce, surplus)]
  const others = [put, deletion(ids[0]), removal, enforcement, once(0, surplus), asSeen(put), asSeen(removal)]
  for (const value of [...others, surplus.subarray(0, -1), texts[0], texts[3]]) yield configure(enforce, value)
  for (const end of [5, 6, 8, 30, -2, -1]) yield removal.subarray(0, end)
  for (const action of [3, 256]) yield configure(action, texts[3])
  yield * [once(1, removal, put), once(2, enforcement), asSeen(removal)]

  // A stale parent and a branch refuse a deletion. The last two hold in a registry.
  yield configure(enforce, surplus, texts[1], first)
  yield configure(enforce, asSeen(deletion(ids[1])))
  yield enforcement
  yield configure(enforce, asSeen(registry.encode('delete-entry', { name })), texts[0])

  yield Buffer.concat([removal, texts[3]])
  for (;;) yield configure(pick(set, set, remove, enforce), pick(...texts), pick(...texts), below(3) ? null : first)
}

function operations (dice, view, seed) {
  const all = cases(dice, view, seed === 1)
  return async () => (await all.next()).value
}

const about = 'From record-settings.js: configure in a registry and in another database, in the form of 07-models.json.'
record({ about, seeds: [1, 2], count: 80, operations })
