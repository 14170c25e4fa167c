'use strict'

// Makes the code of a definition while the node runs, with the builders of Hyperschema and HyperDB.
const fs = require('fs')
const os = require('os')
const path = require('path')
const vm = require('vm')
const c = require('compact-encoding')
const Builder = require('hyperdb/builder')
const Types = require('./fields')
const { primitives, storable } = require('./limits')

/**
 * @typedef {object} Code
 * @property {(type: string) => Encoding} encoding
 * @property {Types} types
 * @property {any} database what HyperDB calls a definition
 *
 * @typedef {object} Encoding as in compact-encoding
 * @property {(state: State, value: any) => void} preencode
 * @property {(state: State, value: any) => void} encode
 * @property {(state: State) => any} decode
 *
 * @typedef {{ start: number, end: number, buffer: Uint8Array }} State
 */

/**
 * @param {object} schema the content of schema.json
 * @param {object} database the content of db.json
 * @returns {Code}
 */
function generate (schema, database) {
  requireOnlyData([schema, database])
  const types = new Types(schema, database)
  const { schema: plain, codecs } = types.forBuilder()
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'definition-'))
  /** @type {(file: string, modules: Record<string, object>) => any} */
  const run = (file, modules) => {
    const module = { exports: {} }
    const text = fs.readFileSync(path.join(folder, file), 'utf8')
    vm.compileFunction(text, ['module', 'require'])(module, (/** @type {string} */ name) => modules[name] ?? codecs)
    return module.exports
  }
  try {
    Builder.toDisk(Builder.from(plain, database), folder)
    const messages = run('messages.js', { 'hyperschema/runtime': { c: primitives } })
    const tables = run('index.js', { 'hyperdb/runtime': types.runtime, './messages.js': messages })
    /** @type {(type: string) => Encoding} */
    const find = (type) => type[0] === '@' ? messages.getStruct(type) : primitives[type]
    return { encoding: (type) => storable(find(types.target(type))), types, database: tables }
  } finally {
    fs.rmSync(folder, { recursive: true })
  }
}

const numbers = new Set(['version', 'offset', 'id', 'flagsPosition'])
const code = new Set(['trigger', 'map', 'external', 'versions', 'namespaces', 'unsafe', 'versionField'])

/**
 * Any writer can append a definition, and the builders copy parts of it into code as they are. So it must have nothing
 * that could end a comment or a text there, and nothing that names code.
 *
 * @param {unknown} value
 * @param {string} [member] the name under which the value stands
 */
function requireOnlyData (value, member = '') {
  if (value === null) return
  const isCode = code.has(member) || (numbers.has(member) && !Number.isSafeInteger(value))
  if (isCode || (typeof value === 'string' && /[\\\n\r\u2028\u2029]|^__proto__$/.test(value))) {
    throw new Error(`it has ${JSON.stringify(value)}${member && ' as ' + member}`)
  }
  if (typeof value !== 'object') return
  for (const [name, item] of Object.entries(value)) requireOnlyData(item, Array.isArray(value) ? '' : name)
}

/**
 * Some releases of Hyperschema write lists of bool in another way, or misread uint1 to uint7. With one of them, this
 * node would sign another view than the others. Any later definition may have such types, so it must not even start.
 */
function requireSameEncoding () {
  const fields = [{ name: 'small', type: 'uint2', version: 1 }, { name: 'list', type: '@test/list', version: 1 }]
  const schema = [
    { name: 'list', namespace: 'test', array: true, type: 'bool' },
    { name: 'sample', namespace: 'test', fields }
  ]
  const sample = generate({ version: 1, schema }, { version: 1, offset: 0, schema: [] }).encoding('@test/sample')
  const value = { small: 2, list: [true, false, true] }
  const bytes = c.encode(sample, value)
  if (bytes.join() === '6,3,1,0,1' && JSON.stringify(c.decode(sample, bytes)) === JSON.stringify(value)) return
  throw new Error('This release of hyperschema encodes records unlike the other members: install hyperschema@1.22')
}

requireSameEncoding()

module.exports = generate
