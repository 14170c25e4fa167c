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
 * @property {boolean} writable Whether the token may bring it back.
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
 * What the page of a model says if the model, or the version that the address names, is in the trash; else nothing.
 * @param {string} name
 * @param {string | null} revision
 * @returns {Promise<Child[]>}
 */
async function trashOf(name, revision) {
  /** @type {Deletion[]} */
  const all = await get('/api/trash?' + new URLSearchParams({ name, ...revision && { revision } })).catch(() => [])
  const deletion = name && all.find(({ wholeModel }) => wholeModel || revision)
  if (!deletion) return []
  const subject = revision ? 'version' : hubName(name).kind === 'models' ? 'model' : 'data set'
  return [make('p', { className: 'bad' }, `This ${subject} is in the trash.`), deletionCard(deletion, all)]
}

/**
 * @param {Deletion} deletion
 * @param {Deletion[]} all Those of the same name, the newest first.
 */
function deletionCard(deletion, all) {
  const { name, time, expiry, versions, wholeModel, id, message } = deletion
  const whole = 'The ' + (hubName(name).kind === 'models' ? 'model' : 'data set') + ', with '
  const needsModel = !wholeModel && all.slice(0, all.indexOf(deletion)).some((other) => other.wholeModel)
  return make('section', { className: 'card deletion' }, make('strong', {}, foreign(name)),
    make('p', {}, make('span', { className: 'key' }, id.slice(0, 12)), ' ', foreign(message)),
    make('p', { className: 'soft small' }, (wholeModel ? whole : '') + counted(versions, 'version') + ' · ' +
      size(deletion.size) + ' · deleted ', moment(time), ' · expires ', moment(expiry)),
    needsModel && make('p', { className: 'soft small' }, 'Its model was deleted later: bring that back first.'),
    deletion.writable && isHubName(name) && make('button',
      { type: 'button', ariaLabel: `Undelete ${name} ${abridged(id)}`, onclick: () => askToUndelete(deletion) },
      'Undelete…'),
    !isLimited && commandBlock('Bring it back, on a node',
      shellLine('hc-drive undelete', wholeModel && all.length === 1 ? name : name + '@' + id.slice(0, 12))))
}

/** @param {Deletion} deletion */
function askToUndelete({ name, id: revision, versions, wholeModel }) {
  const { kind, id } = hubName(name)
  const input = make('input', { placeholder: id, autocomplete: 'off', spellcheck: false })
  const what = wholeModel ? [foreign(id), ' with its ' + counted(versions, 'version')]
    : [counted(versions, 'version') + ' of ', foreign(id)]
  confirmChange('Undelete', [
    make('p', {}, 'Clients will be able to load ', ...what, ' again.'),
    make('label', {}, wholeModel ? 'Under another name, if you want ' : 'Into another model, if you want ', input)
  ], 'Undelete', async () => {
    const type = kind === 'models' ? 'model' : 'dataset'
    const back = await post('/api/repos/undelete', { name: id, type, revision, toRepo: input.value.trim() })
    const href = '#' + new URLSearchParams({ entry: back.entry })
    return [make('a', { href }, foreign(back.name)), ` has ${counted(back.versions.length, 'version')} back.`]
  })
}
