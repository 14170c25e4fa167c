'use strict'
// Requests to the node, and the token that they may need.

/**
 * @template Item
 * @typedef {{ items: Item[], more?: () => Promise<Paged<Item>> }} Paged
 */

// A proxy may show the node below any path, and other nodes beside it.
const root = location.origin + location.pathname.replace(/\/+$/, '')
let token = sessionStorage.getItem('token ' + root) || ''

/** Whether the token is limited to some models. Only the hub answers such a token, so the page asks nothing else. */
let isLimited = false
/** The token of which `isLimited` is known. */
let checkedToken = ''

/** How many answers have shown the node's own state, because no majority has confirmed it. */
let unconfirmedCount = 0

/** An answer that says no. */
class Refusal extends Error {
  /**
   * @param {number} status
   * @param {{ error?: string, code?: string }} body
   */
  constructor(status, body) {
    super(body.error || 'The server answers with the status ' + status + '.')
    this.status = status
    this.code = body.code
    /** False for the answer of a proxy. */
    this.hasText = Boolean(body.error)
  }
}

/** @param {unknown} error */
const isMissing = (error) => error instanceof Refusal && error.status === 404

/** @param {unknown} error */
const explain = (error) => error instanceof Refusal ? error.message : 'The server does not answer.'

/**
 * Under a name that the node was not told, reading needs a token, too.
 * @param {Response} reply
 */
const needsToken = async (reply) => reply.status === 401 ||
  reply.status === 403 && (await reply.clone().json().catch(() => ({}))).code === 'FOREIGN_HOST'

/** @param {Response} reply */
const lacksConfirmation = async (reply) => reply.status === 203 ||
  (reply.headers.get('X-HF-Warning') || '').startsWith('no majority ') ||
  reply.status === 404 && (await reply.clone().json().catch(() => ({}))).code === 'NOT_FOUND_UNCONFIRMED'

/**
 * @param {string} path
 * @param {AbortSignal} [signal]
 * @param {Record<string, string>} fields
 * @param {string} [body] Makes the request a POST.
 */
async function ask(path, signal, fields = {}, body) {
  const sent = token
  const headers = token ? { Authorization: 'Bearer ' + token, ...fields } : fields
  const reply = await fetch(root + path, { headers, signal, body, method: body ? 'POST' : 'GET' })
  if (await lacksConfirmation(reply)) {
    unconfirmedCount++
    isListOld = true
  }
  const isRefused = await needsToken(reply)
  const { error } = isRefused ? await reply.clone().json().catch(() => ({})) : { error: '' }
  if (isRefused && sent === token) {
    const reason = /^this token /.test(error) ? 'T' + error.slice(1) : 'The server does not know this token'
    $('gate').hidden = false
    $('stay-out').hidden = true
    if (headers.Authorization) $('gate').children[0].textContent = reason
  }
  return reply
}

/**
 * @param {Response} reply
 * @returns {Promise<any>}
 */
async function bodyOf(reply) {
  if (!reply.ok) throw new Refusal(reply.status, await reply.json().catch(() => ({})))
  return reply.json()
}

/**
 * @param {string} path
 * @param {AbortSignal} [signal]
 */
const get = (path, signal) => ask(path, signal).then(bodyOf)

/**
 * @param {string} path
 * @param {object} body
 */
const post = (path, body) =>
  ask(path, undefined, { 'Content-Type': 'application/json' }, JSON.stringify(body)).then(bodyOf)

/**
 * The query of the next page of a list, if it has one. The rest of `Link` is not used, so that the token stays here.
 * @param {Response} reply
 */
const nextQuery = (reply) => ((reply.headers.get('Link') || '').match(/<[^>?]*(\?[^>]*)>\s*;\s*rel="?next/) || [])[1]

/**
 * @template Item
 * @param {string} path
 * @param {(body: any) => Item[]} items
 * @returns {Promise<Paged<Item>>}
 */
async function getPage(path, items) {
  const reply = await ask(path)
  const next = nextQuery(reply)
  const more = next ? () => getPage(path.split('?')[0] + next, items) : undefined
  return { items: items(await bodyOf(reply)), more }
}

/**
 * Shows why a request has failed; without an error, that all is well again.
 * @param {unknown} [error]
 */
function tell(error) {
  if (error instanceof DOMException && error.name === 'AbortError') return
  // The form for the token says that already.
  const isQuiet = !error || error instanceof Refusal && error.status === 401
  $('notice').hidden = isQuiet
  $('notice').textContent = isQuiet ? '' : explain(error)
}

/** Brings `isLimited` up to date with the token, and returns it. */
async function checkLimit() {
  const sent = token
  if (sent === checkedToken) return isLimited
  const reply = await ask('/api/whoami-v2')
  const isOfTeam = reply.ok && Boolean((await reply.json()).auth.accessToken.readPrefixes)
  if (sent !== token) return isLimited
  isLimited = isOfTeam
  // A database that is no registry has no hub. A token that is refused may be granted later.
  if (reply.ok || reply.status === 404) checkedToken = sent
  return isLimited
}

/** Opens the form for a token where reading needs none, since changes always need one. */
function signIn() {
  $('gate').children[0].textContent = 'Your token'
  $('gate').hidden = $('stay-out').hidden = false
  showStatus()
  scrollTo(0, 0)
  $('token').focus()
}

function cancelSignIn() {
  control('token').value = ''
  $('gate').hidden = true
  showStatus()
  $('sign-in').focus()
}

function takeToken() {
  // No token has other characters, and a browser would not send them.
  token = control('token').value.trim().replace(/[^!-~]/g, '?')
  sessionStorage.setItem('token ' + root, token)
  $('gate').hidden = true
}

/** Forgets the token, and all that the page has loaded with it. */
function signOut() {
  sessionStorage.removeItem('token ' + root)
  location.reload()
}
