// Follows the record of a resolved dead letter. The letter does not show that its record waits, or has failed again.

import { explain, get } from './api.js';
import { h, link, show } from './dom.js';
import { labelled, openState, outcome } from './outcomes.js';
import { BOUND } from './results.js';
import { time } from './words.js';

/** Seconds before each further search. They grow and end, because a search reads all dead letters. */
const PAUSES = [1, 1, 2, 4, 8, 15, 30, 60];

/** The journal can lag behind a commit, so an unknown outcome is looked up again this often. */
const WHILE_UNKNOWN = 2;

/**
 * @param {string} place such as trips-dlq-0@17
 * @returns {string[]} topic, partition and offset; empty if it is no place
 */
export const partsOf = (place) => /^(.+)-(\d{1,9})@(\d{1,18})$/.exec(place)?.slice(1) ?? [];

/**
 * @param {string} id
 * @param {string} place
 * @returns {Promise<Letter>}
 */
export function letterAt(id, place) {
  const [topic, partition, offset] = partsOf(place);
  return get(['queuedlq', id, partition, offset], { topic });
}

/**
 * @param {string} id
 * @param {string} record its first position
 * @param {HTMLElement} parent
 */
async function locate(id, record, parent) {
  /** @type {FoundRecord | undefined} */
  let found;
  /** @type {Maybe<string>} */
  let cursor;
  do {
    /** @type {SearchStep} */
    const step = await get(['queuesearch', id], { record, ...(cursor && { cursor }) });
    found = step.records[0] ?? found;
    cursor = step.scanned < BOUND ? step.nextCursor : null;
  } while (cursor && parent.isConnected && (!found || found.state === 'RESOLVED'));
  return found;
}

/**
 * A record that was delivered twice can have two letters without any retry.
 * @param {string} id
 * @param {Letter} resolved
 * @param {FoundRecord} now
 */
async function otherLetter(id, resolved, { place, error, outcome: ended }) {
  const isNew = (await letterAt(id, place)).mergeCount > resolved.mergeCount;
  return labelled([(isNew ? 'failed again' : 'dead-lettered twice') + (ended?.mayHaveRun ? ', perhaps processed' : ''), 'bad'],
    [error && `It failed with ${error}. `, h('a', { href: link('letter', id, place), className: 'name' }, `Open the ${isNew ? 'new' : 'other'} dead letter`)], ended?.events);
}

/**
 * @param {string} id
 * @param {Letter} resolved
 * @param {string} origin the first position of its record
 * @param {HTMLElement} parent
 */
export async function followRecord(id, resolved, origin, parent) {
  const events = resolved.outcome?.events;
  const search = h('a', { href: link('search', id, 'record', origin), id: 'where' }, 'See where the record is now');
  show(parent, labelled(['resolved', ''], 'Looking for the record ...', events));
  try {
    for (let round = 0, unknowns = 0; round === 0 || parent.isConnected; round++) {
      const now = await locate(id, origin, parent);
      if (now?.state === 'DEAD_LETTERED') {
        show(parent, await otherLetter(id, resolved, now));
        return;
      }
      const open = now && openState(now);
      const ended = now?.outcome ?? resolved.outcome;
      const isUnknown = ended?.kind === 'UNKNOWN';
      show(parent, open ? labelled(['handed over, ' + open, ''], [`At ${time(new Date().toISOString())}, the owner of its partition had not finished it. `, now.until && `It waits until ${time(now.until)}. `, search], events)
        : [outcome(ended, true), isUnknown && search]);
      const mayChange = open || (isUnknown && unknowns++ < WHILE_UNKNOWN);
      if (!mayChange || round === PAUSES.length) {
        return;
      }
      await new Promise((resolve) => setTimeout(resolve, 1000 * PAUSES[round]));
    }
  }
  catch (error) {
    show(parent, outcome(resolved.outcome, true), h('p', {}, 'It may still wait, or have a newer dead letter. The search for it failed. ', explain(error)));
  }
}
