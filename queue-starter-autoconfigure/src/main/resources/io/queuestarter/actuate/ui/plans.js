// Shows what a merge, replay or purge would do, starts its job, and follows it.

import { act } from './actions.js';
import { explain, get, send } from './api.js';
import { bar, h, show } from './dom.js';
import { number, plain, readable, some } from './words.js';

/** @type {Record<string, [string, string, string]>} the button, what its job has done with a letter, and what it does */
const ACTIONS = { merge: ['Retry', 'retried', 'The handler gets {} again.'], replay: ['Replay', 'replayed', 'The handler gets the changed record. The original counts as resolved.'],
  purge: ['Delete', 'deleted', 'Nobody can retry {} afterwards.'] };

/** @type {Record<string, string>} */
const STAYS = { superseded: 'superseded by a later record of the same key, or too old to rule that out',
  max_merges: 'the limit of retries and replays is reached (kafka-queue.dlq.max-merges)',
  no_value: 'the payload was too large to keep. Supply it with "Edit and replay"', refused: 'scheduled for later, or of a lane that is not served here',
  no_origin: 'the headers name no source topic', foreign_origin: 'this queue does not read the source topic', unreadable: 'written by a later version',
  not_compared: 'their key or payload cannot be decoded, so the filter may have missed a match', masked: 'their visible text does not match, and the masked part is not compared' };

/** @param {string} reason why a job skips a letter */
export const whyStays = (reason) => STAYS[reason] ?? plain(reason);

/** @param {Job} job */
export const nameOf = ({ action }) => ACTIONS[plain(action)]?.[0] ?? plain(action);

/** @type {Map<string, Promise<boolean>>} by queue */
const ordered = new Map();

/** @param {string} id */
function isOrdered(id) {
  const answer = ordered.get(id) ?? get(['queues', id]).then((/** @type {QueueDetail} */ { settings }) => plain(settings.ordering.value) !== 'unordered').catch(() => false);
  ordered.set(id, answer);
  return answer;
}

/**
 * Whether a job would store its letters now, because its ordered queue is paused.
 * @param {string} id
 */
async function isStoring(id) {
  /** @type {QueueDetail} */
  const { settings, summary, all } = await get(['queues', id]);
  return !/^(none|false|off)$/i.test(settings['retry.side-topic'].value) && (summary.state === 'PAUSED' || all.toGiveUp > 0);
}

/**
 * The counts of a job. They never claim success, because a job also counts a record that goes on to a side topic.
 * @param {Job} job
 * @returns {Promise<Content>}
 */
export async function resultOf({ queue, action, target, moved, failedAgain, failed, skipped }) {
  const stay = Object.values(skipped).reduce((sum, part) => sum + part, failed);
  const isHandedOver = target === 'handler' && moved > 0 && await isOrdered(queue);
  const done = isHandedOver ? `handed over to the ${moved === 1 ? 'owner of its partition' : 'owners of their partitions'}`
    : target && target !== 'handler' ? 'sent to ' + target : ACTIONS[plain(action)]?.[1] ?? 'resolved';
  return [`${number(moved)} ${done}`, failedAgain > 0 && [', of which ', h('strong', { className: 'bad' }, `${number(failedAgain)} failed again`)], stay > 0 && `; ${number(stay)} left as before`];
}

/** A retry runs this many letters first, and pauses unless one of them succeeds. */
const TRY_FIRST = 10;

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
const staying = (skipped) => Object.entries(skipped).map(([why, how]) => h('p', { className: 'bad' }, `${number(how)} left as before: ${whyStays(why)}.`));

/**
 * Shows a job until it has ended.
 * @param {Job} started
 * @param {HTMLElement} parent
 * @param {Content} atEnd
 */
async function follow(started, parent, atEnd) {
  const panel = h('div', { className: 'panel job', ariaLive: 'polite' });
  show(parent, panel);
  for (let job = started; panel.isConnected; job = await get(['queuejobs', job.id])) {
    const { id, status, scanned, toScan, waitsFor, lastError, ended } = job;
    show(panel, h('p', {}, h('a', { href: '#/jobs' }, 'Job ' + id), ` is ${plain(status)}: `, await resultOf(job), '.', waitsFor && ` It waits for: ${waitsFor}.`),
    status === 'PAUSED' && h('p', { className: 'bad' }, 'No other job can start meanwhile. ', h('a', { href: '#/jobs' }, 'Resume or cancel it')),
    staying(job.skipped), lastError && h('p', { className: 'bad' }, readable(lastError)), ended ? atEnd : bar(`${number(scanned)} of ${number(toScan)} read`, [['done', scanned], ['rest', toScan - scanned]]));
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
export const preview = (wanted, parent, ended) => act(async () => {
  const { id, request, chosen, isPicked = false, atEnd } = wanted;
  const planned = await completePlan(id, request, parent);
  if (!planned) {
    return '';
  }
  const { action } = request;
  const [name, , effect] = ACTIONS[action];
  const { toMove, matched, old, skipped, notDeleted, obstacles, unseenByListener } = planned.plan;
  // A purge of all also erases resolved letters, which the listener may still need.
  const count = Math.max(toMove, unseenByListener);
  const cancel = h('button', { type: 'button', onclick: () => parent.replaceChildren() }, count > 0 ? 'Cancel' : 'Close');
  const planWith = (/** @type {string} */ option, /** @type {string} */ text) => h('button', { type: 'button', onclick: () => {
    preview({ ...wanted, request: { ...request, [option]: 'true' } }, parent, ended);
  } }, text);
  const overrule = [skipped.max_merges > 0 && planWith('ignoreMaxMerges', 'Ignore the limit this time'), skipped.superseded > 0 && planWith('includeSuperseded', 'Include superseded letters')];
  if (count === 0) {
    show(parent, h('form', { className: 'panel', ariaLabel: 'Plan' }, h('p', {}, h('strong', {}, `Nothing to ${plain(name)}`), ` (${chosen}).`, matched === 0 && ' No unresolved dead letter matches.'), staying(skipped), overrule, cancel));
    cancel.focus();
    return '';
  }
  const them = count === 1 ? 'it' : 'them';
  const reason = h('input', { id: 'reason', required: true, maxLength: 300 });
  // Whoever has picked each letter knows what the action covers.
  const confirm = h('input', { id: 'confirm', required: true, value: isPicked ? planned.confirm ?? '' : '' });
  const ignore = h('input', { type: 'checkbox' });
  const goesFirst = action !== 'purge' && await isOrdered(id);
  const stores = goesFirst && await isStoring(id);
  const rate = action === 'merge' && count > 1 && !stores && h('input', { id: 'rate', type: 'number', required: true, min: '0', max: '1000000', value: String(planned.rate) });
  const tryFirst = h('span', {}, rate && count > TRY_FIRST && (planned.seesResults === false
    ? ` The job cannot see whether letters succeed, so it will pause after the first ${TRY_FIRST}. Check these, and resume it.`
    : ` The job tries ${TRY_FIRST} first, and pauses unless it sees one of them succeed.`));
  const rateLabel = rate && h('label', {}, 'Letters a second; 0 for no limit', rate);
  const button = h('button', { id: 'start', className: action === 'purge' ? 'danger' : 'go' }, `${name} ${number(count)}`);
  const start = async () => {
    button.disabled = true;
    const { job } = await send(['queuedlq', id], { action, planId: planned.planId, dryRun: false, reason: reason.value, ...(confirm.value && { confirm: confirm.value.trim() }),
      ...(ignore.checked && { ignoreListener: true }), ...(stores ? { beforeWaiting: true } : rate && { rate: String(rate.valueAsNumber), tryFirst: String(TRY_FIRST) }) })
      .finally(() => button.disabled = false);
    follow(job, parent, atEnd).catch((error) => show(parent, h('p', { className: 'bad' }, `Job ${job.id} has started, but cannot be shown. ${explain(error)}`))).then(() => parent.isConnected && ended());
    return '';
  };
  show(parent, h('form', { className: 'panel', ariaLabel: 'Plan', onsubmit: (event) => {
    event.preventDefault();
    act(start);
  } },
  planned.warning && h('p', { id: 'plan-warning', className: 'bad' }, planned.warning),
  request.includeSuperseded && h('p', { className: 'bad' }, 'This includes superseded letters (includeSuperseded). They may overwrite newer changes of their keys.'),
  h('p', {}, h('strong', {}, `${name} ${some(count, 'dead letter')}`), ` (${chosen}). `, effect.replace('{}', them),
    action === 'purge' && (planned.deletes ? ` Kafka erases ${them}.` : ` The topic keeps ${them} until its retention ends.`),
    tryFirst),
  goesFirst && h('p', {}, 'Each letter runs before the waiting records of its key.', stores && ' The queue is paused, so the job only stores the letters. Resume the queue when the job has ended.'),
  staying(skipped), old > 0 && h('p', { className: 'bad' }, `${number(old)} so old that other services may have forgotten their idempotency keys.`),
  unseenByListener > 0 && h('p', { className: 'bad' }, `The application's dead-letter listener has not finished ${number(unseenByListener)} of them. The job waits for it, and fails if it stalls.`),
  unseenByListener > 0 && h('label', {}, 'Do not wait; the listener may never get them', ignore),
  notDeleted > 0 && h('p', {}, `${number(notDeleted)} of them are only marked as resolved, because other queues share the topic.`),
  [...new Set(Object.values(obstacles))].map((obstacle) => h('p', { className: 'bad' }, obstacle)),
  h('label', {}, 'Reason, for the audit log', reason), planned.confirm && !isPicked && h('label', {}, `To confirm, type: ${planned.confirm}`, confirm),
  rateLabel, button, overrule, cancel));
  reason.focus();
  return '';
});
