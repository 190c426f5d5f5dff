// All queues, those that need attention first.

import { bar, h, link, quiet, show, table } from './dom.js';
import { keyForm, missing, signed, verdict } from './parts.js';
import { contentRights } from './rights.js';
import { steady } from './steady.js';
import { summaries } from './summaries.js';
import { duration, number, readable, seconds, some, upTo } from './words.js';

const ORDER = ['BAD', 'UNKNOWN', 'WAITING', 'GOOD'];

/** @param {QueueSummary} queue */
function row({ id, all, readsLetters, writesLetters }) {
  const { inFlight, limit, backlog, scheduled, perSecond } = all.load;
  return [h('a', { href: link('queue', id), id: 'queue-' + id, className: 'name' }, id), verdict(id, all), number(perSecond), number(backlog),
    [bar(`${inFlight} of ${limit} running`, [['busy', inFlight], ['rest', limit - inFlight]]), quiet(`${number(inFlight)} of ${number(limit)}`)],
    h('a', { href: link('scheduled', id), id: 'scheduled-' + id }, number(scheduled)),
    !readsLetters && (writesLetters === false ? quiet('off') : h('a', { href: link('letters', id), id: 'letters-' + id }, typeof all.deadLetters === 'number' ? number(all.deadLetters) : 'show')), number(all.instances)];
}

/** @param {Outbox} outbox */
function outboxTable({ due, oldestSeconds, refused, scheduled, behind, text }) {
  const count = (/** @type {Maybe<number>} */ rows) => typeof rows === 'number' ? number(rows) : 'unknown';
  const calm = typeof due === 'number' ? 'GOOD' : 'UNKNOWN';
  return h('div', { id: 'outbox' }, table('Outbox', ['Outbox', '#Due', '#Oldest', '#Failed', '#Scheduled'],
    [[signed(behind ? 'BAD' : refused || (oldestSeconds ?? 0) >= 5 ? 'WAITING' : calm, readable(text)), count(due), Boolean(due) && duration(`PT${oldestSeconds}S`), count(refused), count(scheduled)]]));
}

/**
 * @param {string} id of any queue
 * @param {HTMLElement} parent
 */
async function offerSearch(id, parent) {
  if ((await contentRights(id)).keyLookup) {
    const { form, input } = keyForm('');
    parent.append(form);
    if (document.activeElement?.matches('body, main') && !matchMedia('(pointer: coarse)').matches) {
      input.focus({ preventScroll: true });
    }
  }
}

/** @returns {View} */
export function overview() {
  const body = h('div');
  const top = h('div', { className: 'title' }, h('h1', {}, 'Queues'));
  /** @type {Promise<void> | undefined} */
  let offered;
  return { content: [top, body], update: async () => {
    const { queues, outbox } = await summaries();
    await steady();
    offered ??= queues[0] && offerSearch(queues[0].id, top);
    const sorted = [...queues].sort((one, other) => ORDER.indexOf(one.all.verdict.level) - ORDER.indexOf(other.all.verdict.level));
    const [oldest] = queues.map((queue) => queue.all.age).sort((one, other) => seconds(other) - seconds(one));
    show(body, missing(queues.find((queue) => queue.all.problem)?.all.problem), outbox && outboxTable(outbox),
      table('Queues', ['Queue', 'State', '#Per second', '#Backlog', 'Running', '#Scheduled', '#Dead letters', '#Instances'], sorted.map(row), 'This application has no queues.'),
      oldest && quiet(`${some(queues.length, 'queue')}. ${upTo(oldest)}`));
  } };
}
