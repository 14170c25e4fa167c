'use strict'
// Elements. All texts from the database and its schema go into the page as text nodes, never as markup.

/** @typedef {Node | string | null | undefined | false} Child */

/** @param {string} id */
const $ = (id) => /** @type {HTMLElement} */ (document.getElementById(id))

/** @param {string} id */
const control = (id) => /** @type {HTMLInputElement} */ ($(id))

/** @param {Child[]} children */
const present = (children) => /** @type {(Node | string)[]} */ (children.filter(Boolean))

/**
 * An element with properties and children.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Partial<HTMLElementTagNameMap[Tag]>} properties
 * @param {Child[]} children
 */
function make(tag, properties, ...children) {
  const element = document.createElement(tag)
  Object.assign(element, properties)
  element.append(...present(children))
  return element
}

/**
 * Replaces the children of an element, unless they look the same: that would drop the focus and the selection.
 * @param {HTMLElement} element
 * @param {Child[]} children
 */
function fill(element, ...children) {
  const wanted = make('div', {}, ...children).childNodes
  const known = element.childNodes
  if (wanted.length === known.length && [...wanted].every((node, index) => node.isEqualNode(known[index]))) return
  element.replaceChildren(...wanted)
}

/** @param {Child[]} words */
const note = (...words) => make('p', { className: 'soft' }, ...words)

/** @param {Child[]} parts */
const bar = (...parts) => make('div', { className: 'bar' }, ...parts)

/**
 * A stranger's text, whose direction must not reach the words around it.
 * @param {string} words
 */
const foreign = (words) => make('bdi', {}, words)

/**
 * A link to an address from a stranger, which the caller has checked.
 * @param {string} href
 * @param {Child[]} words
 */
const outsideLink = (href, ...words) =>
  make('a', { href, title: href, rel: 'noopener noreferrer nofollow ugc', target: '_blank' }, ...words)

/**
 * Titles and values; those without a value are left out.
 * @param {[string, Child][]} pairs
 */
function facts(pairs) {
  return make('dl', {}, ...pairs.filter(([, value]) => value).flatMap(([title, value]) =>
    [make('dt', {}, title), make('dd', { dir: 'auto' }, value)]))
}

/**
 * @param {[value: string, title: string][]} choices
 * @param {string} chosen
 */
const options = (choices, chosen) =>
  choices.map(([value, title]) => make('option', { value, defaultSelected: value === chosen }, title))

/**
 * @template Item
 * @param {Item[]} items
 * @param {number} count How many a page has.
 * @param {Paged<Item>['more']} [more] What follows them.
 * @returns {Paged<Item>}
 */
function inPages(items, count, more) {
  const rest = items.slice(count)
  return { items: items.slice(0, count), more: rest.length ? async () => inPages(rest, count, more) : more }
}

/**
 * A list of rows, and a button that adds the next page as long as there is one.
 * @template Item
 * @param {Paged<Item>} page
 * @param {(item: Item) => Child} row
 */
function pagedRows(page, row) {
  const rows = make('ul', { className: 'rows' }, ...page.items.map(row))
  const button = make('button', { type: 'button', hidden: !page.more }, 'Show more')
  button.onclick = async () => {
    button.disabled = true
    try {
      if (page.more) page = await page.more()
      rows.append(...present(page.items.map(row)))
      button.hidden = !page.more
    } catch (error) {
      tell(error)
    }
    button.disabled = false
  }
  return [rows, button]
}
