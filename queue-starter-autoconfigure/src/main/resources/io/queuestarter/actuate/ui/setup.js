// Which functions are on, and how to switch on the others.

import { Failure, get } from './api.js';
import { h, quiet, show, table, withCommands } from './dom.js';
import { allows, contentRights, trialOf } from './rights.js';

const EXPOSE = 'management.endpoints.web.exposure.include: queues,queueui,queuedlq,queuejobs,queuesearch';

/** Each function with the endpoint and the method that it needs. */
const FUNCTIONS = [
  ['Pause queues, change limits, and act on single records', 'queues', 'POST'],
  ['Find records', 'queuesearch', 'GET'],
  ['Search dead letters', 'queuedlq', 'GET'],
  ['Retry and delete dead letters', 'queuedlq', 'POST'],
  ['See jobs', 'queuejobs', 'GET'],
  ['Pause and cancel jobs', 'queuejobs', 'POST']
];

/**
 * @param {string} what
 * @param {Content} fix false if it works
 */
const row = (what, fix) => [what, h('span', { className: fix ? 'bad' : 'good' }, fix ? 'no' : 'yes'), fix];

/**
 * Sends a request that changes nothing.
 * @param {string} endpoint
 * @param {string} method
 * @param {string} id of a queue
 * @returns {Promise<Content>} what is missing
 */
async function missingFor(endpoint, method, id) {
  const path = endpoint === 'queuesearch' ? [endpoint, id, 'retries'] : [endpoint];
  /** @type {{ status: number, missing?: string }} */
  const { status, missing } = method === 'POST' ? await trialOf(endpoint, id) : { status: await get(path).then(() => 200, (error) => error instanceof Failure ? error.code : 0) };
  if (status === 404 || status === 405) {
    return h('code', {}, method === 'GET' ? EXPOSE : `management.endpoint.${endpoint}.access: unrestricted`);
  }
  return !allows(status) && `You need a role that may ${method} to '${endpoint}'. ` + (missing ?? (method === 'POST' ? 'If you have one, a CSRF check refuses the page; see below.' : ''));
}

/**
 * @param {string} id of a queue
 * @returns {Promise<Content[][]>}
 */
async function functions(id) {
  const { payloads, keyLookup } = await contentRights(id);
  const setting = (/** @type {string} */ name, /** @type {string} */ roles) => [h('code', {}, 'kafka-queue.dlq.' + name), ', and with ', h('code', {}, 'when-authorized'), ' one of the roles in ', h('code', {}, 'kafka-queue.dlq.' + roles), ', by default the write roles'];
  return [...await Promise.all(FUNCTIONS.map(async ([what, endpoint, method]) => row(what, await missingFor(endpoint, method, id)))),
    row('See and search keys, headers and payloads', !payloads && setting('show-payloads', 'roles')), row('Find a record by its whole key', !keyLookup && setting('key-lookup', 'key-lookup-roles'))];
}

/** @returns {View} */
export function setup() {
  const body = h('div');
  /** @type {Content[][] | undefined} */
  let rows;
  return { content: [h('h1', {}, 'Setup'), body], update: async () => {
    /** @type {{ instance: string, queues: QueueSummary[] }} */
    const { instance, queues } = await get(['queues']);
    const problem = queues.find((queue) => queue.all.problem)?.all.problem;
    rows ??= queues[0] && await functions(queues[0].id);
    show(body, table('Functions', ['Function', 'Available to you', 'What it needs'], [row('See all instances, and the outcomes of records', problem && withCommands(problem)), ...rows ?? []]),
      quiet(`Instance ${instance} has answered.`),
      quiet('For CSRF protection, the page sends the cookie ', h('code', {}, 'XSRF-TOKEN'), ' and the header ', h('code', {}, 'X-XSRF-TOKEN'),
        '. A gateway must pass both on, and a security chain of your own must keep its CSRF token in that cookie.'));
  } };
}
