// Finds records by key, content or id, and lists those that are scheduled.

import { act } from './actions.js';
import { get } from './api.js';
import { bar, h, link, quiet, select, show, table } from './dom.js';
import { content, head } from './parts.js';
import { number, some, time, waits } from './words.js';

/** A search stops after this many records, until the user asks for more. */
const BOUND = 1_000_000;

const MOST_SHOWN = 50;

/** @type {Record<string, [string, string]>} */
const STATES = { NOT_READ: ['not read yet', ''], RUNNING: ['running', ''], UNFINISHED: ['not finished', ''], PROCESSED: ['processed', 'good'],
  SETTLED: ['processed, moved or dead-lettered', ''], DEAD_LETTERED: ['dead-lettered', 'bad'], RESOLVED: ['dead-lettered, then merged or purged', ''] };

/**
 * @param {string} id
 * @param {FoundRecord} record
 */
function row(id, { position, place, timestamp, state, waitsFor, until, instance, error, key, payload }) {
  const [text, className] = waitsFor ? [waits(waitsFor), ''] : STATES[state];
  const where = state === 'DEAD_LETTERED' ? link('letters', id) : instance && waitsFor !== 'SCHEDULE' && link('queue', id, place.replace(/@\d+$/, ''));
  return [[position, quiet(time(timestamp))], [h('strong', { className }, text), error && quiet(error)], until && time(until),
    [where ? h('a', { href: where }, place) : place, instance && quiet(instance)], content(key, payload)];
}

/**
 * Runs a search step by step, until its results leave the page.
 * @param {string} id
 * @param {Record<string, string>} query
 * @param {HTMLElement} parent
 */
function run(id, query, parent) {
  const results = h('div', {}, quiet('Searching ...'));
  /** @type {Map<string, FoundRecord>} */
  const found = new Map();
  let isCut = false;
  let isStopped = false;
  /** @type {(one: FoundRecord, other: FoundRecord) => number} */
  const order = query.scheduled ? (one, other) => Date.parse(one.until ?? '') - Date.parse(other.until ?? '') : (one, other) => Date.parse(other.timestamp) - Date.parse(one.timestamp);

  /**
   * @param {SearchStep} step
   * @param {boolean} goesOn
   */
  function display({ complete, scanned, toScan, gaps, nextCursor }, goesOn) {
    const text = `${number(scanned)} of ${some(toScan, 'record')} searched, the latest first.`;
    const none = query.scheduled ? 'No record is scheduled.' : 'No record matches.';
    show(results, !complete && h('div', { className: 'panel' }, h('p', {}, text), bar(text, [['done', scanned], ['rest', toScan - scanned]]),
      h('button', { id: 'further', onclick: () => goesOn ? isStopped = true : steps(nextCursor, scanned + BOUND) }, goesOn ? 'Stop' : 'Search further')),
    gaps.map((gap) => h('p', { className: 'bad' }, gap)),
    table('Records', ['Record', 'State', 'Until', 'Now at', 'Content'], [...found.values()].sort(order).slice(0, MOST_SHOWN).map((record) => row(id, record)), complete ? none : 'No match so far.'),
    (isCut || found.size > MOST_SHOWN) && quiet(query.scheduled ? `The ${MOST_SHOWN} that are due first.` : `The latest ${MOST_SHOWN}.`), complete && quiet(`Searched ${some(scanned, 'record')}.`));
  }

  /**
   * @param {string | null | undefined} from
   * @param {number} bound
   */
  const steps = (from, bound) => act(async () => {
    isStopped = false;
    let cursor = from;
    let goesOn = true;
    while (goesOn) {
      /** @type {SearchStep} */
      const step = await get(['queuesearch', id], cursor ? { ...query, cursor } : query).catch((error) => {
        results.remove();
        throw error;
      });
      step.records.forEach((record) => found.set(record.position, record));
      isCut ||= step.matched > step.records.length;
      cursor = step.nextCursor;
      goesOn = !step.complete && step.scanned < bound && !isStopped && results.isConnected;
      display(step, goesOn);
    }
    return '';
  });

  show(parent, results);
  steps(null, BOUND);
}

/**
 * @param {string} id
 * @returns {View}
 */
export function search(id) {
  const by = select([['key', 'Key'], ['contains', 'Text in the payload'], ['header', 'Header, as name=value'], ['record', 'Id, or position such as trips-0@1042']]);
  const text = h('input', { required: true, size: 36, placeholder: '4711' });
  const results = h('div');
  return { content: [head(id, 'search'), h('form', { onsubmit: (event) => {
    event.preventDefault();
    run(id, { [by.value]: text.value.trim() }, results);
  } }, h('label', {}, 'Search by', by), h('label', {}, 'Search for', text), h('button', { className: 'go' }, 'Search')),
  quiet('To search by key, payload or header, you need the right to see payloads: ', h('code', {}, 'kafka-queue.dlq.show-payloads'), '.'), results] };
}

/**
 * @param {string} id
 * @returns {View}
 */
export function scheduled(id) {
  const results = h('div');
  run(id, { scheduled: 'true' }, results);
  return { content: [head(id, 'scheduled'), results] };
}
