'use strict'
// The pictures of a card. Only files of its own version are loaded, by requests that can have the token.

const pictureLimits = { count: 100, size: 16 << 20, side: 2048 }

/**
 * The description of a picture, which the picture replaces if it can be shown.
 * @param {HTMLElement} source
 * @param {Card} card
 */
function picture(source, card) {
  const [address, alt] = [source.dataset.src || '', source.getAttribute('alt') || '']
  const standIn = make('span', { className: 'absent', title: 'Not shown: ' + address }, alt || 'picture')
  // A card that was written for another hub names its own files by their addresses there.
  const far = address.match(/^https?:\/\/[^/]+\/(?:datasets\/)?(.+?)\/(?:resolve|raw|blob)\/[^/]+\/(.+)/)
  const file = card.files.get(cardPath(far && far[1] === hubName(card.model.entry.name).id ? far[2] : address))
  if (!file || file.kept === false) return standIn
  if (!/\.(png|jpe?g|gif|webp|avif|svg)$/i.test(file.path) || Number(file.size) > pictureLimits.size) return standIn
  card.loads.push(async () => {
    const reply = await ask(filePath(card.model.entry.name, card.version, file.path))
    if (!reply.ok) return
    const shown = await (/\.svg$/i.test(file.path) ? drawnPicture : plainPicture)(await reply.blob(), alt)
    for (const side of /** @type {const} */ (['height', 'width'])) {
      const [, count, unit] = (source.getAttribute(side) || '').match(/^(\d{1,4})(px|%)?$/) || []
      // With both, a picture that has to shrink would be squeezed.
      if (count) Object.assign(shown.style, { width: 'auto', height: 'auto', [side]: count + (unit || 'px') })
    }
    standIn.replaceWith(shown)
  })
  return standIn
}

/** @type {Card | null} The last card whose pictures were asked for. */
let pictured = null
/** @type {string[]} The browser keeps their bytes until it is told. */
const pictureAddresses = []

/**
 * One after the other, since a browser has few connections to a server, and the page needs them, too.
 * @param {Card} card
 */
async function loadPictures(card) {
  pictured = card
  pictureAddresses.splice(0).forEach(URL.revokeObjectURL)
  for (const load of card.loads.slice(0, pictureLimits.count)) if (pictured === card) await load().catch(() => {})
}

/**
 * @param {string} src
 * @param {string} alt
 * @returns {Promise<HTMLImageElement>}
 */
const loadedImage = (src, alt) => new Promise((done, onerror) => {
  const image = make('img', { alt, onerror, src })
  image.onload = () => done(image)
})

/**
 * With this type, a browser shows any format of pixels, and never takes the bytes for a document.
 * @param {Blob} bytes
 * @param {string} alt
 */
function plainPicture(bytes, alt) {
  const address = URL.createObjectURL(new Blob([bytes], { type: 'image/png' }))
  pictureAddresses.push(address)
  return loadedImage(address, alt)
}

/**
 * An SVG would run its scripts in a tab of its own, so the page gets only its pixels, which have no address.
 * @param {Blob} bytes
 * @param {string} alt
 */
async function drawnPicture(bytes, alt) {
  const image = await loadedImage('data:image/svg+xml,' + encodeURIComponent(await bytes.text()), alt)
  // One that states only its proportions has the browser's default size, and is meant to fill the line.
  const isSized = image.width !== 300 && image.height !== 150
  const [width, height] = [image.width || 300, image.height || 150].map((side) => isSized ? side : 2.5 * side)
  const scale = Math.min(2, pictureLimits.side / Math.max(width, height))
  const canvas = make('canvas', { width: width * scale, height: height * scale, ariaLabel: alt })
  canvas.setAttribute('role', 'img')
  canvas.style.width = width + 'px'
  const context = /** @type {CanvasRenderingContext2D} */ (canvas.getContext('2d'))
  context.drawImage(image, 0, 0, canvas.width, canvas.height)
  return canvas
}
