'use strict'

// Makes the code of a definition while the node runs, with the builders of Hyperschema and HyperDB.
const fs = require('fs')
const os = require('os')
const path = require('path')
const vm = require('vm')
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
module.exports = function generate (schema, database) {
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
