// Whether the work for a record was done, and who had a hand in it.

import { h, quiet } from './dom.js';
import { readable, time, waits } from './words.js';

/** @type {Record<string, [string, string]>} */
const OUTCOMES = { PROCESSED: ['processed', 'good'], MERGED: ['retried, then processed', 'good'], SENT: ['sent to a topic', ''], DEAD_LETTERED: ['dead-lettered', 'bad'],
  PURGED: ['deleted, not processed', 'bad'], SKIPPED: ['skipped', 'bad'], RECOVERED: ['failed, left to the recoverer', 'bad'], FILTERED: ['filtered out', ''], SUPERSEDED: ['superseded', ''],
  TOO_OLD: ['too old, skipped', 'bad'], DUPLICATE: ['duplicate', ''], OTHER_LANE: ['for another lane', ''], UNACKNOWLEDGED: ['delivered, not acknowledged', ''] };

/** @type {Record<string, string>} */
const OPEN = { NOT_READ: 'not read yet', RUNNING: 'running', UNFINISHED: 'not finished' };

/** @type {Record<string, string>} */
const ACTIONS = { MERGED: 'Retried', REPLAYED: 'Edited and replayed', PURGED: 'Deleted', SKIPPED: 'Skipped', MERGE_BEGUN: 'Retry begun' };

/** @type {Record<string, string>} the words of the endpoints, and those of the buttons */
const WORDS = { 'merged to': 'sent to', merged: 'retried', merge: 'retry', purged: 'deleted', purge: 'deletion' };

/** @param {string} text */
const reworded = (text) => text.replace(/ (merged to|merged?|purged?)(?=[,.]?(?: |$))/g, (all, word) => ' ' + WORDS[word]);

/** @param {RecordEvent} event */
const action = ({ kind, at, by, reason, target }) => at && h('p', {}, ACTIONS[kind] ?? 'Changed', target && target !== 'handler' && ' to ' + target, by && ' by ' + by, ' at ' + time(at), reason && ': ' + reason);

/** @param {Maybe<Outcome>} found */
export const lastEdit = (found) => found?.events.filter(({ kind }) => kind === 'REPLAYED').at(-1);

/**
 * @param {FoundRecord} record
 * @returns {string | undefined} what it does or waits for, unless it has ended
 */
export const openState = ({ waitsFor, state }) => waitsFor ? waits(waitsFor) : OPEN[state];

/**
 * @param {[string, string]} label its text and class
 * @param {Content} explanation
 * @param {RecordEvent[]} events
 */
export const labelled = ([text, className], explanation, events = []) => h('div', { className: 'outcome' }, h('strong', { className }, text), quiet(explanation), events.map(action));

/**
 * @param {Maybe<Outcome>} found
 * @returns {[string, string]}
 */
function labelOf(found) {
  if (found?.kind === 'MERGED' && lastEdit(found)) {
    return ['edited version processed', 'good'];
  }
  const [text, className] = OUTCOMES[found?.kind ?? ''] ?? ['outcome unknown', ''];
  return [found?.mayHaveRun && found.kind in OUTCOMES ? text.replace(', not processed', '') + ', perhaps processed' : text, className];
}

/**
 * @param {Maybe<Outcome>} found a letter in a list has none
 * @param {boolean} isOnLetter whether the view shows the record's dead letter
 */
export function outcome(found, isOnLetter = false) {
  const text = readable(reworded(found?.text ?? ''));
  return labelled(labelOf(found), isOnLetter ? text.replace(/^Its dead letter/, 'This dead letter') : text, found?.events);
}
