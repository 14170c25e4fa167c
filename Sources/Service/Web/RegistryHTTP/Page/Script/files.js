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

/** @param {ModelFile} file */
const fileSize = (file) => file.size !== undefined &&
  make('span', { className: 'soft', title: file.lfs ? 'SHA-256 ' + file.lfs.oid : '' },
    file.kept === false && make('span', { className: 'chip mark' }, 'not kept here'), size(file.size))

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
  const items = files.map((/** @type {ModelFile} */ file) => ({ ...file, path: file.path.slice(1) }))
  return { items, more: next ? () => drivePage(key, next) : undefined }
}

/** @param {ModelFile} file */
const driveRow = (file) =>
  make('li', {}, bar(foreign(file.path + (file.link ? ' → ' + file.link : '')), fileSize(file)))

/**
 * @param {Entry} entry
 * @returns {Promise<Child[]>}
 */
async function driveRows(entry) {
  try {
    const page = await drivePage(entry.driveKey, '')
    // Folders need the whole list.
    return page.more ? pagedRows(page, driveRow) : await browse(entry.name, page.items)
  } catch (error) {
    if (!isMissing(error)) throw error
    return [note('The files are not shown, because ' + explain(error) + '.')]
  }
}
