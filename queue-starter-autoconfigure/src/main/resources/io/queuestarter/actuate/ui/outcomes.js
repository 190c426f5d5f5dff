// Whether the work for a record was done, and who had a hand in it.

import { h, quiet } from './dom.js';
import { time } from './words.js';

/** @type {Record<string, [string, string]>} */
const OUTCOMES = { PROCESSED: ['processed', 'good'], MERGED: ['merged, then processed', 'good'], SENT: ['merged to a topic', ''], DEAD_LETTERED: ['dead-lettered', 'bad'],
  PURGED: ['purged, not processed', 'bad'], SKIPPED: ['skipped', 'bad'], RECOVERED: ['failed, left to the recoverer', 'bad'], FILTERED: ['filtered out', ''],
  DUPLICATE: ['duplicate', ''], OTHER_LANE: ['for another lane', ''] };

/** @type {Record<string, string>} */
const ACTIONS = { MERGED: 'Retried (merged)', REPLAYED: 'Edited and replayed', PURGED: 'Deleted (purged)', SKIPPED: 'Skipped' };

/** @param {RecordEvent} event */
const action = ({ kind, at, by, reason, target }) => at && h('p', {}, `${ACTIONS[kind] ?? 'Changed'}${target && target !== 'handler' ? ' to ' + target : ''} by ${by} at ${time(at)}`, reason && ': ' + reason);

/** @param {Maybe<Outcome>} found an instance of an earlier version has none */
export function outcome(found) {
  const [text, className] = OUTCOMES[found?.kind ?? ''] ?? ['outcome unknown', ''];
  return h('div', { className: 'outcome' }, h('strong', { className }, text), quiet(found?.text ?? 'An instance of an earlier version has answered.'), found?.events.map(action));
}
