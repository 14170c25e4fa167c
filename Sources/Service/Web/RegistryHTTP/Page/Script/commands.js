'use strict'
// Lines to paste into a shell. Names come from strangers, so each is quoted.

/**
 * A text as one word of a shell.
 * @param {string} word
 */
function shellWord(word) {
  if (/^[\w@:./][\w@:./=+,-]*$/.test(word)) return word
  if (!/[^ -~]/.test(word)) return '\'' + word.replaceAll('\'', '\'\\\'\'') + '\''
  // A terminal acts on control characters even between quotes, and other characters can hide what the line does.
  const bytes = [...new TextEncoder().encode(word)].map((byte) => {
    const character = String.fromCharCode(byte)
    return /[\w@:./ -]/.test(character) ? character : '\\' + byte.toString(8).padStart(3, '0')
  })
  return '$\'' + bytes.join('') + '\''
}

/**
 * A text for Python that means the same between the double quotes of a shell.
 * @param {string} word
 */
function pythonText(word) {
  /** @param {string} character */
  const escaped = (character) => '\\U' + Number(character.codePointAt(0)).toString(16).padStart(8, '0')
  return '\'' + word.replace(/[^\w@:./=+,-]/gu, escaped) + '\''
}

/**
 * A command with one argument, which must not pass for an option.
 * @type {(command: string, word: string) => string}
 */
const shellLine = (command, word) => command + (word.startsWith('-') ? ' -- ' : ' ') + shellWord(word)

/** @param {string} host */
const isLoopback = (host) => /^(localhost|127\.[\d.]+|\[::1\]|\[::ffff:127\.[\d.]+\])$/i.test(host)

/**
 * The node as `--server` takes it, with the address that reaches furthest.
 * @param {NodeState | null} state
 * @param {string} pageHost
 * @returns {{ server?: string, remark?: string }}
 */
function serverOf(state, pageHost) {
  const own = state && ownNode(state)
  if (!state || !own || !own.rpcKey) return { remark: 'The node has not reported its address.' }
  const addresses = (state.listening || []).map((address) => {
    const colon = address.lastIndexOf(':')
    const host = address.slice(0, colon)
    const isAny = host === '0.0.0.0' || host === '[::]'
    return { host: isAny ? pageHost : host, port: address.slice(colon), isOpen: !isLoopback(host) }
  })
  const best = addresses.find(({ host }) => !isLoopback(host)) || addresses.find(({ isOpen }) => isOpen) || addresses[0]
  const remedy = ' To let other machines connect, start the node with --listen 0.0.0.0:PORT.'
  if (!best) return { remark: 'The node listens on no TCP port, so hc-drive needs its Unix socket or a DHT.' + remedy }
  const remark = best.isOpen ? '' : 'The node listens only on loopback, so this works only on its machine.' + remedy
  return { server: own.rpcKey + '@' + best.host + best.port, remark }
}

/**
 * The call of the library that the files are made for.
 * @param {string[]} paths
 */
function pythonCall(paths) {
  /** @type {(module: string, name: string) => string} */
  const from = (module, name) => `from ${module} import ${name}; ${name}`
  if (paths.includes('modules.json')) return from('sentence_transformers', 'SentenceTransformer')
  if (paths.includes('model_index.json')) return from('diffusers', 'DiffusionPipeline') + '.from_pretrained'
  const hasWeights = paths.some((path) => /\.safetensors$|^pytorch_model.*\.bin$/.test(path))
  if (hasWeights && paths.includes('config.json')) return from('transformers', 'AutoModel') + '.from_pretrained'
  return from('huggingface_hub', 'snapshot_download')
}

/**
 * @typedef {{ title: string, line?: string, remark?: string }} Command
 * @param {Model} model
 * @param {URL} address That of the page.
 * @returns {Command[]}
 */
function hubCommands({ entry, version, revision, files }, address) {
  if (!version) return []
  const { kind, id: name } = hubName(entry.name)
  const paths = files.items.map(({ path }) => path)
  const endpoint = 'HF_ENDPOINT=' + shellWord(address.href.replace(/\/$/, '')) + ' '
  const call = kind === 'models' ? pythonCall(paths) : 'from datasets import load_dataset; load_dataset'
  const python = call + '(' + pythonText(name) + ', revision=' + pythonText(revision) + ')'
  const chosen = ' --revision' + (revision.startsWith('-') ? '=' : ' ') + shellWord(revision)
  const type = kind === 'models' ? '' : ' --repo-type dataset'
  /** @type {Command[]} */
  const commands = [
    { title: 'Python', line: endpoint + 'python -c "' + python + '"' },
    { title: 'hf', line: endpoint + 'hf download ' + shellWord(name) + type + chosen }
  ]
  if (type || !paths.some((path) => /\.gguf$/i.test(path))) return commands
  const llama = version.branches.includes('main') ? { line: endpoint + 'llama-server -hf ' + shellWord(name) }
    : { remark: 'llama.cpp can download only the branch main.' }
  return [...commands, { title: 'llama.cpp', ...llama }, ollamaCommand(name, version, revision, address)]
}

/**
 * @param {string} name
 * @param {Version} version
 * @param {string} revision
 * @param {URL} address
 * @returns {Command}
 */
function ollamaCommand(name, version, revision, address) {
  const title = 'Ollama'
  const refs = [...version.branches, ...version.tags]
  const ref = [revision, ...refs].find((ref) => refs.includes(ref) && /^\w[\w.-]*$/.test(ref))
  if (address.pathname !== '/') return { title, remark: 'Ollama cannot use a server whose URL has a path.' }
  if (!name.includes('/')) return { title, remark: 'Ollama needs a model name of the form owner/model.' }
  if (!ref) return { title, remark: 'Ollama needs a branch or tag whose name has only letters, digits and _.-' }
  const source = shellWord(address.host + '/' + name + (ref === 'main' ? '' : ':' + ref))
  const line = 'ollama pull ' + (address.protocol === 'http:' ? '--insecure ' : '') + source
  return { title, line, remark: token ? 'Ollama sends no token, so the server must allow anonymous reads.' : '' }
}

/**
 * @param {Model} model
 * @param {ReturnType<serverOf>} node
 * @returns {Command}
 */
function driveCommand({ entry: { name }, version, revision }, { server, remark }) {
  const folder = name.slice(name.lastIndexOf('/') + 1).replace(/[^\w.-]+/g, '-').replace(/^[.-]+/, '') || 'model'
  const ref = version && version.upstream ? 'upstream/' + revision.slice(0, 40) : revision
  const source = shellWord('model:' + name + (version ? '@' + ref : ''))
  const line = server && `hc-drive get --server ${shellWord(server)} ${source} -o ${folder}`
  const doubt = line && !version ? 'This command works only if the node has the drive. ' : ''
  const isClosed = nodeState && (nodeState.private || nodeState.private === null)
  const key = line && isClosed ? 'Add --identity FILE, with a key that may read. ' : ''
  return { title: 'hc-drive', line, remark: doubt + key + (remark || '') }
}

/** @param {Model} model */
function commandPanel(model) {
  const address = new URL(root)
  const node = serverOf(nodeState, address.hostname)
  const commands = [...hubCommands(model, address), ...isLimited ? [] : [driveCommand(model, node)]]
  /** @param {string} words */
  const remark = (words) => make('p', { className: 'soft small' }, words)
  const title = hubName(model.entry.name).kind === 'models' ? 'Use this model' : 'Use this data set'
  return make('section', { className: 'card' }, make('h3', {}, title),
    token && model.version && remark('Set HF_TOKEN to your token first.'),
    ...commands.map((command) => commandBlock(command.title, command.line, command.remark)),
    isLoopback(address.hostname) && (model.version || !node.remark) &&
      remark('These commands use the address of this page, which is reachable only from this machine.'))
}

/**
 * @param {string} title
 * @param {string} [line]
 * @param {string} [remark]
 */
function commandBlock(title, line, remark) {
  const code = make('code', {}, line)
  const button = make('button', { type: 'button', ariaLabel: 'Copy: ' + title }, 'Copy')
  button.onclick = async () => {
    const selected = getSelection()
    if (selected) selected.selectAllChildren(code)
    // Only pages with TLS, or of this machine, have the newer way.
    const isCopied = navigator.clipboard
      ? await navigator.clipboard.writeText(line || '').then(() => true, () => false) : document.execCommand('copy')
    button.textContent = isCopied ? 'Copied' : 'Selected'
    setTimeout(() => { button.textContent = 'Copy' }, 1500)
  }
  return make('div', { className: 'command' }, bar(make('span', {}, title), line && button),
    line && make('pre', {}, code), remark && make('p', { className: 'soft small' }, remark))
}
