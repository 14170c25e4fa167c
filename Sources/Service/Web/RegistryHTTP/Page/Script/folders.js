'use strict'
// The Files tab: one folder at a time, or one file with its preview.

const previewByteCount = 256 << 10

/** @param {string} path */
const pathLink = (path) => link({ 'model.tab': 'files', 'model.path': path })

/**
 * @param {string} name
 * @param {ModelFile[]} files
 * @param {Version} [version] Without one, the node lists the files but does not serve them.
 * @returns {Promise<Child[]>}
 */
async function browse(name, files, version) {
  const path = (place().get('model.path') || '').replace(/\/$/, '')
  const parts = path.split('/')
  const trail = make('div', { className: 'trail' }, make('a', { href: pathLink('') }, 'All files'),
    ...parts.flatMap((part, index) => [' / ', make('a',
      index < parts.length - 1 ? { href: pathLink(parts.slice(0, index + 1).join('/')) } : {}, foreign(part))]))
  const file = files.find((file) => file.path === path)
  if (file && version) {
    return [bar(trail, make('span', { className: 'whole' }, fileSize(file), ' · ',
      fileLink(name, version, path, 'Download'))), await preview(name, version, file)]
  }
  const items = folderItems(files, path && path + '/')
  if (!items.length) return path ? [trail, note('There is no such file or folder.')] : [note('There are no files.')]
  return [path && trail, ...pagedRows(inPages(items, 200), ([title, inner]) => {
    const anchor = make('a', { href: pathLink((path && path + '/') + title) }, foreign(title))
    if (title.endsWith('/')) {
      const total = counted(inner.length, 'file') + ' · ' + size(inner.reduce((sum, file) => sum + (file.size || 0), 0))
      return make('li', {}, bar(make('strong', {}, anchor), make('span', { className: 'soft' }, total)))
    }
    if (!version) return driveRow({ ...inner[0], path: title })
    const arrow = Object.assign(fileLink(name, version, inner[0].path, '↓'),
      { className: 'download', title: 'Download', ariaLabel: 'Download ' + title })
    return make('li', {}, bar(anchor, make('span', {}, fileSize(inner[0]), arrow)))
  })]
}

/**
 * The names in a folder, each with its files. Those of folders come first, and end with a slash.
 * @param {ModelFile[]} files
 * @param {string} prefix
 */
function folderItems(files, prefix) {
  /** @type {Map<string, ModelFile[]>} */
  const items = new Map()
  for (const file of files.filter(({ path }) => path.startsWith(prefix))) {
    const title = file.path.slice(prefix.length).replace(/\/.*/s, '/')
    const inner = items.get(title)
    if (inner) inner.push(file); else items.set(title, [file])
  }
  return [...items].sort(([a], [b]) => Number(b.endsWith('/')) - Number(a.endsWith('/')))
}

/** @type {(name: string, version: Version, file: ModelFile) => Promise<Child>} */
async function preview(name, version, file) {
  // Looking at a mirror must not make it fetch.
  if (file.kept === false) return note('No preview: only the upstream has this file.')
  if (!file.size) return note('This file is empty.')
  if (file.size > previewByteCount) return note(`No preview: this file is larger than ${size(previewByteCount)}.`)
  const reply = await ask(filePath(name, version, file.path))
  if (!reply.ok) await bodyOf(reply)
  const bytes = new Uint8Array(await reply.arrayBuffer())
  try {
    const words = new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    if (!bytes.includes(0)) return make('pre', { className: 'preview', tabIndex: 0 }, make('code', {}, words))
  } catch {
    // The note says so.
  }
  return note('No preview: this file is not UTF-8 text.')
}
