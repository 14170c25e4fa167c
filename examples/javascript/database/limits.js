'use strict'

// compact-encoding reads some bytes that the other members ignore as undecodable. This node must ignore them, too.
const b4a = require('b4a')
const { c } = require('hyperschema/runtime')

/** @typedef {import('./code').Encoding} Encoding */

const maximumDepth = 256
const maximumWords = 1024

/** @type {WeakSet<object>} objects that are one value, whatever they have inside */
const leaves = new WeakSet()

/** @type {(encoding: Encoding, holds: (value: any) => boolean) => Encoding} */
const limited = (encoding, holds) => ({
  ...encoding,
  decode (state) {
    const value = encoding.decode(state)
    if (!holds(value)) throw new Error('The value is outside the limits of its type')
    return value
  }
})

/** @type {(encoding: Encoding) => Encoding} */
const leaf = (encoding) => limited(encoding, (value) => !(value instanceof Object) || !!leaves.add(value))

/** @type {(limit: number, first: Encoding, encoding: Encoding) => Encoding} Limits the number with which it begins. */
const startingBelow = (limit, first, encoding) => ({
  ...encoding,
  decode (state) {
    limited(first, (number) => number < limit).decode({ ...state })
    return encoding.decode(state)
  }
})

const safeUint = limited(c.uint, Number.isSafeInteger)

/** @param {Uint8Array} bytes */
function parseJSON (bytes) {
  const text = b4a.toString(bytes)
  if (!b4a.equals(b4a.from(text), bytes)) throw new Error('The JSON is not UTF-8')
  const value = JSON.parse(text)
  let depth = 0
  for (const [token] of text.matchAll(/"[^"\\]*(?:\\.[^"\\]*)*"|[[\]{}]/g)) {
    if (token[0] !== '"') depth += '[{'.includes(token) ? 1 : -1
    else if (/\p{Surrogate}/u.test(JSON.parse(token))) throw new Error('The JSON has half a character')
    if (depth > maximumDepth) throw new Error('The JSON is nested too deeply')
  }
  return value
}

/** Takes the place of compact-encoding in generated code. */
const primitives = {
  ...c,
  /** @type {(content: Encoding) => Encoding} One that claims more bytes than there are ends with them. */
  frame: (content) => ({
    ...c.frame(content),
    decode (state) {
      const length = safeUint.decode(state)
      const start = state.start
      state.start = Math.min(start + length, state.end)
      return c.decode(content, state.buffer.subarray(start, state.start))
    }
  }),
  // Hyperschema 1.23 began to write lists of bool as bits. In a database, they keep a byte for each item.
  bitarray: c.array(c.bool),
  json: leaf({ ...c.json, decode: (state) => parseJSON(c.uint8array.decode(state)) }),
  lexint: limited(startingBelow(0xff, c.uint8, c.lexint), (number) => number < 2 ** 32),
  bigint: startingBelow(maximumWords + 1, c.uint, c.bigint),
  date: leaf(c.date),
  ipAddress: leaf(c.ipAddress),
  ipv4Address: leaf(c.ipv4Address),
  ipv6Address: leaf(c.ipv6Address)
}

/** @type {(value: any, depth: number) => boolean} */
const isShallow = (value, depth) => typeof value !== 'object' || !value || b4a.isBuffer(value) || leaves.has(value) ||
  (depth < maximumDepth && Object.values(value).every((item) => isShallow(item, depth + 1)))

/** @type {(type: Encoding) => Encoding} For a whole request. Some values can be read but not written, such as 2^60. */
const storable = (type) => limited(type, (value) => isShallow(value, 0) && !!c.encode(type, value))

module.exports = { limited, parseJSON, primitives, safeUint, storable }
