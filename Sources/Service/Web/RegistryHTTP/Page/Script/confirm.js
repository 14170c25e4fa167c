'use strict'
// The dialog that asks before the page changes anything.

/**
 * @typedef {object} Proposal
 * @property {Child[]} parts What will happen, and any fields.
 * @property {() => Promise<Child[]>} change Makes the change, and returns the words that report it.
 */

/**
 * Asks whether to make a change, and makes it. A refusal appears in the dialog, which then stays open.
 * @param {string} title Names the model, since a late refusal may appear over another page.
 * @param {string} verb The text of the button that agrees.
 * @param {() => Promise<Proposal>} propose Reads the present state: at the start, and after a conflict.
 */
function confirmChange(title, verb, propose) {
  const body = make('div', {})
  const progress = make('p', { className: 'soft progress', ariaLive: 'polite' })
  const failure = make('p', { className: 'bad', ariaLive: 'assertive' })
  const agree = make('button', {}, verb)
  // The focus starts on Cancel, so that a second press of Enter changes nothing.
  const cancel = make('button', { type: 'button', autofocus: true }, 'Cancel')
  const form = make('form', {}, make('h2', {}, title), body, progress, failure, bar(cancel, agree))
  const dialog = make('dialog', { ariaLabel: title }, form)
  /** @type {Proposal | undefined} */
  let proposal

  /**
   * Runs a request, and says what the dialog waits for unless the answer comes at once.
   * @type {(words: string, work: () => Promise<void>) => Promise<void>}
   */
  const waitFor = async (words, work) => {
    const timer = setTimeout(() => fill(progress, words), 700)
    agree.disabled = true
    await work()
    clearTimeout(timer)
    fill(progress)
    agree.disabled = cancel.disabled = false
  }

  const showProposal = async () => {
    proposal = await propose().catch((error) => void fill(failure, explain(error)))
    body.replaceChildren(...present(proposal ? proposal.parts : []))
    agree.hidden = !proposal
    cancel.textContent = proposal ? 'Cancel' : 'Close'
    const field = body.querySelector('input')
    if (field && field.required) field.focus()
  }

  /** @param {Proposal} agreed */
  const carryOut = async ({ change }) => {
    cancel.disabled = true
    fill(failure)
    try {
      report(...await change())
      dialog.close()
    } catch (error) {
      const isUncertain = !(error instanceof Refusal) || error.status > 500 && !error.hasText
      const words = explain(error) + (isUncertain ? ' The change may still have been made.' : '')
      if (!dialog.open) return report(make('span', { className: 'bad' }, title + ': ' + words))
      // With the old state as its condition, every further attempt would fail, too.
      if (error instanceof Refusal && [409, 412].includes(error.status)) await showProposal()
      if (proposal) fill(failure, words)
    }
  }

  cancel.onclick = () => dialog.close()
  dialog.addEventListener('cancel', (event) => { if (cancel.disabled) event.preventDefault() })
  dialog.onclose = () => dialog.remove()
  form.onsubmit = async (event) => {
    event.preventDefault()
    const agreed = proposal
    if (!agreed || agree.disabled) return
    await waitFor('Waiting for a majority of the nodes to confirm the change. That can take a minute.',
      () => carryOut(agreed))
    isListOld = true
    reload()
  }
  clearMessages()
  document.body.append(dialog)
  dialog.showModal()
  waitFor('Waiting for the node…', showProposal)
}

/**
 * Shows what has become of a change; without words, removes the last report.
 * @param {Child[]} words
 */
function report(...words) {
  fill($('done'), ...words)
  $('done').hidden = !words.length
}

function clearMessages() {
  report()
  tell()
}

/** A dialog or a message belongs to the place at which it appeared. A change that was sent still gets its report. */
function leavePlace() {
  document.querySelectorAll('dialog').forEach((dialog) => dialog.close())
  clearMessages()
}
