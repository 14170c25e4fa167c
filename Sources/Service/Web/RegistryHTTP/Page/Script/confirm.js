'use strict'
// The dialog that asks before the page changes anything.

/**
 * Asks whether to make a change, and makes it. A refusal appears in the dialog, which then stays open.
 * @param {string} title
 * @param {Child[]} parts What will happen, and any fields.
 * @param {string} verb The text of the button that agrees.
 * @param {() => Promise<Child[]>} change Makes the change, and returns the words that report it.
 */
function confirmChange(title, parts, verb, change) {
  const failure = make('p', { className: 'bad', ariaLive: 'assertive', hidden: true })
  const agree = make('button', {}, verb)
  // The focus starts on Cancel, so that a second press of Enter changes nothing.
  const cancel = make('button', { type: 'button', autofocus: true }, 'Cancel')
  const form = make('form', {}, make('h2', {}, title), ...parts, failure, bar(cancel, agree))
  const dialog = make('dialog', { ariaLabel: title }, form)
  cancel.onclick = () => dialog.close()
  dialog.addEventListener('cancel', (event) => { if (cancel.disabled) event.preventDefault() })
  dialog.onclose = () => dialog.remove()
  form.onsubmit = async (event) => {
    event.preventDefault()
    agree.disabled = cancel.disabled = failure.hidden = true
    try {
      report(...await change())
      dialog.close()
    } catch (error) {
      const isUncertain = !(error instanceof Refusal) || error.status > 500 && !error.hasText
      fill(failure, explain(error), isUncertain && ' The change may still have been made.')
      failure.hidden = !dialog.open
      if (!dialog.open) tell(error)
    }
    agree.disabled = cancel.disabled = false
    isListOld = true
    reload()
  }
  report()
  document.body.append(dialog)
  dialog.showModal()
}

/**
 * Shows what a change has done; without words, removes the last report.
 * @param {Child[]} words
 */
function report(...words) {
  fill($('done'), ...words)
  $('done').hidden = !words.length
}
