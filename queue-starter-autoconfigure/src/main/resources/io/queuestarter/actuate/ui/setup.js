// Which functions are on, and how to switch on the others.

import { get, methods } from './api.js';
import { h, quiet, show, table, withCommands } from './dom.js';

const EXPOSE = 'management.endpoints.web.exposure.include: queues,queueui,queuedlq,queuejobs,queuesearch';

/** Each function with the endpoint and the method that it needs. */
const FUNCTIONS = [
  ['Pause queues, change limits, and act on single records', 'queues', 'POST'],
  ['Find records', 'queuesearch', 'GET'],
  ['Search dead letters', 'queuedlq', 'GET'],
  ['Merge and purge dead letters', 'queuedlq', 'POST'],
  ['See jobs', 'queuejobs', 'GET'],
  ['Pause and cancel jobs', 'queuejobs', 'POST']
];

/**
 * @param {string} what
 * @param {Content} fix false if it works
 */
const row = (what, fix) => [what, h('span', { className: fix ? 'bad' : 'good' }, fix ? 'no' : 'yes'), fix];

/** @returns {View} */
export function setup() {
  const body = h('div');
  return { content: [h('h1', {}, 'Setup'), body], update: async () => {
    /** @type {{ instance: string, queues: QueueSummary[] }} */
    const { instance, queues } = await get(['queues']);
    const problem = queues.find((queue) => queue.all.problem)?.all.problem;
    const rows = await Promise.all(FUNCTIONS.map(async ([what, endpoint, method]) => {
      const allowed = await methods([endpoint, queues[0]?.id ?? 'none']);
      return row(what, !allowed.includes(method) && h('code', {}, method === 'GET' ? EXPOSE : `management.endpoint.${endpoint}.access: unrestricted`));
    }));
    show(body, table('Functions', ['Function', 'Available', 'To switch it on'], [row('See all instances', problem && withCommands(problem)), ...rows]),
      quiet('Keys and payloads are hidden, and cannot be searched, unless you set ', h('code', {}, 'kafka-queue.dlq.show-payloads'), '.'),
      quiet(`Instance ${instance} has answered.`),
      quiet('With Spring Security, actions need a role that may POST, and the cookie ', h('code', {}, 'XSRF-TOKEN'), '. The guide has an example under Endpoint access.'));
  } };
}
