// Shows what a merge, replay or purge would do, and starts its job.

import { act, reasonInput } from './actions.js';
import { get, send } from './api.js';
import { counting } from './causes.js';
import { h, show } from './dom.js';
import { markFocus } from './focus.js';
import { isOrdered, kept, nameOf, staying } from './job.js';
import { inPageWords } from './problems.js';
import { number, plain, some } from './words.js';

/** @type {Record<string, string>} */
const EFFECTS = { merge: 'The handler gets {} again.', replay: 'The handler gets the changed record. The original counts as resolved.', purge: 'Nobody can retry {} afterwards.' };

/**
 * Whether a job would store its letters now, because its ordered queue is paused.
 * @param {string} id
 */
async function isStoring(id) {
  /** @type {QueueDetail} */
  const { settings, summary, all } = await get(['queues', id]);
  return !/^(none|false|off)$/i.test(settings['retry.side-topic'].value) && (summary.state === 'PAUSED' || all.toGiveUp > 0);
}

/** A retry runs this many letters first, and pauses unless one of them succeeds. */
const TRY_FIRST = 10;

/**
 * Requests a plan until it is complete.
 * @param {string} id
 * @param {Record<string, string>} request
 * @param {HTMLElement} panel shows the progress
 * @returns {Promise<Planned | null>} null if the panel is closed meanwhile
 */
async function completePlan(id, request, panel) {
  while (panel.isConnected) {
    /** @type {Planned} */
    const planned = await send(['queuedlq', id], request);
    if (planned.plan.complete) {
      return planned;
    }
    show(panel, counting(planned.plan.scanned, planned.plan.toScan), h('p', {}, `${some(planned.plan.toMove, 'dead letter')} so far.`));
  }
  return null;
}

/**
 * @param {PlanRequest} wanted
 * @param {HTMLElement} parent
 * @param {(job: Job) => unknown} started
 * @param {() => void} restoreFocus gives it back to the button that has asked for the plan
 */
export const preview = (wanted, parent, started, restoreFocus = markFocus()) => act(async () => {
  const { id, request, chosen, isPicked = false } = wanted;
  const close = () => {
    parent.replaceChildren();
    restoreFocus();
  };
  const onkeydown = (/** @type {KeyboardEvent} */ { key }) => key === 'Escape' ? close() : undefined;
  const progress = h('div', {}, h('p', {}, 'Counting ...'));
  show(parent, h('div', { className: 'panel' }, progress, h('button', { onclick: close }, 'Cancel')));
  const goesFirst = request.action !== 'purge' && await isOrdered(id);
  const [planned, stores] = await Promise.all([completePlan(id, request, progress), goesFirst && isStoring(id)]).catch((error) => {
    if (progress.isConnected) {
      close();
    }
    throw error;
  });
  // A plan must not appear after its filter, selection or edit has changed.
  if (!planned || !progress.isConnected) {
    return '';
  }
  const { action } = request;
  const [name, effect] = [nameOf(action), EFFECTS[action]];
  const { toMove, matched, old, skipped, notDeleted, keptFrom, obstacles, unseenByListener, earlierLetters, laterLetters } = planned.plan;
  // A purge of all also erases resolved letters, which the listener may still need.
  const count = Math.max(toMove, unseenByListener);
  const cancel = h('button', { type: 'button', onclick: close }, count > 0 ? 'Cancel' : 'Close');
  const planWith = (/** @type {string} */ option, /** @type {string} */ text) => h('button', { type: 'button', onclick: () => {
    preview({ ...wanted, request: { ...request, [option]: 'true' } }, parent, started, restoreFocus);
  } }, text);
  // An edit is for one letter, so a replay needs its earlier letters retried before.
  const offsets = [...earlierLetters, ...(action === 'merge' ? [request.offsets ?? laterLetters] : [])].flat().join(',');
  const earlier = earlierLetters.length > 0 && [h('p', {}, `Earlier: ${earlierLetters.join(', ')}.`), h('button', { type: 'button', onclick: () => {
    preview({ ...wanted, request: { action: 'merge', offsets }, chosen: action === 'merge' ? 'with the earlier letters of their keys' : 'the earlier letters' }, parent, started, restoreFocus);
  } }, action === 'merge' ? 'Include the earlier letters' : 'Retry the earlier letters')];
  const overrule = [earlier, skipped.max_merges > 0 && planWith('ignoreMaxMerges', 'Ignore the limit this time'), skipped.superseded > 0 && planWith('includeSuperseded', 'Include superseded letters')];
  if (count === 0) {
    show(parent, h('form', { className: 'panel', ariaLabel: 'Plan', onkeydown }, h('p', {}, h('strong', {}, `Nothing to ${plain(name)}`), ` (${chosen}).`, matched === 0 && ' No unresolved dead letter matches.'), staying(skipped), overrule, cancel));
    cancel.focus();
    return '';
  }
  const them = count === 1 ? 'it' : 'them';
  const reason = Object.assign(reasonInput(), { id: 'reason' });
  // Whoever has picked each letter knows what the action covers.
  const confirm = h('input', { id: 'confirm', required: true, value: isPicked ? planned.confirm ?? '' : '' });
  const ignore = h('input', { type: 'checkbox' });
  const rate = action === 'merge' && count > 1 && !stores && h('input', { id: 'rate', type: 'number', required: true, min: '0', max: '1000000', value: String(planned.rate) });
  const tryFirst = h('span', {}, rate && count > TRY_FIRST && (planned.seesResults === false
    ? ` The job cannot see whether letters succeed, so it will pause after the first ${TRY_FIRST}. Check these, and resume it.`
    : ` The job tries ${TRY_FIRST} first, and pauses unless it sees one of them succeed.`));
  const rateLabel = rate && h('label', {}, 'Letters a second; 0 for no limit', rate);
  const button = h('button', { id: 'start', className: action === 'purge' ? 'danger' : 'go' }, `${name} ${number(count)}`);
  const start = async () => {
    // A disabled button would lose the focus.
    button.ariaDisabled = 'true';
    const { job } = await send(['queuedlq', id], { action, planId: planned.planId, dryRun: false, reason: reason.value, ...(confirm.value && { confirm: confirm.value.trim() }),
      ...(ignore.checked && { ignoreListener: true }), ...(stores ? { beforeWaiting: true } : rate && { rate: String(rate.valueAsNumber), tryFirst: String(TRY_FIRST) }) })
      .finally(() => button.ariaDisabled = null);
    if (!parent.isConnected) {
      return `Job ${job.id} has started.`;
    }
    close();
    started(job);
    return '';
  };
  show(parent, h('form', { className: 'panel', ariaLabel: 'Plan', onkeydown, onsubmit: (event) => {
    event.preventDefault();
    if (!button.ariaDisabled) {
      act(start);
    }
  } },
  planned.warning && h('p', { id: 'plan-warning', className: 'bad' }, inPageWords(planned.warning)),
  request.includeSuperseded && h('p', { className: 'bad' }, 'This includes superseded letters. They may overwrite newer changes of their keys.'),
  h('p', {}, h('strong', {}, `${name} ${some(count, 'dead letter')}`), ` of queue ${id} (${chosen}). `, effect.replace('{}', them),
    action === 'purge' && (planned.deletes ? ` Kafka erases ${them}.` : ` Kafka does not erase ${them} yet.`),
    tryFirst),
  goesFirst && h('p', {}, 'Each letter runs before the waiting records of its key.', stores && ' The queue is paused, so the job only stores the letters. Resume the queue when the job has ended.'),
  staying(skipped), old > 0 && h('p', { className: 'bad' }, `${number(old)} so old that other services may have forgotten their idempotency keys.`),
  unseenByListener > 0 && h('p', { className: 'bad' }, `The application's dead-letter listener has not finished ${number(unseenByListener)} of them. The job waits for it, and fails if it stalls.`),
  unseenByListener > 0 && h('label', {}, 'Do not wait; the listener may never get them', ignore),
  kept(notDeleted, keptFrom),
  [...new Set(Object.values(obstacles))].map((obstacle) => h('p', { className: 'bad' }, inPageWords(obstacle))),
  h('label', {}, 'Reason, for the audit log', reason), planned.confirm && !isPicked && h('label', {}, `To confirm, type: ${planned.confirm}`, confirm),
  rateLabel, button, overrule, cancel));
  reason.focus();
  return '';
});
