'use strict'
// What was deleted and can still be brought back.

/** @typedef {{ name: string, time: string, expiry: string, versions: number, wholeModel: boolean }} Deletion */

async function showTrash() {
  try {
    /** @type {Deletion[]} */
    const deletions = await get('/api/trash')
    fill($('trash'), make('h2', {}, 'Trash'),
      note(deletions.length ? 'What is here can be brought back, with its ids and tags, until it expires.'
        : 'The trash is empty.'),
      ...deletions.map((deletion) => deletionCard(deletion, deletions.find(({ name }) => name === deletion.name))))
    tell()
  } catch (error) {
    tell(error)
  }
}

/**
 * @param {Deletion} deletion
 * @param {Deletion | undefined} newest That of the same name, with which the command begins.
 */
function deletionCard(deletion, newest) {
  const { name, time, expiry, versions, wholeModel } = deletion
  const whole = 'The ' + (hubName(name).kind === 'models' ? 'model' : 'data set') + ', with '
  return make('section', { className: 'card' }, make('strong', {}, foreign(name)),
    make('p', { className: 'soft small' }, (wholeModel ? whole : '') + counted(versions, 'version') + ' · deleted ',
      moment(time), ' · expires ', moment(expiry)),
    commandBlock('Bring it back, on a node', shellLine('hc-drive undelete', name), deletion === newest ? ''
      : 'That begins with the newest deletion. For this one alone, add @ and an id that hc-drive trash lists.'))
}
