'use strict'
// Numbers, sizes and times as people read them.

/**
 * @param {number} count
 * @param {string} noun
 */
const counted = (count, noun, plural = noun + 's') => count.toLocaleString('en') + ' ' + (count === 1 ? noun : plural)

/**
 * "a, b and c"
 * @param {string[]} words
 */
const listed = (words) => [words.slice(0, -1).join(', '), ...words.slice(-1)].filter(Boolean).join(' and ')

/** @param {number} bytes */
function size(bytes) {
  const step = Math.min(4, Math.floor(Math.log2(bytes || 1) / 10))
  return Number((bytes / 1024 ** step).toFixed(1)) + ' ' + ['B', 'KiB', 'MiB', 'GiB', 'TiB'][step]
}

/** @param {number} milliseconds */
function duration(milliseconds) {
  if (milliseconds < 60000) return Math.floor(milliseconds / 1000) + ' s'
  const minutes = Math.round(milliseconds / 60000)
  if (minutes >= 2880) return Math.round(minutes / 1440) + ' days'
  return minutes < 120 ? minutes + ' min' : Math.round(minutes / 60) + ' h'
}

/**
 * A time in the reader's zone.
 * @param {string} time
 * @param {Intl.DateTimeFormatOptions} form
 */
function moment(time, form = { dateStyle: 'medium', timeStyle: 'short' }) {
  const date = new Date(time)
  if (isNaN(date.getTime())) return foreign(time)
  return make('time', { dateTime: time, title: time }, date.toLocaleString(undefined, form))
}

/** @param {string} time */
const day = (time) => moment(time, { dateStyle: 'medium' })

/**
 * A key or an id of which the beginning is enough.
 * @param {string} key
 */
const abridged = (key) => key.slice(0, 12)
