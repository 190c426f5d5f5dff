// The jobs of all instances.

import { act, say } from './actions.js';
import { get, send } from './api.js';
import { h, link, quiet, show, table } from './dom.js';
import { lettersOf, nameOf, progressOf, resultOf } from './job.js';
import { missing } from './parts.js';
import { inPageWords } from './problems.js';
import { allows, statusOf } from './rights.js';
import { steady } from './steady.js';
import { plain, time, upTo } from './words.js';

/**
 * @param {Job} job
 * @param {string} label Pause, Resume or Cancel
 */
function control(job, label) {
  const action = label.toLowerCase();
  return h('button', { id: `${action === 'resume' ? 'pause' : action}-${job.id}`, onclick: () => act(async () => {
    say('Waiting for the instance ...');
    await send(['queuejobs', job.id], action === 'cancel' ? null : { action });
    return `Job ${job.id}: ${action} requested.`;
  }) }, label);
}

/** @param {Job} job */
async function row(job) {
  return [[nameOf(job.action) + ' ', h('a', { href: link('letters', job.queue) }, job.queue), h('p', {}, lettersOf(job)), quiet('on ' + job.instance)], time(job.created),
    [plain(job.status), job.waitsFor && quiet('Waits for ' + inPageWords(job.waitsFor)), job.lastError && h('p', { className: 'bad' }, inPageWords(job.lastError))],
    progressOf(job), await resultOf(job), [job.by, job.reason].filter(Boolean).join(': '),
    !job.ended && allows(await statusOf('queuejobs', job.id)) && h('div', { className: 'buttons' }, control(job, job.status === 'PAUSED' ? 'Resume' : 'Pause'), control(job, 'Cancel'))];
}

/** @returns {View} */
export function jobs() {
  const body = h('div');
  return { content: [h('h1', {}, 'Jobs'), body, quiet('Endpoints, settings and the audit log call a retry of dead letters "merge", and a deletion "purge".')], update: async () => {
    /** @type {{ jobs: Job[], age: string, problem?: string | null }} */
    const list = await get(['queuejobs']);
    const rows = await Promise.all(list.jobs.map(row));
    await steady();
    show(body, missing(list.problem),
      table('Jobs', ['Job', 'Since', 'State', 'Progress', 'Result', 'By', 'Control'], rows, list.problem ? 'This instance has no jobs.' : 'No jobs. One starts when somebody retries or deletes dead letters.',
        list.jobs.map((job) => job.id)),
      list.jobs.some((job) => !job.ended) && quiet(upTo(list.age)));
  } };
}
