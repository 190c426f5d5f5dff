// The keys of an ordered queue that wait: those that fail, the deepest and the oldest.

import { get } from './api.js';
import { cancelKey, recordControls } from './controls.js';
import { h, link, quiet, show, table } from './dom.js';
import { failingKeyControls, progressOf } from './endings.js';
import { describe, findForm, head, keyName, messageOf } from './parts.js';
import { inPageWords } from './problems.js';
import { may } from './rights.js';
import { inPlace, steady } from './steady.js';
import { number, some, time } from './words.js';

/** The overview shows this many keys. */
const MOST_IN_OVERVIEW = 3;

/** @param {Key} key */
const isRead = ({ key, nullKey }) => typeof key === 'string' || nullKey;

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
  const name = isRead(key) ? h('p', { className: 'name brief' }, keyName(key)) : quiet('could not be read; see the page of ' + instance);
  return [[name, quiet(h('a', { href: link('queue', id, partition) }, partition), first.lane !== 'default' && ', lane ' + first.lane, ' on ' + instance)], stateOf(key),
    (estimated ? (first.deferred ? 'about ' : 'at least ') : '') + number(records),
    describe(first, 'key-' + partition, messageOf(id, first, key.message, instance)),
    // The first record of a busy key is finished before anybody can confirm a dialog.
    recordControls(id, `${partition}@${first.offset}`, key.actions.filter((action) => action.endsWith('-key') || !key.busy),
      () => ({ Key: isRead(key) && keyName(key), Lane: first.lane !== 'default' && first.lane }), key.target ?? '')];
}

/**
 * Tells a key from the others. Masks can make keys look alike, and those are told apart by their first records.
 * @param {Key[]} all
 * @returns {(key: Key) => string}
 */
const idAmong = (all) => (key) => `${key.partition} ${key.first.lane} `
  + (key.key && key.key !== '***' && all.filter((other) => other.key === key.key).length === 1 ? key.key : '@' + key.first.offset);

/**
 * @param {string} id
 * @param {Key[]} keys
 * @param {string} [none]
 */
const keyTable = (id, keys, none) => table('Keys', ['Key', 'State', '#Records', 'First record', 'Control'], keys.map((key) => row(id, key)), none, keys.map(idAmong(keys)));

/**
 * The actions on keys. They stand below the table, so that their coming and going moves no row.
 * @param {string} id
 * @param {KeyList} found
 */
const actionsOf = (id, { actions }) => actions.map((action) => h('div', { className: 'panel' }, progressOf(action, action.target === 'failing-keys' ? 'failing keys' : 'one key in ' + action.target),
  action.advice && h('p', {}, inPageWords(action.advice)), !action.done && cancelKey(id, action.target, action.running)));

/**
 * The keys that wait. If more fail than the usual list has, those are listed page by page.
 * @param {string} id
 * @param {string} [after] the cursor of a later page
 * @returns {Promise<KeyList | null>}
 */
export async function keysOf(id, after) {
  /** @type {KeyList | null} */
  const found = may(id).hasKeys ? await get(['queues', id, 'keys'], after ? { after } : {}) : null;
  if (!found || after || found.failing <= found.keys.filter((key) => key.failingSince).length) {
    return found;
  }
  /** @type {KeyList} */
  const failing = await get(['queues', id, 'keys'], { after: 'start' });
  const others = found.keys.filter((key) => !key.failingSince && !failing.keys.some(({ partition, first }) => partition === key.partition && first.offset === key.first.offset));
  return { ...failing, keys: [...failing.keys, ...others] };
}

/**
 * The keys that the overview of a queue puts first.
 * @param {KeyList | null} found
 * @param {Set<string>} held the positions of the records that hold a partition
 */
export function inTrouble(found, held) {
  const all = found?.keys ?? [];
  const troubled = inPlace('keys', all.filter((key) => key.failingSince || key.busy || key.first.deferred || held.has(`${key.partition}@${key.first.offset}`)), idAmong(all));
  const chosen = troubled.toSorted((one, other) => Number(!one.failingSince) - Number(!other.failingSince)).slice(0, MOST_IN_OVERVIEW);
  return troubled.filter((key) => chosen.includes(key));
}

/**
 * @param {string} id
 * @param {KeyList} found
 * @param {Key[]} shown
 */
export const troubledKeys = (id, found, shown) => [shown.length > 0 && [h('h2', {}, 'Keys that wait'), failingKeyControls(id, found), keyTable(id, shown),
  found.keys.length > shown.length && quiet(h('a', { href: link('keys', id), id: 'more-keys' }, 'Show more keys'))], actionsOf(id, found)];

/**
 * @param {string} id
 * @param {string} [by] 'name' for one key, or 'after' for a later page
 * @param {string} [text] the key or the cursor
 * @returns {View}
 */
export function keys(id, by, text) {
  const name = by === 'name' && may(id).keyLookup ? text : undefined;
  const after = by === 'after' ? text : undefined;
  const body = h('div', {}, quiet('Asking the instances ...'));
  const { form, input } = findForm('Whole key', name, (typed) => link('keys', id, 'name', typed));
  return { focus: name ? input : undefined, content: [head(id, 'keys'), may(id).hasKeys && may(id).keyLookup && form, body], update: async () => {
    /** @type {KeyList | null} */
    const found = await (name ? get(['queues', id, 'keys'], { name }) : keysOf(id, after));
    if (!found) {
      show(body, quiet('This queue has no order by key.'));
      return;
    }
    await steady();
    const none = name ? 'No record of this key has been read and is unfinished.' : after ? 'No further key fails.' : 'No key fails, and none has had a backlog for a second.';
    show(body, !name && found.keys.length > 0 && [h('p', { id: 'key-counts' }, `${some(found.failing, 'failing key')}, with ${some(found.behindFailing, 'record')}. `,
      found.deferred > 0 && `${some(found.deferred, 'deferred key')}. `, !after && 'Of the others, the ten deepest and the ten oldest are listed.'), failingKeyControls(id, found)],
    keyTable(id, inPlace('keys', found.keys, idAmong(found.keys)), none),
    !found.complete && h('p', { className: 'bad' }, 'No instance has reported on some partitions, so keys may be missing.'),
    h('p', { className: 'buttons pages' }, (name || after) && h('a', { href: link('keys', id) }, name ? 'Show all keys' : 'First failing keys'),
      found.next && h('a', { href: link('keys', id, 'after', found.next), id: 'next-keys' }, 'Next failing keys')), actionsOf(id, found));
  } };
}
