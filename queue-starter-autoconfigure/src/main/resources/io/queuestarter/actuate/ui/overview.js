// All queues, those that need attention first.

import { get } from './api.js';
import { bar, h, link, quiet, show, table } from './dom.js';
import { missing, verdict } from './parts.js';
import { number, seconds, some, upTo } from './words.js';

const ORDER = ['BAD', 'UNKNOWN', 'WAITING', 'GOOD'];

/** @param {QueueSummary} queue */
function row({ id, all }) {
  const { inFlight, limit, backlog, scheduled, perSecond } = all.load;
  return [h('a', { href: link('queue', id), id: 'queue-' + id, className: 'name' }, id), verdict(id, all.verdict), number(perSecond), number(backlog),
    [bar(`${inFlight} of ${limit} running`, [['busy', inFlight], ['rest', limit - inFlight]]), quiet(`${number(inFlight)} of ${number(limit)}`)],
    h('a', { href: link('scheduled', id), id: 'scheduled-' + id }, number(scheduled)),
    h('a', { href: link('letters', id), id: 'letters-' + id }, typeof all.deadLetters === 'number' ? number(all.deadLetters) : 'show'), number(all.instances)];
}

/** @returns {View} */
export function overview() {
  const body = h('div');
  return { content: [h('h1', {}, 'Queues'), body], update: async () => {
    /** @type {{ queues: QueueSummary[] }} */
    const { queues } = await get(['queues']);
    const sorted = [...queues].sort((one, other) => ORDER.indexOf(one.all.verdict.level) - ORDER.indexOf(other.all.verdict.level));
    const [oldest] = queues.map((queue) => queue.all.age).sort((one, other) => seconds(other) - seconds(one));
    show(body, missing(queues.find((queue) => queue.all.problem)?.all.problem),
      table('Queues', ['Queue', 'State', '#Per second', '#Backlog', 'Running', '#Scheduled', '#Dead letters', '#Instances'], sorted.map(row), 'This application has no queues.'),
      oldest && quiet(`${some(queues.length, 'queue')}. ${upTo(oldest)}`));
  } };
}
