// Shows what a merge or purge would do, and starts it.

import { act } from './actions.js';
import { Failure, send } from './api.js';
import { bar, h, show } from './dom.js';
import { number, plain, some } from './words.js';

/**
 * How far a count has come.
 * @param {number} scanned
 * @param {number} toScan
 */
export function counting(scanned, toScan) {
  const text = `Counting: ${number(scanned)} of ${number(toScan)} records read. These figures are partial.`;
  return [h('p', {}, text), bar(text, [['done', scanned], ['rest', toScan - scanned]])];
}

/**
 * Requests a plan until it is complete.
 * @param {string} id
 * @param {Record<string, string>} request
 * @param {HTMLElement} parent
 * @returns {Promise<Planned | null>} null if its panel is closed meanwhile
 */
async function completePlan(id, request, parent) {
  const progress = h('div', {}, h('p', {}, 'Counting ...'));
  const panel = h('div', { className: 'panel' }, progress);
  panel.append(h('button', { onclick: () => panel.remove() }, 'Cancel'));
  show(parent, panel);
  try {
    while (panel.isConnected) {
      /** @type {Planned} */
      const planned = await send(['queuedlq', id], request);
      if (planned.plan.complete) {
        return panel.isConnected ? planned : null;
      }
      show(progress, counting(planned.plan.scanned, planned.plan.toScan), h('p', {}, `${some(planned.plan.toMove, 'dead letter')} so far.`));
    }
    return null;
  }
  finally {
    panel.remove();
  }
}

/**
 * @param {string} id
 * @param {string} action merge or purge
 * @param {Record<string, string>} filter
 * @param {string} chosen the filter in words
 * @param {HTMLElement} parent
 */
export async function preview(id, action, filter, chosen, parent) {
  const planned = await completePlan(id, { action, ...filter }, parent);
  if (!planned) {
    return;
  }
  const { toMove, skipped, notDeleted, obstacles } = planned.plan;
  const reason = h('input', { id: 'reason', required: true });
  const confirm = h('input', { id: 'confirm' });
  const question = h('span', {}, 'Confirmation');
  const needed = h('label', { hidden: true }, question, confirm);
  const start = () => act(async () => {
    try {
      await send(['queuedlq', id], { action, planId: planned.planId, dryRun: false, reason: reason.value, ...(confirm.value && { confirm: confirm.value }) });
      location.hash = '#/jobs';
      return '';
    }
    catch (error) {
      if (error instanceof Failure && error.code === 409 && error.allowed) {
        needed.hidden = false;
        question.textContent = `To confirm, type: ${error.allowed[0]}`;
        confirm.focus();
        return action === 'purge' ? 'A purge is final. Please confirm it.' : 'This merges all dead letters. Please confirm it.';
      }
      throw error;
    }
  });
  const purge = planned.deletes ? 'Delete for ever' : 'Mark as resolved, for good';
  show(parent, h('div', { className: 'panel' },
    h('p', {}, `${action === 'merge' ? 'Process again' : purge}: ${some(toMove, 'dead letter')} (${chosen}). `, Object.entries(skipped).map(([why, how]) => `${number(how)} stay: ${plain(why)}`).join('. ')),
    notDeleted > 0 && h('p', {}, `${number(notDeleted)} of them are only marked as resolved, because other queues share the topic.`),
    [...new Set(Object.values(obstacles))].map((obstacle) => h('p', { className: 'bad' }, obstacle)),
    h('label', {}, 'Reason, for the audit log', reason), needed,
    h('button', { id: 'start', className: action === 'merge' ? 'go' : 'danger', disabled: toMove === 0, onclick: start }, `${action === 'merge' ? 'Merge' : 'Purge'} ${number(toMove)}`),
    h('button', { onclick: () => parent.replaceChildren() }, 'Cancel')));
  reason.focus();
}
