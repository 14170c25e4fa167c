'use strict'

// What the second format of a definition adds: types with ?, and keys with numbers and dates.
const runtime = require('hyperdb/runtime')
const { primitives } = require('./limits')

/**
 * @typedef {import('./code').Encoding} Encoding
 * @typedef {{ name: string, type: string, array?: boolean, required?: boolean }} Field
 */

const { IndexEncoder } = runtime
const { UINT } = IndexEncoder
const namespace = '?'

/** @type {(first: Encoding, content: Encoding) => Encoding} 0 for none, or 1 and the value. */
const marked = (first, content) => {
  /** @type {(step: 'preencode' | 'encode') => Encoding['encode']} */
  const write = (step) => (state, value) => {
    const isThere = value !== null && value !== undefined
    first[step](state, isThere ? 1 : 0)
    if (isThere) content[step](state, value)
  }
  return {
    preencode: write('preencode'),
    encode: write('encode'),
    decode (state) {
      // Older records end before a newer field.
      const mark = state.start < state.end ? first.decode(state) : 0
      if (mark > 1) throw new Error('A value is neither present nor missing')
      return mark === 1 ? content.decode(state) : null
    }
  }
}

const bits = new DataView(new ArrayBuffer(8))

/** @type {(make: (number: number) => unknown) => Encoding} The bits of a float64, made to sort as numbers do. */
const sorting = (make) => {
  /** @type {(step: 'preencode' | 'encode') => Encoding['encode']} */
  const write = (step) => (state, value) => {
    bits.setFloat64(0, Number(value) || 0)
    const [high, low] = [bits.getUint32(0), bits.getUint32(4)]
    for (const half of high >>> 31 ? [~high, ~low] : [high | 1 << 31, low]) UINT[step](state, half >>> 0)
  }
  return marked(UINT, {
    preencode: write('preencode'),
    encode: write('encode'),
    decode (state) {
      const [high, low] = [UINT.decode(state), UINT.decode(state)]
      bits.setUint32(0, high >>> 31 ? high ^ 1 << 31 : ~high)
      bits.setUint32(4, high >>> 31 ? low : ~low)
      return make(bits.getFloat64(0))
    }
  })
}

const [number, date] = [sorting(Number), sorting((time) => new Date(time))]
/** @type {Map<string, Encoding>} */
const ordered = new Map([['int', number], ['float32', number], ['float64', number], ['date', date]])

/** The types and keys of one definition. */
module.exports = class Types {
  /**
   * @param {any} schema the content of schema.json
   * @param {any} database the content of db.json
   */
  constructor (schema, database) {
    this.schema = schema
    /** @type {any[]} */
    this.entries = database.schema
    /** @type {Map<string, any>} */
    this.named = new Map(schema.schema.map((/** @type {any} */ type) => [`@${type.namespace}/${type.name}`, type]))
  }

  /** @type {(name: string) => string} Behind any aliases. */
  target (name) { return this.named.get(name)?.alias ? this.target(this.named.get(name).alias) : name }

  /** @type {(type: string) => Field[]} */
  fields (type) { return this.named.get(this.target(type))?.fields ?? [] }

  /** @type {(type: string) => string | undefined} The type of the values of a map. */
  content (type) { return this.named.get(this.target(type))?.value }

  /** @type {(type: string) => boolean} */
  isEnum (type) { return !!this.named.get(type)?.enum }

  /** The schema for the builder, in which a type with ? is an external one that is always written, and their codecs. */
  forBuilder () {
    /** @type {Record<string, Encoding>} */
    const codecs = {}
    /** @param {Field} field */
    const plain = (field) => {
      if (!field.type.endsWith('?')) return field
      const name = field.type.slice(0, -1)
      codecs[name] = marked(primitives.uint8, /** @type {any} */ (primitives)[name])
      return { ...field, type: `@${namespace}/${name}`, required: true }
    }
    const types = this.schema.schema.map((/** @type {any} */ type) =>
      type.fields ? { ...type, fields: type.fields.map(plain) } : type)
    const externals = Object.keys(codecs).map((name) => ({ name, namespace, external: name }))
    const namespaces = externals.length > 0 ? [{ name: namespace, external: 'codecs' }] : undefined
    return { schema: { ...this.schema, namespaces, schema: [...externals, ...types] }, codecs }
  }

  /** Takes the place of hyperdb/runtime in generated code. */
  get runtime () {
    const types = this
    return {
      ...runtime,
      IndexEncoder: class extends IndexEncoder {
        /**
         * @param {Encoding[]} encodings
         * @param {{ prefix: number }} options
         */
        constructor (encodings, options) {
          super(types.keyTypes(options.prefix).map((type, i) => ordered.get(type.replace('?', '')) ??
            (type.endsWith('?') ? marked(UINT, IndexEncoder.lookup(type.slice(0, -1))) : encodings[i])), options)
        }
      }
    }
  }

  /** @type {(id: number) => string[]} The types of the fields in the keys of a collection or an index. */
  keyTypes (id) {
    const entry = this.entries.find((entry) => entry.id === id)
    const owner = this.entries.find(({ namespace, name }) => `@${namespace}/${name}` === entry.collection) ?? entry
    /** @type {string[]} */
    const paths = entry === owner || entry.unique ? entry.key : [...entry.key, ...owner.key]
    return paths.map((path) => this.target(path.split('.').reduce(
      (type, name) => this.fields(type).find((field) => field.name === name)?.type ?? '', owner.schema)))
  }
}
