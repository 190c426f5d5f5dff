// What a job on dead letters has done so far, and the panels that follow jobs.

import { Failure, get } from './api.js';
import { bar, h, quiet, show } from './dom.js';
import { inWords } from './filter.js';
import { inPageWords } from './problems.js';
import { duration, number, plain } from './words.js';

/** @type {Record<string, [string, string]>} the button, and what its job has done with a letter */
const ACTIONS = { merge: ['Retry', 'retried'], replay: ['Replay', 'replayed'], purge: ['Delete', 'deleted'] };

/** @type {Record<string, string>} */
const STAYS = { superseded: 'superseded by a later record of the same key, or too old to rule that out',
  earlier_letter: 'an earlier dead letter of the same key can still be retried, and must run first',
  partial_commit: 'the handler has committed a part of its work, which a retry would repeat. To retry one anyway, select it',
  max_merges: 'the limit of retries and replays is reached (kafka-queue.dlq.max-merges)',
  no_value: 'the payload was too large to keep. Supply it with "Edit and replay"', refused: 'scheduled for later, or of a lane or partition that only another instance can run',
  no_origin: 'the headers name no source topic', foreign_origin: 'this queue does not read the source topic', unreadable: 'written by a later version',
  not_compared: 'their key or payload cannot be decoded, so the filter may have missed a match', masked: 'their visible text does not match, and the masked part is not compared' };

/** @param {string} reason why a job skips a letter */
export const whyStays = (reason) => STAYS[reason] ?? plain(reason);

/** @param {Record<string, number>} skipped */
export const staying = (skipped) => Object.entries(skipped).map(([why, how]) => h('p', { className: 'bad' }, `${number(how)} left as before: ${whyStays(why)}.`));

/**
 * @param {number} notDeleted
 * @param {Record<string, number>} keptFrom
 */
export const kept = (notDeleted, keptFrom) => Object.keys(keptFrom).length > 0 && h('p', {},
  `Erasing stops at ${Object.entries(keptFrom).map(([partition, offset]) => `${partition}@${offset}`).join(', ')}, which may belong to another queue or program.`,
  notDeleted > 0 && ` So ${number(notDeleted)} of them are only marked as resolved.`);

/** @param {string} action */
export const nameOf = (action) => ACTIONS[plain(action)]?.[0] ?? plain(action);

/** @type {Map<string, Promise<boolean>>} by queue */
const ordered = new Map();

/** @param {string} id */
export function isOrdered(id) {
  const answer = ordered.get(id) ?? get(['queues', id]).then((/** @type {QueueDetail} */ { settings }) => plain(settings.ordering.value) !== 'unordered').catch(() => false);
  ordered.set(id, answer);
  return answer;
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

/**
 * The letters that a job is through with, of those in its plan.
 * @param {Job} job
 */
export function progressOf({ finished: through, moved, planned, status, eta }) {
  const finished = through ?? moved;
  const text = typeof planned === 'number' ? `${number(finished)} of ${number(planned)}` : number(finished) + (status === 'COMPLETED' ? '' : ' so far');
  return h('div', { className: 'progress' }, h('p', {}, text), typeof planned === 'number' && bar(text, [['done', finished], ['rest', planned - finished]]),
    status === 'RUNNING' && eta && quiet(`about ${duration(eta)} left`));
}

/** @type {Map<string, string>} by job */
const filters = new Map();

/**
 * A job's filter in words. Only its own instance knows a key or a text in it, so those are remembered.
 * @param {Job} job
 */
export function lettersOf({ id, filter }) {
  if (!filters.has(id) || !Object.values(filter).includes('(hidden)')) {
    filters.set(id, inWords(filter));
  }
  return filters.get(id);
}

/** @typedef {{ job: Job, chosen?: string, atEnd?: Content }} Shown */

/** @param {Shown} shown */
async function panel({ job, chosen = lettersOf(job), atEnd }) {
  const { id, action, status, by, waitsFor, lastError, ended } = job;
  return h('div', { id: 'job-' + id, className: 'panel job' }, h('p', {}, h('strong', {}, `${nameOf(action)} (${chosen})`), by && ', by ' + by), !ended && progressOf(job),
    h('p', {}, h('a', { href: '#/jobs' }, 'Job ' + id), ` is ${plain(status)}: `, await resultOf(job), '.', waitsFor && ` It waits for: ${inPageWords(waitsFor)}.`),
    status === 'PAUSED' && h('p', { className: 'bad' }, 'No other job can start meanwhile. ', h('a', { href: '#/jobs' }, 'Resume or cancel it')),
    staying(job.skipped), kept(job.notDeleted, job.keptFrom), lastError && h('p', { className: 'bad' }, inPageWords(lastError)), ended && atEnd);
}

/**
 * The panels of the jobs that a view has started.
 * @param {string} id
 * @param {boolean} showsAll whether also those of other views and users, while they run
 */
export function jobPanels(id, showsAll) {
  const element = h('div', { ariaLive: 'polite' });
  /** @type {Map<string, Shown>} */
  const shown = new Map();
  let seen = '';
  const areOver = () => shown.values().every(({ job }) => job.ended);
  const display = async () => show(element, await Promise.all(shown.values().map(panel)));

  /**
   * @param {Job} job
   * @param {string} [chosen] its letters in words, if they were picked by hand
   * @param {Content} [atEnd]
   */
  function add(job, chosen, atEnd) {
    shown.forEach((each, key) => each.job.ended && shown.delete(key));
    shown.set(job.id, { job, chosen, atEnd });
    return display();
  }

  /** @returns {Promise<Job[]>} */
  const current = () => showsAll || !areOver() ? get(['queuejobs']).then(({ jobs }) => jobs, (error) => {
    // Dead letters can be open to somebody for whom jobs are not.
    showsAll &&= !(error instanceof Failure && [403, 404].includes(error.code));
    return showsAll || !areOver() ? Promise.reject(error) : [];
  }) : Promise.resolve([]);

  /** @returns {Promise<boolean>} whether a job has resolved letters, or has ended */
  async function update() {
    for (const job of (await current()).filter(({ queue }) => queue === id)) {
      const known = shown.get(job.id);
      // Behind a balancer, the next answer may come from an older report.
      if (known ? !known.job.ended && (job.ended || job.moved >= known.job.moved) : showsAll && !job.ended) {
        shown.set(job.id, { ...known, job });
      }
    }
    const before = seen;
    seen = [...shown.values()].map(({ job }) => [job.id, job.moved, job.status].join()).join();
    if (seen !== before || !areOver()) {
      await display();
    }
    return seen !== before;
  }

  return { element, add, update, areOver };
}
