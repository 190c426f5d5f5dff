// The dead letters of a queue: their causes, a search, and the start of jobs.

import { act } from './actions.js';
import { explain, get } from './api.js';
import { h, quiet, select, show, table, withCommands } from './dom.js';
import { head } from './parts.js';
import { counting, preview } from './plans.js';
import { number, plain, time } from './words.js';

/** The count of the exceptions beyond the limit. No filter finds them. */
const OTHERS = '(others)';

const CAUSES = ['nack', 'not_retryable', 'retries_exhausted', 'timeout', 'outage', 'blocking', 'operator', 'too_large', 'refused', 'undecodable', 'unprocessable',
  'foreign_lane', 'crash'];

/**
 * Shows the causes of a queue's dead letters and adds them to a choice. Asks again until all are counted.
 * @param {string} id
 * @param {HTMLElement} parent
 * @param {HTMLSelectElement} choice
 * @param {() => void} search
 */
async function causes(id, parent, choice, search) {
  let isPartial;
  do {
    /** @type {{ queues: LetterOverview[] }} */
    const { queues } = await get(['queuedlq']);
    const found = queues.find((queue) => queue.id === id);
    if (!found || found.problem) {
      show(parent, h('div', { className: 'bad' }, withCommands(`The dead letters could not be counted. ${found?.problem ?? 'There is no such queue.'}`)));
      return;
    }
    const sum = (/** @type {'scanned' | 'toScan' | 'others'} */ name) => found.topics.reduce((total, topic) => total + topic[name], 0);
    /** @type {Map<string, number>} */
    const counts = new Map();
    found.topics.flatMap((topic) => Object.entries(topic.byException)).forEach(([exception, how]) => counts.set(exception, (counts.get(exception) ?? 0) + how));
    choice.append(...[...counts.keys()].filter((exception) => exception !== OTHERS && ![...choice.options].some((option) => option.value === exception))
      .map((exception) => h('option', { value: exception }, exception.replace(/.*\./, ''))));
    isPartial = found.topics.some((topic) => !topic.complete);
    show(parent, isPartial && counting(sum('scanned'), sum('toScan')),
      table('Causes', ['Exception', '#Dead letters', 'Records'], [...counts].sort((one, other) => other[1] - one[1]).map(([exception, how]) => [exception, number(how),
        exception === OTHERS ? '' : h('button', { onclick: () => {
          choice.value = exception;
          search();
        } }, 'Show')]), isPartial ? 'None so far.' : 'This queue has no dead letters.'),
      sum('others') > 0 && quiet(`Not shown: ${number(sum('others'))} dead letters of other queues in the same topic.`));
  } while (isPartial && parent.isConnected);
}

/** @param {Letter} letter */
function row({ dlq, timestamp, origin, reason, exception, attempts, headers, masked, payload, payloadSize }) {
  const content = [payload ?? (masked && 'Hidden. See kafka-queue.dlq.show-payloads.'), headers.map((header) => `${header.name}: ${header.value ?? ''}`).join('\n')];
  return [dlq, time(timestamp), origin.topic && `${origin.topic}-${origin.partition}@${origin.offset}`, [reason, exception?.type, exception?.message].filter(Boolean).join(': '), number(attempts),
    h('details', {}, h('summary', {}, `${number(payloadSize)} bytes`), h('pre', {}, content.filter(Boolean).join('\n\n')))];
}

/**
 * @param {string} id
 * @returns {View}
 */
export function letters(id) {
  const [counted, results, plan] = [h('div', {}, quiet('Counting ...')), h('div'), h('div')];
  const exceptions = select([['', 'any']]);
  /** @type {Record<string, Field>} */
  const fields = {
    exception: ['Exception', exceptions],
    deadLetterReason: ['Cause', select([['', 'any'], ...CAUSES.map((cause) => /** @type {[string, string]} */ ([cause, plain(cause)]))])],
    contains: ['Text in the record', h('input')],
    offsets: ['Dead letters, such as 0@17', h('input')],
    from: ['Since', h('input', { type: 'datetime-local' })],
    to: ['Before', h('input', { type: 'datetime-local' })]
  };
  /** @returns {Record<string, string>} */
  const filter = () => Object.fromEntries(Object.entries(fields)
    .map(([name, [, input]]) => [name, input.value && input.type === 'datetime-local' ? new Date(input.value).toISOString() : input.value.trim()])
    .filter(([, value]) => value));

  /** @param {string | null} [cursor] */
  const search = (cursor) => act(async () => {
    plan.replaceChildren();
    const { deadLetterReason, ...rest } = filter();
    /** @type {{ records: Letter[], complete: boolean, nextCursor?: string | null }} */
    const found = await get(['queuedlq', id], { ...rest, ...(deadLetterReason && { reason: deadLetterReason }), ...(cursor && { cursor }) });
    show(results, table('Dead letters', ['Dead letter', 'Time', 'Source', 'Cause', '#Attempts', 'Record'], found.records.map(row),
      found.complete ? 'No dead letters match.' : 'No match so far. The search is not complete.'), found.nextCursor && h('button', { onclick: () => search(found.nextCursor) }, 'Next'));
    return '';
  });

  /** @param {string} action */
  const prepare = (action) => act(async () => {
    const chosen = Object.entries(filter()).map(([name, value]) => `${fields[name][0].replace(/,.*/, '').toLowerCase()} ${value}`).join(', ') || 'all of them';
    await preview(id, action, filter(), chosen, plan);
    return '';
  });

  search();
  causes(id, counted, exceptions, search).catch((error) => show(counted, h('p', { className: 'bad' }, explain(error))));
  return { content: [head(id, 'letters'), counted,
    h('form', { oninput: () => plan.replaceChildren(), onsubmit: (event) => {
      event.preventDefault();
      search();
    } }, Object.values(fields).map(([label, input]) => h('label', {}, label, input)), h('button', { className: 'go' }, 'Search'),
    h('button', { type: 'button', id: 'merge', onclick: () => prepare('merge') }, 'Merge ...'),
    h('button', { type: 'button', id: 'purge', className: 'danger', onclick: () => prepare('purge') }, 'Purge ...')),
    plan, results] };
}
