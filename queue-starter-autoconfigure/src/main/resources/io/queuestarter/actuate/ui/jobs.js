// The jobs of all instances.

import { act, say } from './actions.js';
import { get, send } from './api.js';
import { bar, h, quiet, show, table } from './dom.js';
import { missing } from './parts.js';
import { nameOf, resultOf } from './plans.js';
import { allows, statusOf } from './rights.js';
import { duration, number, plain, time, upTo } from './words.js';

/**
 * @param {Job} job
 * @param {string} label Pause, Resume or Cancel
 */
function control(job, label) {
  const action = label.toLowerCase();
  return h('button', { id: `${action}-${job.id}`, onclick: () => act(async () => {
    say('Waiting for the instance ...');
    await send(['queuejobs', job.id], action === 'cancel' ? null : { action });
    return `Job ${job.id}: ${action} requested.`;
  }) }, label);
}

/** @param {Job} job */
async function row(job) {
  return [[`${nameOf(job)} ${job.queue}`, quiet('on ' + job.instance)], time(job.created),
    [plain(job.status), job.waitsFor && quiet('Waits for ' + job.waitsFor), job.lastError && h('p', { className: 'bad' }, job.lastError)],
    [bar(`${number(job.scanned)} of ${number(job.toScan)} read`, [['done', job.scanned], ['rest', job.toScan - job.scanned]]), job.status === 'RUNNING' && job.eta && quiet(duration(job.eta) + ' left')],
    await resultOf(job), [job.by, job.reason].filter(Boolean).join(': '),
    !job.ended && allows(await statusOf('queuejobs', job.id)) && h('div', { className: 'buttons' }, control(job, job.status === 'PAUSED' ? 'Resume' : 'Pause'), control(job, 'Cancel'))];
}

/** @returns {View} */
export function jobs() {
  const body = h('div');
  return { content: [h('h1', {}, 'Jobs'), body, quiet('Endpoints, settings and the audit log call a retry of dead letters "merge", and a deletion "purge".')], update: async () => {
    /** @type {{ jobs: Job[], age: string, problem?: string | null }} */
    const list = await get(['queuejobs']);
    show(body, missing(list.problem),
      table('Jobs', ['Job', 'Since', 'State', 'Progress', 'Result', 'By', 'Control'], await Promise.all(list.jobs.map(row)), list.problem ? 'This instance has no jobs.' : 'No jobs. One starts when somebody retries or deletes dead letters.'),
      list.jobs.some((job) => !job.ended) && quiet(upTo(list.age)));
  } };
}
