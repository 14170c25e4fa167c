'use strict'
// The card of a model. The node has cleaned its HTML; the page does not rely on that.

/** The elements that a card may have. Its headings stand below those of the page. */
const cardElements = new Map([
  ...'p blockquote ul ol li pre code hr br em strong del a table thead tbody tr th td'.split(' ').map(
    (tag) => /** @type {[string, string]} */ ([tag, tag])),
  ['h1', 'h3'], ['h2', 'h4'], ['h3', 'h5'], ['h4', 'h6'], ['h5', 'h6'], ['h6', 'h6']
])

/**
 * @param {string} name
 * @param {Version} version
 * @returns {Promise<Child[]>}
 */
async function cardOf(name, version) {
  try {
    const { html } = await get(modelPath(name, 'card', version.id))
    // A document from this parser runs and loads nothing, and none of its nodes enters the page.
    const { body } = new DOMParser().parseFromString(html, 'text/html')
    return [make('div', { className: 'readme', dir: 'auto' }, ...copyChildren(body, 0))]
  } catch (error) {
    if (!isMissing(error)) throw error
    return [note('This version has no card. A file README.md would be shown here.')]
  }
}

/**
 * Builds anew what is allowed. Other elements are left out with all that they hold.
 * @param {Node} parent
 * @param {number} depth
 * @returns {Child[]}
 */
function copyChildren(parent, depth) {
  const copies = document.createDocumentFragment()
  for (const node of parent.childNodes) {
    const tag = node instanceof HTMLElement && cardElements.get(node.localName)
    if (node instanceof Text || tag && depth > 50) copies.append(node.textContent || '')
    else if (tag) copies.append(copyElement(node, tag, depth))
  }
  return [copies]
}

/**
 * @param {HTMLElement} source
 * @param {string} tag
 * @param {number} depth
 */
function copyElement(source, tag, depth) {
  const copy = document.createElement(tag)
  const [href, align, start] = ['href', 'align', 'start'].map((name) => source.getAttribute(name) || '')
  if (tag === 'a' && /^(https?:\/\/|mailto:)/i.test(href)) {
    Object.assign(copy, { href, title: href, rel: 'noopener noreferrer nofollow ugc', target: '_blank' })
  }
  if (align === 'center' || align === 'right') copy.className = align
  if (tag === 'ol' && /^\d{1,9}$/.test(start)) copy.setAttribute('start', start)
  copy.append(...present(copyChildren(source, depth + 1)))
  return copy
}
