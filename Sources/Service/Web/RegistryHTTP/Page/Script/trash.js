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
      note(deletions.length ? 'Deleted items can be restored, with their ids and tags, until they expire.'
        : 'The trash is empty.'),
      ...deletions.map((deletion) => deletionCard(deletion, deletions.filter(({ name }) => name === deletion.name))))
    tell()
  } catch (error) {
    tell(error)
  }
}

/**
 * What the page of a model says if the version that the address names, or the model, is in the trash; else nothing.
 * @param {string} name
 * @param {boolean} isModelMissing
 * @returns {Promise<Child[]>}
 */
async function trashOf(name, isModelMissing) {
  if (!name) return []
  const revision = place().get('model.version')
  /** @type {(query: Record<string, string>) => Promise<Deletion[]>} */
  const find = (query) => get('/api/trash?' + new URLSearchParams(query)).catch(() => [])
  const [all, [ofVersion]] = await Promise.all([find({ name }), revision ? find({ name, revision }) : []])
  const deletion = ofVersion || isModelMissing && all.find(({ wholeModel }) => wholeModel)
  if (!deletion) return []
  const subject = ofVersion ? 'version' : hubName(name).kind === 'models' ? 'model' : 'data set'
  return [make('p', { className: 'bad' }, `This ${subject} is in the trash.`), deletionCard(deletion, all)]
}

/**
 * @param {Deletion} deletion
 * @param {Deletion[]} all Those of the same name.
 */
function deletionCard(deletion, all) {
  const { name, time, expiry, versions, wholeModel, id, message } = deletion
  const whole = 'The ' + (hubName(name).kind === 'models' ? 'model' : 'data set') + ', with '
  const needsModel = !wholeModel && all.some((other) => other.wholeModel && other.time > time)
  return make('section', { className: 'card deletion' }, make('strong', {}, foreign(name)),
    make('p', {}, make('span', { className: 'key' }, id.slice(0, 12)), ' ', foreign(message)),
    make('p', { className: 'soft small' }, (wholeModel ? whole : '') + counted(versions, 'version') + ' · ' +
      size(deletion.size) + ' · deleted ', moment(time), ' · expires ', moment(expiry)),
    needsModel && make('p', { className: 'soft small' }, 'The model was deleted later. Restore the model first.'),
    deletion.writable && isHubName(name) && make('button',
      { type: 'button', ariaLabel: `Undelete ${name} ${abridged(id)}`, onclick: () => askToUndelete(deletion) },
      'Undelete…'),
    !isLimited && commandBlock('To restore, run on a node',
      shellLine('hc-drive undelete', wholeModel && all.length === 1 ? name : name + '@' + id.slice(0, 12))))
}

/** @param {Deletion} deletion */
function askToUndelete({ name, id: revision, versions, wholeModel }) {
  const { kind, id } = hubName(name)
  const input = make('input', { placeholder: id, autocomplete: 'off', spellcheck: false })
  const what = wholeModel ? [foreign(id), ' with its ' + counted(versions, 'version')]
    : [counted(versions, 'version') + ' of ', foreign(id)]
  const parts = [
    make('p', {}, 'Clients will be able to load ', ...what, ' again.'),
    make('label', {}, wholeModel ? 'Under another name (optional) ' : 'Into another model (optional) ', input)
  ]
  const change = async () => {
    const [type, typed] = [kind === 'models' ? 'model' : 'dataset', input.value.trim()]
    // A name without an owner stays with the model's owner.
    const toRepo = !typed || typed.includes('/') ? typed : id.slice(0, id.indexOf('/') + 1) + typed
    const back = await post('/api/repos/undelete', { name: id, type, revision, toRepo }).catch((error) => {
      // The node's advice names the parameter for which the dialog has its field.
      if (error instanceof Refusal) error.message = error.message.replace('; toRepo names ', '; enter ')
      throw error
    })
    const href = '#' + new URLSearchParams({ entry: back.entry })
    return [`Restored ${counted(back.versions.length, 'version')} of `, make('a', { href }, foreign(back.name)), '.']
  }
  confirmChange('Undelete ' + id, 'Undelete', async () => ({ parts, change }))
}
