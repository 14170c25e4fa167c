'use strict'
// Where the branches of a model point, and the buttons that promote a version or roll a branch back.

/**
 * @typedef {{ name: string, targetCommit: string }} Ref
 * @typedef {{ branches: Ref[], tags: Ref[] }} Refs
 * @typedef {{ name: string, commit: string, tags: string[] }} BranchSummary
 */

/**
 * The cell of a list: each branch with a tag of its version, or else with the version's id.
 * @param {BranchSummary[]} branches
 */
function branchCell(branches) {
  const shown = branches.slice(0, 4).map(({ name, commit, tags }) =>
    make('span', { className: 'chip branch', title: name + ' is at ' + commit }, foreign(name), ' ',
      make('span', { className: 'soft' }, foreign(tags[0] || commit.slice(0, 7)))))
  return shown.length > 0 && make('div', { className: 'chips' }, ...shown, branches.length > shown.length && '…')
}

/**
 * A version by its id, with its tags and the first line of its message where the page knows them.
 * @param {Model} model
 * @param {string} id
 */
function versionWords({ versions, refs }, id) {
  const tags = (refs ? refs.tags : []).filter(({ targetCommit }) => targetCommit === id).map(({ name }) => name)
  const { message } = versions.items.find((version) => version.id === id) || { message: '' }
  const words = [...tags.slice(0, 3), message.split('\n')[0].slice(0, 80)].filter(Boolean).join(', ')
  return make('span', {}, make('span', { className: 'key' }, abridged(id)),
    ...words ? [' (', foreign(words), ')'] : [])
}

/** @param {Model} model */
function branchPanel(model) {
  const { refs, version, isWritable, isAbsent } = model
  if (!refs || !version) return null
  /** @type {(words: string, ariaLabel: string, onclick: () => void) => Child} */
  const button = (words, ariaLabel, onclick) =>
    isWritable && make('button', { type: 'button', ariaLabel, onclick }, words)
  return make('section', { className: 'card', id: 'branches' }, make('h3', {}, 'Branches'),
    ...refs.branches.map(({ name, targetCommit }) => bar(
      make('span', {}, make('span', { className: 'chip branch', dir: 'auto' }, name), ' ', commitLink(targetCommit)),
      button('Roll back…', `Roll back ${name} of ${model.entry.name}`, () => askToRollBack(model, name)))),
    // The label names the version, so that the panel is drawn again, with a new button, for another version.
    !isAbsent && button('Promote this version…', `Promote ${abridged(version.id)} of ${model.entry.name}`,
      () => askToPromote(model, version.id)))
}

/**
 * Moves a branch, unless somebody else has moved the branch since the page has read its version.
 * @param {Model} model
 * @param {string} branch
 * @param {string | undefined} from Undefined for a new branch.
 * @param {string} to
 * @returns {Promise<Child[]>}
 */
async function moveBranch(model, branch, from, to) {
  const condition = from && { overwrite: true, parentCommit: from }
  await post(modelPath(model.entry.name, 'branch', branch), { startingPoint: to, ...condition })
  return ['The branch ', foreign(branch), ' of ', foreign(hubName(model.entry.name).id), ' is at ',
    versionWords(model, to), ' now.']
}

/**
 * Why a version cannot be promoted to a branch of this name; empty if it can. The node has the last word.
 * @param {string} branch
 * @param {string} id
 * @param {Refs} refs
 */
function obstacleToPromotion(branch, id, { branches, tags }) {
  if (!branch) return 'Enter the name of a branch.'
  if (tags.some(({ name }) => name === branch)) return 'A tag has this name, and a tag cannot be moved.'
  if (branches.some(({ name, targetCommit }) => name === branch && targetCommit === id)) {
    return 'The branch is at this version already.'
  }
  if (!/^(?!-)[\w./+-]{1,128}$/.test(branch)) {
    return 'A name may have up to 128 letters, digits and the characters ._-/+ and must not begin with a dash.'
  }
  // A browser takes these names for steps in the path of the request.
  if (/^\.\.?$/.test(branch)) return 'A name cannot be one or two dots.'
  const isLikeId = /^[0-9a-f]+$/i.test(branch) && branch.length >= (/^\d+$/.test(branch) ? 21 : 12)
  return isLikeId ? 'This name is not allowed, because it looks like the id of a version.' : ''
}

/**
 * @param {Model} shown
 * @param {string} id
 */
function askToPromote(shown, id) {
  const input = make('input', { required: true, autocomplete: 'off', spellcheck: false })
  input.setAttribute('list', 'branch-names')
  confirmChange('Promote a version of ' + hubName(shown.entry.name).id, 'Promote', async () => {
    /** @type {Refs} */
    const refs = await get(modelPath(shown.entry.name, 'refs'))
    const model = { ...shown, refs }
    const others = refs.branches.filter(({ targetCommit }) => targetCommit !== id)
    const effect = note()
    const origin = () => (refs.branches.find(({ name }) => name === input.value.trim()) || {}).targetCommit
    const showEffect = input.oninput = () => {
      const [obstacle, from] = [obstacleToPromotion(input.value.trim(), id, refs), origin()]
      input.setCustomValidity(obstacle)
      fill(effect, ...obstacle ? [obstacle]
        : from ? ['This moves the branch away from ', versionWords(model, from), '.'] : ['This makes a new branch.'])
    }
    showEffect()
    return {
      parts: [
        make('p', {}, 'Clients that load the branch will get ', versionWords(model, id), '.'),
        make('label', {}, 'Branch ', input),
        make('datalist', { id: 'branch-names' }, ...others.map(({ name }) => make('option', { value: name }))), effect
      ],
      change: () => moveBranch(model, input.value.trim(), origin(), id)
    }
  })
}

/**
 * @param {Model} model
 * @param {string} branch
 */
function askToRollBack(model, branch) {
  confirmChange('Roll back a branch of ' + hubName(model.entry.name).id, 'Roll back', async () => {
    /** @type {{ commit: string, previous: string }} */
    const { commit, previous } = await get(modelPath(model.entry.name, 'rollback', branch))
    return {
      parts: [
        make('p', {}, 'The branch ', foreign(branch), ' is at ', versionWords(model, commit), '.'),
        make('p', {}, 'Clients that load the branch will get ', versionWords(model, previous), ' again.')
      ],
      change: () => moveBranch(model, branch, commit, previous)
    }
  })
}
