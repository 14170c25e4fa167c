'use strict'

// Records 09-trash.json. Blind operations would nearly all be refused, so most are made to fit the view.
const c = require('compact-encoding')
const crypto = require('hypercore-crypto')
const { record, registry } = require('./recorder')

// The last two are equal for whoever compares texts by their meaning and not by their bytes.
const names = ['a/b', '\u00e9', 'e\u0301']
const refs = ['main', 'v', '\u00fc', 'u\u0308']
// Few, so that deletions meet at one place.
const times = [0, 7, 2 ** 53 - 1]

// Made here from docs/reference/formats/models.md, since the handler is what is being tested.
const idOf = (version) => crypto.hash([Buffer.from('hypertools/version'), version]).subarray(0, 20)
const placeOf = ({ name, time }) =>
  `\0${crypto.hash(Buffer.from(name)).toString('hex', 0, 16)}${time.toString(16).padStart(14, '0')}`

// An id that begins with ff lies beyond the usual end of a range of keys.
const candidates = Array.from({ length: 4096 }, (_, i) => Buffer.alloc(32, Buffer.of(i >> 8, i)))
const versions = [...candidates.slice(0, 3), candidates.find((version) => idOf(version)[0] === 0xff)]
const items = names.flatMap((name) => times.map((time) => ({ name, time })))

/** The entry of a name, and its sight. */
async function look (view, name) {
  const notes = await view.notes(Buffer.concat([Buffer.from('model/'), c.encode(c.string, name)]))
  const all = (kind) => notes.filter(({ rest }) => rest[0] === kind.charCodeAt(0))
    .map(({ rest, value }) => ({ subject: rest.subarray(1), value }))
  const ids = (flag) => all('s').filter(({ value }) => value[0] === flag).map(({ subject }) => subject)
  return {
    name,
    entry: await view.get('entry', { name }),
    finished: ids(1),
    unfinished: ids(0),
    refs: all('r').map(({ subject, value }) => ({ ref: subject.toString(), id: value.subarray(0, 20) })),
    isInTrash: all('t').length > 0
  }
}

function operations ({ below, pick, some }, view) {
  const encode = registry.encode.bind(registry)
  const history = []
  let [now, trash, number, keys] = [new Map(), [], 0, []]

  const anyName = () => pick(...names)
  const idsOf = (name) => [...now.get(name).finished, ...now.get(name).unfinished]
  const anyID = (name) => idsOf(name).length > 0 && below(12) ? pick(...idsOf(name)) : idOf(pick(...versions))
  const preferred = (holds) => names.some(holds) && below(10) ? pick(...names.filter(holds)) : anyName()
  const published = () => preferred((name) => now.get(name).finished.length > 0)
  const anyItem = () => trash.length > 0 && below(10) ? pick(...trash) : pick(...items)
  const entry = (name) => ({ name, driveKey: Buffer.alloc(32, 1), type: 't', description: pick(null, '\u00df') })
  const cut = (message) => message.subarray(0, below(message.length))
  const once = (messages) => encode('once', {
    series: Buffer.alloc(16), writes: [{ number: below(8) ? ++number : number, messages }]
  })

  const move = (name, ref, target) => {
    const expected = now.get(name).refs.find((present) => present.ref === ref)?.id
    const tag = ref !== 'main' && !expected && !!below(3)
    return encode('move-refs', { name, moves: [{ ref, tag, expected, target }] })
  }
  const work = () => {
    const name = pick(names[0], anyName())
    if (below(idsOf(name).length + 1) === 0) return encode('put-version', { name, version: pick(...versions) })
    const ref = pick('main', ...refs)
    return move(name, ref, ref === 'main' || below(6) ? anyID(name) : null)
  }

  const sight = (name) => {
    const past = () => history[Math.max(history.length - 2 - below(12), 0)].get(name)
    const whole = now.get(name)
    const part = (list) => list.filter(() => below(3))
    return pick(
      () => whole,
      () => whole,
      () => whole,
      past,
      past,
      () => ({ ...whole, refs: part(whole.refs) }),
      () => ({ ...whole, refs: whole.refs.map(({ ref }) => ({ ref, id: anyID(name) })) }),
      () => ({ ...whole, finished: part(whole.finished), unfinished: part(whole.unfinished) }),
      () => ({ ...whole, finished: whole.finished.slice(1), unfinished: idsOf(name) }),
      () => ({ ...whole, finished: idsOf(name), unfinished: [] })
    )()
  }
  const asSeen = (message, ...seen) => encode('as-seen', {
    time: pick(times[1], pick(...times)),
    expiry: pick(0, 1, 9, 300, 2 ** 53 - 1),
    sights: seen.flatMap((name) => below(8) ? [sight(name)] : some(2, () => sight(name))),
    message
  })

  const change = (name) => ({
    ...(below(4) ? { delete: 'entry', key: { name } } : { put: 'entry', record: entry(name) }),
    ...pick({}, {}, {}, { ifAbsent: true }, { ifUnchanged: now.get(name).entry ?? entry(name) })
  })
  const deletion = (name = published()) => pick(
    () => asSeen(encode('delete-entry', { name }), name),
    () => asSeen(encode('delete-entry', { name }), name),
    () => asSeen(encode('delete-version', { name, id: anyID(name) }), name),
    () => asSeen(encode('delete-version', { name, id: anyID(name) }), name),
    () => asSeen(encode('rename-model', { name, newName: preferred((other) => !now.get(other).entry) }), name),
    () => {
      const changed = [name, ...names.filter((other) => below(other === name ? 12 : 2) === 0)]
      return asSeen(encode('write', changed.map(change)), ...changed)
    }
  )()
  const undelete = (item = anyItem()) =>
    encode('undelete', { ...item, newName: below(12) ? pick(item.name, anyName()) : placeOf(pick(item, anyItem())) })
  const copy = (name = placeOf(anyItem())) =>
    encode('note-copies', [{ name, id: anyID(name), held: !!below(4), least: below(2) }])

  const showMain = (name = published()) => encode('show-main', {
    name,
    id: pick(now.get(name).refs.find(({ ref }) => ref === 'main')?.id, undefined) ?? anyID(name),
    driveKey: pick(Buffer.alloc(32, 7), versions[0])
  })
  const rewrite = () => encode('rewrite', some(4, () => pick(Buffer.of(), Buffer.of(1), ...keys)))

  const oddity = (name = published(), place = placeOf(anyItem())) => pick(
    () => asSeen(cut(pick(encode('delete-entry', { name }), encode('write', [change(name)]))), name),
    () => asSeen(cut(encode('delete-version', { name, id: anyID(name) })), name),
    () => asSeen(pick(encode('put-entry', entry(name)), work(), undelete(), Buffer.of(8), Buffer.of(20), Buffer.of())),
    () => asSeen(deletion(name)),
    () => asSeen(once([encode('delete-entry', { name })]), name),
    () => asSeen(encode('write', [])),
    () => asSeen(Buffer.concat([encode('delete-entry', { name }), Buffer.of(1)]), name, ''),
    () => asSeen(encode('delete-entry', { name: place }), place),
    () => encode('delete-entry', { name: pick(name, place) }),
    () => cut(pick(deletion, undelete)()),
    // The handler refuses to encode these: empty names, a time that is too large, and an id that is too short.
    () => Buffer.from(pick('1100070161', '120007'), 'hex'),
    () => Buffer.from(pick('10ff00000000000020000100050303612f62', '10070101000101000000050303612f62'), 'hex')
  )()

  const choices = [
    [18, work],
    [9, deletion],
    [4, () => trash.length > 0 || below(4) === 0 ? undelete() : work()],
    [1, () => encode('empty-trash', anyItem())],
    [2, () => copy(pick(undefined, undefined, published()))],
    [2, () => once([deletion(), ...some(1, () => pick(undelete, deletion)())])],
    [3, showMain],
    [2, () => pick(rewrite, rewrite, rewrite, () => once([rewrite()]), () => cut(rewrite()))()],
    [4, oddity]
  ].flatMap(([weight, make]) => Array(weight).fill(make))

  return async () => {
    now = new Map()
    for (const name of ['', ...names, ...items.map(placeOf)]) now.set(name, await look(view, name))
    history.push(now)
    keys = []
    for await (const { key } of view.db.db.createReadStream()) keys.push(key)
    trash = items.filter((item) => now.get(placeOf(item)).isInTrash)
    return pick(...choices)()
  }
}

const about = 'From record-trash.js: random uses of the operations 15 to 19, in the form of 07-models.json.'
// These seeds reach the rare cases most often, such as an undelete that meets a ref of the same name.
record({ about, seeds: [1, 9, 12, 14], count: 240, operations })
