'use strict'
// What was deleted and can still be brought back.

/**
 * @typedef {object} Deletion
 * @property {string} name
 * @property {string} time
 * @property {string} expiry
 * @property {number} versions
 * @property {boolean} wholeModel
 * @property {string} id Of the version that stands for it.
 * @property {string} message
 * @property {number} size
 */

async function showTrash() {
  try {
    /** @type {Deletion[]} */
    const deletions = await get('/api/trash')
    fill($('trash'), make('h2', {}, 'Trash'),
      note(deletions.length ? 'What is here can be brought back, with its ids and tags, until it expires.'
        : 'The trash is empty.'),
      ...deletions.map((deletion) => deletionCard(deletion, deletions.filter(({ name }) => name === deletion.name))))
    tell()
  } catch (error) {
    tell(error)
  }
}

/**
 * @param {Deletion} deletion
 * @param {Deletion[]} all Those of the same name, the newest first.
 */
function deletionCard(deletion, all) {
  const { name, time, expiry, versions, wholeModel, id, message } = deletion
  const whole = 'The ' + (hubName(name).kind === 'models' ? 'model' : 'data set') + ', with '
  const needsModel = !wholeModel && all.slice(0, all.indexOf(deletion)).some((other) => other.wholeModel)
  return make('section', { className: 'card' }, make('strong', {}, foreign(name)),
    make('p', {}, make('span', { className: 'key' }, id.slice(0, 12)), ' ', foreign(message)),
    make('p', { className: 'soft small' }, (wholeModel ? whole : '') + counted(versions, 'version') + ' · ' +
      size(deletion.size) + ' · deleted ', moment(time), ' · expires ', moment(expiry)),
    commandBlock('Bring it back, on a node',
      shellLine('hc-drive undelete', wholeModel && all.length === 1 ? name : name + '@' + id.slice(0, 12)),
      needsModel ? 'Its model was deleted later: bring that back first.' : ''))
}
