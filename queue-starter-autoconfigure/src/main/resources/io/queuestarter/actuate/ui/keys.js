// The keys of an ordered queue that wait: those that fail, the deepest and the oldest.

import { get } from './api.js';
import { cancelKey, failingKeyControls, recordControls } from './controls.js';
import { h, link, quiet, show, table } from './dom.js';
import { describe, head, keyName, messageOf } from './parts.js';
import { may } from './rights.js';
import { number, some, time } from './words.js';

/** The overview shows this many keys. */
const MOST_IN_OVERVIEW = 3;

/** @param {Key} key */
function stateOf({ failingSince, busy, perSecond, first, sent }) {
  const state = failingSince ? h('strong', { className: 'bad' }, 'Fails since ' + time(failingSince)) : h('strong', {}, busy ? 'Busy' : 'Waits');
  return [state, perSecond > 0 && !failingSince && h('p', {}, `finishes ${number(perSecond)} a second`), quiet('oldest record sent ' + time(sent)),
    first.deferred && quiet('deferred: its records wait in Kafka')];
}

/**
 * @param {string} id
 * @param {Key} key
 */
function row(id, key) {
  const { partition, instance, first, records, estimated } = key;
  const name = typeof key.key === 'string' || key.nullKey ? h('p', { className: 'name brief' }, keyName(key)) : quiet('could not be read; see the page of ' + instance);
  return [[name, quiet(h('a', { href: link('queue', id, partition) }, partition), first.lane !== 'default' && ', lane ' + first.lane, ' on ' + instance)], stateOf(key),
    (estimated ? (first.deferred ? 'about ' : 'at least ') : '') + number(records),
    describe(first, 'key-' + partition, messageOf(id, first, key.message, instance)),
    // The first record of a busy key is finished before anybody can confirm a dialog.
    recordControls(id, `${partition}@${first.offset}`, key.actions.filter((action) => action.endsWith('-key') || !key.busy), key.target ?? '')];
}

/**
 * @param {string} id
 * @param {Key[]} keys
 * @param {string} [none]
 */
const keyTable = (id, keys, none) => table('Keys', ['Key', 'State', '#Records', 'First record', 'Control'], keys.map((key) => row(id, key)), none);

/** @param {KeyList['actions'][number]} action */
function progressOf({ target, skips, by, reason, running, keys: planned, finishedKeys }) {
  const ended = skips ? 'skipped' : 'dead-lettered';
  if (target !== 'failing-keys') {
    return h('p', {}, `The records of one key in ${target} are being ${ended}, by ${by}: ${reason}`);
  }
  const share = `${number(finishedKeys)} of ${some(planned, 'failing key')}`;
  return running ? h('p', {}, `${share} have been ${ended} so far, by ${by}: ${reason}`)
    : h('p', { className: 'bad' }, `Only ${share} are known to be ${ended}, by ${by}: ${reason}`);
}

/**
 * @param {string} id
 * @param {KeyList} found
 */
const actionsOf = (id, { actions }) => actions.filter(({ done }) => !done)
  .map((action) => h('div', { className: 'panel' }, progressOf(action), action.advice && h('p', {}, action.advice), cancelKey(id, action.target, action.running)));

/**
 * @param {string} id
 * @returns {Promise<KeyList | null>}
 */
export const keysOf = async (id) => may(id).hasKeys ? get(['queues', id, 'keys']) : null;

/**
 * The keys that the overview of a queue puts first.
 * @param {KeyList | null} found
 * @param {Set<string>} held the positions of the records that hold a partition
 */
export const inTrouble = (found, held) => (found?.keys ?? [])
  .filter((key) => key.failingSince || key.busy || key.first.deferred || held.has(`${key.partition}@${key.first.offset}`)).slice(0, MOST_IN_OVERVIEW);

/**
 * @param {string} id
 * @param {KeyList} found
 * @param {Key[]} shown
 */
export const troubledKeys = (id, found, shown) => [actionsOf(id, found), shown.length > 0 && [h('h2', {}, 'Keys that wait'), failingKeyControls(id, found), keyTable(id, shown),
  found.keys.length > shown.length && quiet(h('a', { href: link('keys', id), id: 'more-keys' }, 'Show more keys'))]];

/**
 * @param {string} id
 * @returns {View}
 */
export function keys(id) {
  const body = h('div');
  return { content: [head(id, 'keys'), body], update: async () => {
    const found = await keysOf(id);
    if (!found) {
      show(body, quiet('This queue has no order by key.'));
      return;
    }
    show(body, !found.complete && h('p', { className: 'bad' }, 'No instance reports on some partitions, so keys may be missing.'), actionsOf(id, found),
      found.keys.length > 0 && h('p', { id: 'key-counts' }, `${some(found.failing, 'failing key')}, with ${some(found.behindFailing, 'record')}. `, found.deferred > 0 && `${some(found.deferred, 'deferred key')}. `,
        'Listed are the ten that have failed longest, the ten deepest and the ten oldest.'),
      failingKeyControls(id, found), keyTable(id, found.keys, 'No key fails, and none has had a backlog for a second.'));
  } };
}
