// Runs a search for records step by step, and shows what it has found so far.

import { explain, get } from './api.js';
import { bar, h, link, quiet, show, table } from './dom.js';
import { lastEdit, openState, outcome } from './outcomes.js';
import { content } from './parts.js';
import { number, readable, some, time } from './words.js';

/** A search stops after this many records, until the user asks for more. */
export const BOUND = 1_000_000;

const MOST_SHOWN = 50;

/**
 * A recreated topic uses the same positions again.
 * @param {FoundRecord} record
 */
const nameOf = ({ position, timestamp, fromOtherTopic }) => fromOtherTopic ? `${position} ${timestamp}` : position;

/**
 * Records that were sent together have equal timestamps, but still an order.
 * @param {FoundRecord} one
 * @param {FoundRecord} other
 */
const byPosition = (one, other) => one.position.localeCompare(other.position, 'en', { numeric: true });

/**
 * @param {string} id
 * @param {FoundRecord} record
 */
function row(id, record) {
  const { position, place, timestamp, state, waitsFor, until, instance, error, key, payload, decoded, outcome: ended } = record;
  const open = openState(record);
  const isResolved = state === 'RESOLVED';
  const partition = instance && waitsFor !== 'SCHEDULE' ? h('a', { href: link('queue', id, place.replace(/@\d+$/, '')) }, place) : place;
  const letter = ['DEAD_LETTERED', 'RESOLVED'].includes(state) && [h('a', { href: link('letter', id, place), className: 'name' }, 'Open the dead letter'), quiet(place)];
  return [[position, quiet(time(timestamp)), record.fromOtherTopic && quiet('Of a deleted topic, or of another cluster')], [error && isResolved && quiet('Had failed with ' + error), open ? h('strong', {}, open) : outcome(ended), until && h('p', {}, 'until ' + time(until)),
    error && !isResolved && quiet('Failed with ' + error)],
  letter || [partition, instance && quiet(instance)], [isResolved && lastEdit(ended) && quiet('Before the edit:'), content(decoded?.key ?? key, decoded?.payload ?? payload) || quiet('no key, no value')]];
}

/**
 * Searches until the results leave the page.
 * @param {RecordQuery} search
 * @param {HTMLElement} parent
 * @returns {Promise<boolean>} whether it is sure that nothing matches
 */
export function run({ id, list, query = {}, none = 'No record matches.', isByDueTime = false }, parent) {
  const results = h('div', {}, quiet('Searching ...'));
  /** @type {Map<string, FoundRecord>} */
  const found = new Map();
  /** @type {Set<string>} */
  const gaps = new Set();
  let matched = 0;
  let isStopped = false;
  const due = (/** @type {FoundRecord} */ { until }) => until ? Date.parse(until) : 0;
  /** @type {(one: FoundRecord, other: FoundRecord) => number} */
  const order = isByDueTime ? (one, other) => due(one) - due(other) || byPosition(one, other)
    : (one, other) => Date.parse(other.timestamp) - Date.parse(one.timestamp) || byPosition(other, one);

  /**
   * @param {SearchStep} step
   * @param {boolean} goesOn
   */
  function display({ complete, scanned, toScan, nextCursor }, goesOn) {
    const text = `${number(scanned)} of ${some(toScan, 'record')} searched, the latest first.`;
    const all = Math.max(found.size, matched);
    show(results, [...gaps].map((gap) => h('p', { className: 'bad' }, readable(gap))),
      table('Records of ' + id, ['Record', 'State', 'Now at', 'Content'], [...found.values()].sort(order).slice(0, MOST_SHOWN).map((record) => row(id, record)), complete ? none : nextCursor ? 'No match so far.' : 'No match among the records that could be compared.'),
      all > MOST_SHOWN && quiet(isByDueTime ? `Of ${number(all)}, the ${MOST_SHOWN} that are due first.` : `The latest ${MOST_SHOWN}.`),
      !nextCursor ? scanned > 0 && quiet(`Searched ${some(scanned, 'record')}.`) : h('div', { className: 'panel' }, h('p', {}, text), bar(text, [['done', scanned], ['rest', toScan - scanned]]),
        h('button', { id: 'further-' + id, onclick: () => goesOn ? isStopped = true : steps(nextCursor, scanned + BOUND) }, goesOn ? 'Stop' : 'Search further')));
  }

  /**
   * @param {Maybe<string>} cursor
   * @param {number} bound
   * @returns {Promise<boolean>}
   */
  async function steps(cursor, bound) {
    try {
      /** @type {SearchStep} */
      const step = await get(['queuesearch', id, ...list ? [list] : []], cursor ? { ...query, cursor } : query);
      // An unresolved letter or a waiting copy says more than an earlier letter or the original.
      step.records.filter((record) => !found.has(nameOf(record)) || !['RESOLVED', 'SETTLED'].includes(record.state)).forEach((record) => found.set(nameOf(record), record));
      step.gaps.forEach((gap) => gaps.add(gap));
      matched += step.matched;
      // Once everything is read, a cursor leads only to an empty page.
      step.nextCursor = step.scanned < step.toScan ? step.nextCursor : null;
      const goesOn = Boolean(step.nextCursor) && step.scanned < bound && !isStopped && results.isConnected;
      isStopped = false;
      display(step, goesOn);
      return goesOn ? steps(step.nextCursor, bound) : step.complete && found.size + gaps.size === 0;
    }
    catch (error) {
      show(results, h('p', { className: 'bad', role: 'alert' }, explain(error)));
      return false;
    }
  }

  show(parent, results);
  return steps(null, BOUND);
}
