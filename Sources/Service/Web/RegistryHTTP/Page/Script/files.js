'use strict'
// The files of a version, which can be downloaded, and those of a drive that no version pins.

/**
 * @typedef {object} ModelFile
 * @property {string} path
 * @property {number} [size]
 * @property {string} [link]
 * @property {string} [type]
 * @property {boolean} [kept] False for a file of a mirror that was not fetched yet.
 * @property {{ oid: string }} [lfs]
 */

/** @type {{ key: string, page: Paged<ModelFile> } | null} The files of the last version that was shown. */
let knownFiles = null

/**
 * @param {string} name
 * @param {Version} version
 */
async function filesOf(name, version) {
  const key = modelPath(name, 'tree', version.id) + '?recursive=true'
  if (knownFiles && knownFiles.key === key) return knownFiles.page
  const page = await getPage(key, (/** @type {ModelFile[]} */ all) => all.filter(({ type }) => type === 'file'))
  knownFiles = { key, page }
  return page
}

/**
 * @param {Child} title
 * @param {ModelFile} file
 */
const fileRow = (title, file) => make('li', {}, bar(title, file.size !== undefined &&
  make('span', { className: 'soft', title: file.lfs ? 'SHA-256 ' + file.lfs.oid : '' },
    file.kept === false && make('span', { className: 'chip mark' }, 'not kept here'), size(file.size))))

/**
 * @param {Model} model
 * @param {Version} version
 * @returns {Child[]}
 */
function fileRows({ entry, files }, version) {
  if (!files.items.length) return [note('This version has no files.')]
  return pagedRows(files, (file) => fileRow(fileLink(entry.name, version, file.path, foreign(file.path)), file))
}

/** @param {string} path */
const encodedPath = (path) => path.split('/').map(encodeURIComponent).join('/')

/** @type {(name: string, version: Version, path: string) => string} */
function filePath(name, version, path) {
  const { kind, id } = hubName(name)
  return [kind === 'models' ? '' : '/datasets', id, 'resolve', commitId(version), encodedPath(path)].join('/')
}

/** @type {(name: string, version: Version, path: string, ...words: Child[]) => HTMLElement} */
function fileLink(name, version, path, ...words) {
  const anchor = make('a', { href: root + filePath(name, version, path), download: '' }, ...words)
  // Files can be too large for the page's memory, so the browser itself must fetch them, and it sends no token.
  anchor.onclick = (event) => {
    if (!token) return
    event.preventDefault()
    const asked = modelPath(name, 'link', commitId(version)) + '/' + encodedPath(path)
    get(asked).then(({ url }) => download(url)).catch(tell)
  }
  return anchor
}

/** @param {string} address */
function download(address) {
  const { href, protocol } = new URL(address, root + '/')
  if (protocol === 'http:' || protocol === 'https:') make('a', { href, download: '' }).click()
}

/**
 * @param {string} key
 * @param {string} after
 * @returns {Promise<Paged<ModelFile>>}
 */
async function drivePage(key, after) {
  const { files, next } = await get('/drives/' + key + '?' + new URLSearchParams({ after, limit: '1000' }))
  return { items: files, more: next ? () => drivePage(key, next) : undefined }
}

/**
 * @param {Entry} entry
 * @returns {Promise<Child[]>}
 */
async function driveRows(entry) {
  try {
    const page = await drivePage(entry.driveKey, '')
    if (!page.items.length) return [note('The drive is empty.')]
    return pagedRows(page, (file) =>
      fileRow(foreign(file.path.slice(1) + (file.link ? ' → ' + file.link : '')), file))
  } catch (error) {
    if (!isMissing(error)) throw error
    return [note('The files are not shown, because ' + explain(error) + '.')]
  }
}
