'use strict'
// The card of a model. The node has cleaned its HTML; the page does not rely on that.

/**
 * @typedef {object} Card
 * @property {Model} model
 * @property {Version} version
 * @property {Map<string, ModelFile>} files By their paths.
 * @property {Map<string, HTMLElement>} targets What its links can lead to. Ids would clash with those of the page.
 * @property {(() => Promise<void>)[]} loads One for each picture that is to be shown.
 */

/** The elements that a card may have. Its headings stand below those of the page. */
const cardElements = new Map([
  ...('a b blockquote br caption code dd del details div dl dt em hr i img ins kbd li mark ol p pre s small strong ' +
    'sub summary sup table tbody td tfoot th thead tr u ul').split(' ').map(
    (tag) => /** @type {[string, string]} */ ([tag, tag])),
  ['h1', 'h3'], ['h2', 'h4'], ['h3', 'h5'], ['h4', 'h6'], ['h5', 'h6'], ['h6', 'h6']
])
const cardAttributes = Object.entries({ start: /^\d{1,9}$/, colspan: /^\d\d?$/, rowspan: /^\d\d?$/, open: /^$/ })

/** @type {{ path: string, body: HTMLElement | null } | null} The last card that was loaded. */
let knownCard = null

/** @param {Model} model */
const cardFile = ({ files }) => files.items.find(({ path }) => path === 'README.md')

/**
 * The text of a card; null if there is nothing to see, or if the node would have to ask its upstream.
 * @param {Model} model
 * @param {Version} version
 */
async function cardBody(model, version) {
  const file = cardFile(model)
  if (!file || file.kept === false) return null
  const path = modelPath(model.entry.name, 'card', version.id)
  if (knownCard && knownCard.path === path) return knownCard.body
  // A document from this parser runs and loads nothing, and none of its nodes enters the page.
  const { body } = new DOMParser().parseFromString((await get(path)).html, 'text/html')
  knownCard = { path, body: (body.textContent || '').trim() || body.querySelector('img') ? body : null }
  return knownCard.body
}

/**
 * A card that cannot be read counts, so that its tab says why.
 * @type {(model: Model, version: Version) => Promise<boolean>}
 */
const hasCard = async (model, version) =>
  subsetsOf(model).length > 0 || cardBody(model, version).then(Boolean, (error) => !isMissing(error))

/**
 * @param {Model} model
 * @param {Version} version
 * @returns {Promise<Child[]>}
 */
async function cardOf(model, version) {
  const body = await cardBody(model, version).catch((error) => isMissing(error) ? null : Promise.reject(error))
  const tables = dataSetTables(model)
  const file = cardFile(model)
  if (file && file.kept === false) {
    return [...tables, note('Only the upstream has the card so far. To see the model card here, download ',
      fileLink(model.entry.name, version, file.path, file.path), '.')]
  }
  if (!body) return tables.length ? tables : [note('This version has no model card (README.md).')]
  const files = new Map(model.files.items.map((file) => [file.path, file]))
  /** @type {Card} */
  const card = { model, version, files, targets: new Map(), loads: [] }
  const copy = make('div', { className: 'readme', dir: 'auto' }, copyChildren(body, card, 0))
  loadPictures(card)
  return [...tables, copy]
}

/**
 * Builds anew what is allowed. Other elements are left out with all that they hold.
 * @param {Node} parent
 * @param {Card} card
 * @param {number} depth
 */
function copyChildren(parent, card, depth) {
  const copies = document.createDocumentFragment()
  for (const node of parent.childNodes) {
    const tag = node instanceof HTMLElement && cardElements.get(node.localName)
    if (node instanceof Text || tag && depth > 50) copies.append(node.textContent || '')
    else if (tag) copies.append(tag === 'img' ? picture(node, card) : copyElement(node, tag, card, depth))
  }
  return copies
}

/**
 * @param {HTMLElement} source
 * @param {string} tag
 * @param {Card} card
 * @param {number} depth
 * @returns {HTMLElement}
 */
function copyElement(source, tag, card, depth) {
  const copy = tag === 'a' ? cardLink(source, card) : document.createElement(tag)
  const align = source.getAttribute('align')
  if (align === 'center' || align === 'right') copy.className = align
  for (const [name, form] of cardAttributes) {
    const value = source.getAttribute(name)
    if (value !== null && form.test(value)) copy.setAttribute(name, value)
  }
  for (const name of [source.dataset.anchor, /^h\d/.test(tag) && source.textContent]) {
    if (name && !card.targets.has(targetName(name))) card.targets.set(targetName(name), copy)
  }
  copy.append(copyChildren(source, card, depth + 1))
  return copy
}

/**
 * Hubs differ in how they name a heading, but all keep its letters and digits.
 * @param {string} words
 */
const targetName = (words) => words.toLowerCase().replace(/[^\p{L}\p{N}]/gu, '')

/**
 * @param {HTMLElement} source
 * @param {Card} card
 */
function cardLink(source, card) {
  const href = source.getAttribute('href') || ''
  if (/^(https?:\/\/|mailto:)/i.test(href)) return outsideLink(href)
  if (href.startsWith('#')) {
    const anchor = make('a', { href: link({}) })
    anchor.onclick = (event) => {
      event.preventDefault()
      const target = card.targets.get(targetName(decoded(href)))
      if (target) target.scrollIntoView()
    }
    return anchor
  }
  const path = cardPath(source.dataset.href || '')
  if (card.files.has(path)) return fileLink(card.model.entry.name, card.version, path)
  const folder = path.replace(/\/?$/, '/')
  const isFolder = path && card.model.files.items.some((file) => file.path.startsWith(folder))
  return make('a', isFolder ? { href: pathLink(folder) } : {})
}

/**
 * The path in the version that a relative address means. It is only ever looked up in the list of files.
 * @param {string} address
 */
function cardPath(address) {
  return decoded(address.replace(/[?#].*/s, '')).replace(/^(\.?\/)+/, '')
}

/** @param {string} address */
function decoded(address) {
  try {
    return decodeURIComponent(address)
  } catch {
    return address
  }
}
