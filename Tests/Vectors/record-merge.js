'use strict'

// Records 13-merge.json. PATH must have registry-admin, which makes the definitions.
const { definitions, record } = require('./recorder')
const patches = require('../../examples/javascript/database/patches')

/** The first field is required. */
const struct = (name, types) => ({
  name,
  fields: Object.entries(types).map(([name, type], i) =>
    ({ name, type: `${type}`, array: Array.isArray(type), required: i === 0 }))
})
const description = (late) => ({
  namespace: 't',
  types: [
    { name: 'free', alias: 'json' },
    struct('point', { x: 'int', at: 'date', blob: 'buffer' }),
    { name: 'points', record: true, key: 'string', value: '@t/point' },
    { name: 'frees', record: true, key: 'string', value: 'json' },
    struct('place', { city: 'string', zip: 'uint?', open: 'bool', point: '@t/point', more: '@t/free', ...late }),
    struct('row', {
      id: 'uint', count: 'uint', any: 'json', maybe: 'json?', place: '@t/place', points: '@t/points', frees: '@t/frees',
      list: ['json'], ...late
    })
  ],
  collections: [{ name: 'row', schema: '@t/row', key: ['id'] }],
  indexes: [{ name: 'by-count', collection: '@t/row', key: ['count'] }]
})
const [first, second] = definitions(description({}), description({ late: 'json' }))

function operations ({ below, pick, some }, view) {
  let [step, present] = [0, first]
  const names = ['a', 'b', 'a', '10', '2', '__proto__', 'constructor', 'length', '\u00e9', 'e\u0301', '']
  const map = (make, keys = names) => Object.fromEntries(some(3, () => [pick(...keys), make()]))
  const json = (depth = 2) => depth > 0 && below(4)
    ? map(() => json(depth - 1))
    : pick(null, null, 0, 4, 0.5, 2 ** 60, '', 'text', false, [], [null, { a: null }])
  const point = () => ({ x: below(3) - 1, at: pick(null, new Date(below(2))), blob: pick(null, Buffer.of(below(2))) })
  const place = () => ({
    city: pick('', 'Oslo'), zip: pick(null, 0, 7), open: !below(2), point: pick(null, point()), more: json(),
    late: json(1)
  })
  const row = () => ({
    id: below(3),
    count: below(3),
    any: json(3),
    maybe: json(),
    place: pick(null, place(), place()),
    points: pick(null, map(point), map(point)),
    frees: pick(null, map(json)),
    list: pick(null, [json(1)]),
    late: json(1)
  })
  const mask = (value) => value?.constructor === Object && below(9)
    ? Object.fromEntries(
      [...Object.keys(value), pick(...names)].filter(() => below(3)).map((key) => [key, mask(value[key])]))
    : pick(true, true, null, [], {})
  const put = (values) => present.encode('put-row', values)
  return async () => {
    step++
    if (step === 1) return first.encode('set-schema', { parent: Buffer.alloc(32), text: first.text })
    if (step === 80) return first.encode('set-schema', { parent: first.hash, text: (present = second).text })
    if (step % 25 === 0) {
      const notes = (await view.notes(Buffer.alloc(0))).map(({ rest }) => Buffer.from([0xfb, ...rest]))
      const keys = notes.filter(() => below(3))
      return present.encode('erase-replies', [Buffer.alloc(0), ...keys, ...keys.slice(-1)])
    }
    const stored = await (await view.records()).find('@t/row').toArray()
    const patch = () => {
      const values = row()
      const found = stored.find(({ id }) => id === values.id) ?? values
      const one = () => {
        const [action, position] = [pick(9, 9, 9, 9, 9, 3, 4, below(11)), pick(2, 3, 4, 4, 5, 6, below(10))]
        const operand = action === 9
          ? Buffer.from(JSON.stringify(mask(Object.values(values)[position])))
          : put(pick(found, values)).subarray(1)
        return { action, position, operand }
      }
      return { message: put(values), condition: 0, steps: [one(), ...some(2, one)] }
    }
    const spelled = (found) => patches.encode(present, present.collections[0], found, {
      id: found.id,
      count: { add: 1 },
      '.if': { any: { eq: found.any } },
      '.merge': {
        any: json(), place: found.place && { zip: null, more: json() }, points: map(() => pick(null, point()))
      }
    }).change
    const plain = () =>
      ({ message: present.encode(pick('put-row', 'put-row', 'delete-row'), row()), condition: 0, steps: [] })
    const merge = (...changes) => present.encode('merge-edit', { changes, replies: !below(2) })
    const whole = pick(
      () => put(row()),
      () => merge(patch()),
      () => merge(patch()),
      () => merge(patch()),
      () => merge(...stored.slice(-1).map(spelled)),
      () => below(3) ? merge(plain(), ...some(1, patch)) : present.encode('edit', [patch()]),
      () => present.encode('once', {
        series: Buffer.alloc(16), writes: [{ number: below(9), messages: [merge(patch())] }]
      })
    )()
    return below(20) ? whole : whole.subarray(0, pick(-1, below(whole.length)))
  }
}

const about = 'From record-merge.js: random merges, conditions, replies and erasures, in the form of 07-models.json.'
record({ about, seeds: (process.env.SEEDS ?? '1 2').split(' ').map(Number), count: 130, operations })
