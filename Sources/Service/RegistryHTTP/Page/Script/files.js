'use strict'
// The files of a version, which can be downloaded, and those of a drive that no version pins.

/** @typedef {{ path: string, size?: number, link?: string, type?: string, lfs?: { oid: string } }} ModelFile */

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
  make('span', { className: 'soft', title: file.lfs ? 'SHA-256 ' + file.lfs.oid : '' }, size(file.size))))

/**
 * @param {Model} model
 * @param {Version} version
 * @returns {Child[]}
 */
function fileRows({ entry, files }, version) {
  if (!version.files) return [note('This version has no files.')]
  return pagedRows(files, (file) => {
    const path = file.path.split('/').map(encodeURIComponent).join('/')
    const href = [root, entry.name, 'resolve', version.id, path].join('/')
    const anchor = make('a', { href, dir: 'auto', download: '' }, file.path)
    // Files can be too large for the page's memory, so the browser itself must fetch them, and it sends no token.
    anchor.onclick = (event) => {
      if (!token) return
      event.preventDefault()
      get(modelPath(entry.name, 'link', version.id) + '/' + path).then(({ url }) => download(url)).catch(tell)
    }
    return fileRow(anchor, file)
  })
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
