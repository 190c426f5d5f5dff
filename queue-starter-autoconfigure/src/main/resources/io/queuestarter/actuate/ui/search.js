// The views that find records: by key, content or id, and those that wait for a time.

import { explain, get } from './api.js';
import { retryAll } from './controls.js';
import { h, link, quiet, select, show } from './dom.js';
import { go, head, keyForm } from './parts.js';
import { run } from './results.js';
import { may } from './rights.js';
import { some } from './words.js';

/** Milliseconds in which the instances report what a command has changed. */
const REPORTED = 2500;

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
  const text = h('input', { required: true, size: 36, value: value ?? '' });
  const results = h('div');
  if (field && value) {
    by.value = field;
    run({ id, query: { [field]: value } }, results);
  }
  return { focus: text, content: [head(id, 'search'), h('form', { onsubmit: (event) => {
    event.preventDefault();
    go(link('search', id, by.value, text.value.trim()));
  } }, h('label', {}, 'Search by', by), h('label', {}, 'Search for', text), h('button', { className: 'go' }, 'Search')),
  !payloads && quiet(keyLookup ? 'Type the whole key. You see what has become of the record, but not its content. ' : 'You may not search by key or content. ', h('a', { href: '#/setup' }, 'See your rights')), results] };
}

/**
 * Two queues at a time, so that other users can search, too.
 * @param {string} key
 * @param {HTMLElement} parent
 */
async function searchAll(key, parent) {
  /** @type {{ queues: QueueSummary[] }} */
  const { queues } = await get(['queues']);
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
        show(progress, ++without === queues.length ? 'No record has this key. Kafka may have deleted an old one.' : `No match in ${without} of ${some(queues.length, 'queue')}.`);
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
  if (key) {
    searchAll(key, results).catch((error) => show(results, h('p', { className: 'bad' }, explain(error))));
  }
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
  const list = () => run({ id, list: 'retries', none: 'No record waits for a retry.', isByDueTime: true }, results);
  list();
  return { content: [head(id, 'retries'), h('div', { className: 'lead' }, h('p', {}, 'These records wait for their next attempt.'),
    h('button', { onclick: list }, 'Refresh'), retryAll(id, () => setTimeout(list, REPORTED))), results] };
}
