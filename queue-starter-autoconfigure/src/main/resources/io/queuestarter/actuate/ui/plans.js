// Shows what a merge, replay or purge would do, starts its job, and follows it.

import { act } from './actions.js';
import { explain, get, send } from './api.js';
import { bar, h, show } from './dom.js';
import { number, plain, some } from './words.js';

/** @type {Record<string, [string, string]>} the button, and what it does */
const ACTIONS = { merge: ['Retry', 'The handler gets each again (a merge).'], replay: ['Replay', 'The handler gets the changed record. The original counts as resolved.'],
  purge: ['Delete', 'A deleted (purged) letter is never processed. This is final.'] };

/** @type {Record<string, string>} */
const STAYS = { max_merges: 'retried as often as kafka-queue.dlq.max-merges allows', no_value: 'the payload was too large to keep', refused: 'scheduled for later, or of a lane that is not served here' };

/** Milliseconds between two looks at a job. */
const LOOK = 500;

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

/** @param {Record<string, number>} skipped */
const staying = (skipped) => Object.entries(skipped).map(([why, how]) => h('p', { className: 'bad' }, `${number(how)} left as before: ${STAYS[why] ?? plain(why)}.`));

/**
 * Shows a job until it has ended.
 * @param {Job} started
 * @param {HTMLElement} parent
 */
async function follow(started, parent) {
  const panel = h('div', { className: 'panel job', ariaLive: 'polite' });
  show(parent, panel);
  for (let job = started; panel.isConnected; job = await get(['queuejobs', job.id])) {
    const { id, status, moved, failedAgain, failed, scanned, toScan, waitsFor, lastError, ended } = job;
    show(panel, h('p', {}, h('a', { href: '#/jobs' }, 'Job ' + id), ` is ${plain(status)}: ${number(moved - failedAgain)} done`, failedAgain > 0 && [', ', h('strong', { className: 'bad' }, `${number(failedAgain)} failed again`)],
      failed > 0 && `, ${number(failed)} not moved`, '.', waitsFor && ` It waits for: ${waitsFor}.`),
    staying(job.skipped), lastError && h('p', { className: 'bad' }, lastError), !ended && bar(`${number(scanned)} of ${number(toScan)} read`, [['done', scanned], ['rest', toScan - scanned]]));
    if (ended) {
      return;
    }
    await new Promise((resolve) => setTimeout(resolve, LOOK));
  }
}

/**
 * @param {PlanRequest} wanted
 * @param {HTMLElement} parent
 * @param {() => unknown} ended called after the job
 */
export const preview = ({ id, request, chosen, isPicked = false }, parent, ended) => act(async () => {
  const planned = await completePlan(id, request, parent);
  if (!planned) {
    return '';
  }
  const { action } = request;
  const [name, effect] = ACTIONS[action];
  const { toMove, matched, old, skipped, notDeleted, obstacles, unseenByListener } = planned.plan;
  const reason = h('input', { id: 'reason', required: true, maxLength: 300 });
  // Whoever has picked each letter knows what the action covers.
  const confirm = h('input', { id: 'confirm', required: true, value: isPicked ? planned.confirm ?? '' : '' });
  const button = h('button', { id: 'start', className: action === 'purge' ? 'danger' : 'go', disabled: toMove === 0 }, `${name} ${number(toMove)}`);
  const start = async () => {
    button.disabled = true;
    const { job } = await send(['queuedlq', id], { action, planId: planned.planId, dryRun: false, reason: reason.value, ...(confirm.value && { confirm: confirm.value.trim() }) })
      .finally(() => button.disabled = false);
    follow(job, parent).catch((error) => show(parent, h('p', { className: 'bad' }, `Job ${job.id} has started, but cannot be shown. ${explain(error)}`))).then(() => parent.isConnected && ended());
    return '';
  };
  show(parent, h('form', { className: 'panel', ariaLabel: 'Plan', onsubmit: (event) => {
    event.preventDefault();
    act(start);
  } },
  h('p', {}, h('strong', {}, `${name} ${some(toMove, 'dead letter')}`), ` (${chosen}). `, matched === 0 ? 'No unresolved dead letter matches.' : effect,
    action === 'purge' && (planned.deletes ? ' Kafka erases it.' : ' It stays in the topic until its retention ends.')),
  staying(skipped), old > 0 && h('p', { className: 'bad' }, `${number(old)} so old that other services may have forgotten their idempotency keys.`),
  unseenByListener > 0 && h('p', { className: 'bad' }, `The application's dead-letter listener has not finished ${number(unseenByListener)} of them, and may never get them.`),
  notDeleted > 0 && h('p', {}, `${number(notDeleted)} of them are only marked as resolved, because other queues share the topic.`),
  [...new Set(Object.values(obstacles))].map((obstacle) => h('p', { className: 'bad' }, obstacle)),
  h('label', {}, 'Reason, for the audit log', reason), planned.confirm && !isPicked && h('label', {}, `To confirm, type: ${planned.confirm}`, confirm),
  button, h('button', { type: 'button', onclick: () => parent.replaceChildren() }, 'Cancel')));
  reason.focus();
  return '';
});
