// Asks the user, and tells what came of an action.

import { explain } from './api.js';
import { h } from './dom.js';

const status = /** @type {HTMLElement} */ (document.getElementById('status'));

/**
 * Tells the user something, until the next page.
 * @param {string} text
 * @param {boolean} isBad
 */
export function say(text, isBad = false) {
  status.textContent = text;
  status.className = isBad ? 'bad' : '';
}

/**
 * Runs an action, says what came of it, and has the page refreshed.
 * @param {() => Promise<string>} action
 */
export async function act(action) {
  try {
    say(await action());
  }
  catch (error) {
    say(explain(error), true);
  }
  dispatchEvent(new Event('acted'));
}

/**
 * Asks for a reason and other values in a dialog, which stays while the page behind it changes.
 * @param {string | HTMLElement[]} question
 * @param {string} button
 * @param {Record<string, Field>} more
 * @param {(confirm: HTMLButtonElement) => Content} [preview] shown above the buttons
 * @returns {Promise<Record<string, string> | null>} null if the user cancels
 */
export function ask(question, button, more = {}, preview) {
  /** @type {[string, Field][]} */
  const fields = [['reason', ['Reason, for the audit log', h('input', { required: true, maxLength: 300 })]], ...Object.entries(more)];
  const confirm = h('button', { className: 'go' }, button);
  return new Promise((resolve) => {
    const dialog = h('dialog', { ariaLabel: typeof question === 'string' ? question : button, onclose: () => {
      dialog.remove();
      resolve(dialog.returnValue === 'go' ? Object.fromEntries(fields.map(([name, [, input]]) => [name, input.value.trim()]).filter(([, value]) => value)) : null);
    } });
    dialog.append(h('form', { onsubmit: (event) => {
      event.preventDefault();
      dialog.close('go');
    } }, typeof question === 'string' ? h('p', {}, question) : question, fields.map(([, [label, input]]) => h('label', {}, label, input)),
    preview?.(confirm), h('p', {}, confirm, ' ', h('button', { type: 'button', onclick: () => dialog.close() }, 'Cancel'))));
    document.body.append(dialog);
    dialog.showModal();
  });
}
