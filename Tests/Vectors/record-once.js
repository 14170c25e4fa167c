'use strict'

// Records 08-once.json.
const { record, registry } = require('./recorder')

function operations ({ below, pick, some }) {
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
  return () => {
    const whole = below(8) ? once(0) : part(1)
    return below(12) ? whole : whole.subarray(0, below(whole.length + 1))
  }
}

const about = 'From record-once.js: random operations once, with short generations, in the form of 07-models.json.'
record({ about, seeds: [1, 2, 3, 4], count: 120, operations })
