'use strict'

// Records 10-edit.json. PATH must have registry-admin, which makes the definitions.
const { definitions, record } = require('./recorder')

const fields = Object.entries({
  day: 'date',
  id: 'int',
  seat: 'string',
  rank: 'int',
  low: 'float64?',
  count: 'uint',
  note: 'string?',
  text: 'string',
  sure: 'bool?',
  flag: 'bool',
  seen: 'date?',
  size: 'uint?',
  sum: 'int?',
  blob: 'buffer?',
  any: 'json?',
  late: 'float64?',
  more: 'int'
}).map(([name, type], i) => ({ name, type, required: i < 4 }))
const index = (key, unique) => ({ name: 'by-' + key.join('-'), collection: '@t/row', key, unique })
const indexes = [
  index(['seat'], true), index(['rank'], true), index(['low']), index(['note', 'sure', 'size']), index(['seen'])
]
const description = (fields, indexes) => ({
  namespace: 't',
  types: [{ name: 'row', fields }],
  collections: [{ name: 'row', schema: '@t/row', key: ['day', 'id'] }],
  indexes
})

const [first, second] = definitions(
  description(fields.slice(0, -2), indexes), description(fields, [...indexes, index(['late', 'more']), index(['sum'])]))

function operations ({ below, pick, some }, view) {
  let [step, present] = [0, first]
  const row = () => ({
    day: new Date(pick(-86400000, 1327996800000)),
    id: pick(-1, 0, 2 ** 40),
    seat: pick(...'abcdefgh'),
    rank: below(12) - 6,
    low: pick(null, 0, -0, -10.5, 0.1, 1e308, -1e-300),
    count: pick(0, 1, 2 ** 53 - 2),
    note: pick(null, '', 'a', 'é', '\0'),
    text: pick(null, 'a', '\uffff', '😀'),
    sure: pick(null, false, true),
    flag: pick(false, true),
    seen: pick(null, new Date(0), new Date(-1)),
    size: pick(null, 0, 300),
    sum: pick(null, 0, -3, 2 ** 52 - 2),
    blob: pick(null, Buffer.of(), Buffer.of(0, 1)),
    any: pick(null, 0, '', { a: [1] }),
    late: pick(null, 0, 2.5),
    more: pick(0, -7)
  })
  const put = (values) => present.encode('put-row', values)
  const patchStep = () => ({
    action: pick(0, 0, 0, 1, 2, below(10)), position: pick(2, 3, 4, 5, 12, below(18)), operand: put(row()).subarray(1)
  })
  const change = () => below(7)
    ? { message: put(row()), condition: below(9) ? 0 : 1, steps: below(2) ? some(2, patchStep) : [] }
    : { message: present.encode('delete-row', row()), condition: 0, steps: below(9) ? [] : [patchStep()] }
  return async () => {
    step++
    if (step === 1) return first.encode('set-schema', { parent: Buffer.alloc(32), text: first.text })
    if (step === 120) return first.encode('set-schema', { parent: first.hash, text: (present = second).text })
    if (step === 130) return second.encode('reindex')
    const stored = await (await view.records()).find('@t/row').toArray()
    const circle = stored.slice(below(3)).slice(0, 2 + below(2))
    const whole = pick(
      () => put(row()),
      () => first.encode('put-row', row()),
      () => present.encode('edit', [change()]),
      () => present.encode('edit', [change()]),
      () => present.encode('edit', some(3, change)),
      () => present.encode('edit', circle.map((own, i) => {
        const { seat, rank } = circle[(i + 1) % circle.length]
        const steps = below(2) ? [] : [{ action: 0, position: 2 }]
        return { message: put({ ...own, seat, rank }), condition: 0, steps }
      })),
      () => present.encode('once', {
        series: Buffer.alloc(16), writes: [{ number: below(20), messages: [present.encode('edit', [change()])] }]
      })
    )()
    return below(15) ? whole : whole.subarray(0, below(whole.length + 1))
  }
}

const about = 'From record-edit.js: random edits of a database of the second format, in the form of 07-models.json.'
record({ about, seeds: (process.env.SEEDS ?? '1 2').split(' ').map(Number), count: 200, operations })
