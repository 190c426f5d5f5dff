// The views that find records: by key, content or id, and those that wait for a time.

import { explain, get } from './api.js';
import { retryAll } from './controls.js';
import { h, link, quiet, select, show } from './dom.js';
import { go, head, keyForm, NOT_BLANK } from './parts.js';
import { run } from './results.js';
import { contentRights, may } from './rights.js';
import { some } from './words.js';

/** Milliseconds in which the instances report what a command has changed. */
const REPORTED = 2500;

/** @param {string} text that was not found */
const spaces = (text) => text === text.trim() ? '' : ' Your text begins or ends with a space, which counts.';

/**
 * @param {string} id
 * @param {string} [field] what to search by
 * @param {string} [value] what to search for
 * @returns {View}
 */
export function search(id, field, value) {
  const { payloads, keyLookup } = may(id);
  /** @type {[string, string, boolean][]} */
  const fields = [['key', 'Key', keyLookup], ['contains', 'Text in the payload', payloads], ['header', 'Header, as name=value', payloads], ['record', 'Id, or position such as trips-0@1042', true]];
  const by = select(fields.filter(([, , isAllowed]) => isAllowed).map(([name, label]) => [name, label]));
  const text = h('input', { required: true, size: 36, value: value ?? '', ...NOT_BLANK });
  const results = h('div');
  if (field && value && !fields.some(([name, , isAllowed]) => name === field && !isAllowed)) {
    by.value = field;
    run({ id, query: { [field]: value }, none: 'No record matches.' + (field === 'record' ? '' : spaces(value)) }, results);
  }
  return { focus: text, content: [head(id, 'search'), h('form', { onsubmit: (event) => {
    event.preventDefault();
    go(link('search', id, by.value, text.value));
  } }, h('label', {}, 'Search by', by), h('label', {}, 'Search for', text), h('button', { className: 'go' }, 'Search')),
  !payloads && quiet(keyLookup ? 'Type the whole key. You see what has become of the record, but not its content. ' : 'You may not search by key or content. ', h('a', { href: '#/setup' }, 'See your rights')), results] };
}

/**
 * Two queues at a time, so that other users can search, too.
 * @param {string} key
 * @param {HTMLElement} parent
 * @param {QueueSummary[]} queues
 */
async function searchAll(key, parent, queues) {
  const left = [...queues].sort((one, other) => (other.all.deadLetters ?? 0) - (one.all.deadLetters ?? 0));
  const progress = quiet();
  let without = 0;
  const work = async () => {
    for (let next = left.shift(); next && parent.isConnected; next = left.shift()) {
      const results = h('div');
      const section = h('section', {}, h('h2', {}, 'Queue ', h('a', { href: link('queue', next.id) }, next.id)), results);
      progress.before(section);
      if (await run({ id: next.id, query: { key } }, results)) {
        section.remove();
        show(progress, ++without === queues.length ? 'No record has this key. Kafka may have deleted an old one.' + spaces(key) : `Also searched, without a match: ${some(without, 'other queue')}.`);
      }
    }
  };
  show(parent, progress);
  await Promise.all([work(), work()]);
}

/**
 * @param {string} key
 * @returns {View}
 */
export function find(key) {
  const results = h('div');
  const { form, input } = keyForm(key ?? '');
  const start = async () => {
    /** @type {{ queues: QueueSummary[], outbox: Maybe<Outbox> }} */
    const { queues, outbox } = await get(['queues']);
    if (queues.length > 0 && !(await contentRights(queues[0].id)).keyLookup) {
      form.remove();
      show(results, h('p', {}, 'You may not search by key. ', h('a', { href: '#/setup' }, 'See your rights')));
    }
    else if (key) {
      // What a dead-letter listener has processed would read as a success of the record.
      await searchAll(key, results, queues.filter(({ readsLetters }) => !readsLetters));
      results.append(outbox ? quiet('Records that still wait in the outbox are not searched.') : '');
    }
  };
  start().catch((error) => show(results, h('p', { className: 'bad' }, explain(error))));
  return { focus: input, content: [h('div', { className: 'title' }, h('h1', {}, 'Find a record'), form), results] };
}

/**
 * @param {string} id
 * @returns {View}
 */
export function scheduled(id) {
  const results = h('div');
  run({ id, query: { scheduled: 'true' }, none: 'No record is scheduled.', isByDueTime: true }, results);
  return { content: [head(id, 'scheduled'), results] };
}

/**
 * @param {string} id
 * @returns {View}
 */
export function retries(id) {
  const results = h('div');
  const all = h('span', {}, retryAll(id, () => setTimeout(list, REPORTED)));
  const list = async () => {
    all.hidden = await run({ id, list: 'retries', none: 'No record waits for a retry, outside of jobs.', isByDueTime: true }, results);
  };
  list();
  return { content: [head(id, 'retries'), h('div', { className: 'lead' }, h('p', {}, 'A failed record is listed here while it waits for its next attempt. A retried dead letter may wait in ', h('a', { href: '#/jobs' }, 'its job'), ' instead.'),
    h('button', { onclick: list }, 'Refresh'), all), results] };
}
