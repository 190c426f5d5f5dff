// Asks the user, and tells what came of an action.

import { explain } from './api.js';
import { h } from './dom.js';
import { markFocus } from './focus.js';

const status = /** @type {HTMLElement} */ (document.getElementById('status'));

/** @type {{ queue?: string }} replaced with each view */
let view = {};

/**
 * Ends what belongs to the last view: its message and its dialog.
 * @param {string} [queue] the id of the next view's queue
 */
export function changeView(queue) {
  view = { queue };
  say('');
  document.querySelector('dialog')?.close();
}

/** @returns {() => boolean} whether the present view is still shown */
export function watchView() {
  const watched = view;
  return () => view === watched;
}

/**
 * Tells the user something, until the next view.
 * @param {string} text
 * @param {boolean} isBad
 */
export function say(text, isBad = false) {
  status.textContent = text;
  status.className = isBad ? 'bad' : '';
}

/** @param {string} text */
export const isSaid = (text) => status.textContent === text;

/**
 * Runs an action, says what came of it, and has the page refreshed. If the user has left its view, the message names its queue.
 * @param {() => Promise<string>} action
 */
export async function act(action) {
  const begun = view;
  const [text, isBad] = await action().then((result) => /** @type {const} */ ([result, false]), (error) => /** @type {const} */ ([explain(error), true]));
  if (view === begun || text) {
    say(view !== begun && begun.queue ? `Queue ${begun.queue}: ${text}` : text, isBad);
  }
  dispatchEvent(new Event('acted'));
}

/** The input for the reason of an action. */
export const reasonInput = () => h('input', { required: true, maxLength: 300, pattern: '.*\\S.*', title: 'Type more than spaces' });

/**
 * Asks for a reason and other values in a dialog. It stays while its view is refreshed, and ends with that view.
 * @param {string} id of the queue
 * @param {string | HTMLElement[]} question
 * @param {string} button
 * @param {Record<string, Field>} more
 * @param {(confirm: HTMLButtonElement) => Content} [preview] shown above the buttons
 * @returns {Promise<Record<string, string> | null>} null if the user cancels
 */
export function ask(id, question, button, more = {}, preview) {
  /** @type {[string, Field][]} */
  const fields = [['reason', ['Reason, for the audit log', reasonInput()]], ...Object.entries(more)];
  const confirm = h('button', { className: 'go' }, button);
  const restoreFocus = markFocus();
  return new Promise((resolve) => {
    const dialog = h('dialog', { ariaLabel: `${button}, in queue ${id}`, onclose: () => {
      dialog.remove();
      restoreFocus();
      resolve(dialog.returnValue === 'go' ? Object.fromEntries(fields.map(([name, [, input]]) => [name, input.value.trim()]).filter(([, value]) => value)) : null);
    } });
    dialog.append(h('form', { onsubmit: (event) => {
      event.preventDefault();
      dialog.close('go');
    } }, h('h2', {}, 'Queue ', id), typeof question === 'string' ? h('p', {}, question) : question, fields.map(([, [label, input]]) => h('label', {}, label, input)),
    preview?.(confirm), h('p', {}, confirm, ' ', h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel'))));
    // A second click may have asked for another plan.
    document.querySelector('dialog')?.close();
    document.body.append(dialog);
    dialog.showModal();
    fields[0][1][1].focus();
  });
}
