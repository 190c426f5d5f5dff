// Counts the dead letters that match a filter, by their exceptions.

import { explain, get } from './api.js';
import { bar, h, quiet, show, table, withCommands } from './dom.js';
import { steady } from './steady.js';
import { number } from './words.js';

/** The count of the exceptions beyond the limit. No filter finds them. */
const OTHERS = '(others)';

/** @typedef {{ parts: Record<string, number>[], scanned: number, toScan: number, isComplete: boolean, others?: number }} Count */

/**
 * How far a count has come.
 * @param {number} scanned
 * @param {number} toScan
 */
export function counting(scanned, toScan) {
  const text = `Counting: ${number(scanned)} of ${number(toScan)} records read. These figures are partial.`;
  return [h('p', {}, text), bar(text, [['done', scanned], ['rest', toScan - scanned]])];
}

/**
 * Yields the count until it is complete. The instances keep that of all letters up to date; a filter needs a search.
 * @param {string} id
 * @param {Record<string, string>} filter
 * @param {(types: string[]) => void} offer gets all exceptions, whatever the filter
 * @returns {AsyncGenerator<Count | string>} a text if there is no count
 */
async function* countsOf(id, filter, offer) {
  /** @type {Count} */
  let count;
  do {
    /** @type {{ queues: LetterOverview[] }} */
    const { queues } = await get(['queuedlq']);
    const found = queues.find((queue) => queue.id === id);
    if (!found || found.problem) {
      yield found?.problem ?? 'There is no such queue.';
      return;
    }
    const sum = (/** @type {'scanned' | 'toScan' | 'others'} */ name) => found.topics.reduce((total, topic) => total + topic[name], 0);
    count = { parts: found.topics.map((topic) => topic.byException), scanned: sum('scanned'), toScan: sum('toScan'), isComplete: found.topics.every((topic) => topic.complete), others: sum('others') };
    offer(count.parts.flatMap(Object.keys).filter((type) => type !== OTHERS));
    if (Object.keys(filter).length > 0) {
      yield* matchesOf(id, filter, count.toScan);
      return;
    }
    yield count;
  } while (!count.isComplete);
}

/**
 * @param {string} id
 * @param {Record<string, string>} filter
 * @param {number} toScan
 * @returns {AsyncGenerator<Count>}
 */
async function* matchesOf(id, filter, toScan) {
  const parts = [];
  let scanned = 0;
  /** @type {Maybe<string>} */
  let cursor;
  do {
    /** @type {LetterPage} */
    const step = await get(['queuedlq', id], { ...filter, count: 'true', ...(cursor && { cursor }) });
    parts.push(step.byException ?? {});
    scanned += step.scanned;
    cursor = step.stoppedBy === 'end' ? null : step.nextCursor;
    yield { parts, scanned, toScan: Math.max(scanned, toScan), isComplete: !cursor };
  } while (cursor);
}

/**
 * The table of a queue's causes.
 * @param {string} id
 * @param {(types: string[]) => void} offer
 * @param {(type: string) => void} choose
 */
export function causes(id, offer, choose) {
  const element = h('div');
  /** Counts the counts, so that a slow one does not replace a later one. */
  let counts = 0;

  /**
   * @param {Count} count
   * @param {boolean} isOfAll
   */
  function content({ parts, scanned, toScan, isComplete, others = 0 }, isOfAll) {
    const rows = [...Map.groupBy(parts.flatMap(Object.entries), ([type]) => type)].map(([type, each]) => ({ type, letters: each.reduce((sum, [, part]) => sum + part, 0) }))
      .sort((one, other) => other.letters - one.letters);
    return [!isComplete && counting(scanned, toScan),
      table('Causes', ['Exception', '#Dead letters', 'Records'], rows.map(({ type, letters }) => [type, number(letters),
        type !== OTHERS && h('button', { id: 'cause-' + type, onclick: () => choose(type) }, 'Show')]), !isComplete ? 'None so far.' : isOfAll ? 'This queue has no dead letters.' : ''),
      others > 0 && quiet(`Not shown: ${number(others)} dead letters of other queues in the same topic.`)];
  }

  /**
   * @param {Record<string, string>} filter
   * @param {boolean} isNew whether the figures on the screen are of another filter; otherwise they stay until the count is complete
   */
  async function count(filter, isNew) {
    const own = ++counts;
    const isCurrent = () => own === counts && element.isConnected;
    if (isNew) {
      show(element, quiet('Counting ...'));
    }
    try {
      for await (const step of countsOf(id, filter, offer)) {
        await steady();
        if (!isCurrent()) {
          return;
        }
        if (typeof step === 'string') {
          show(element, h('div', { className: 'bad' }, withCommands('The dead letters could not be counted. ' + step)));
        }
        else if (isNew || step.isComplete) {
          show(element, content(step, Object.keys(filter).length === 0));
        }
      }
    }
    catch (error) {
      if (isCurrent()) {
        // The list names a mistake in the filter.
        show(element, Reflect.get(Object(error), 'code') !== 400 && h('p', { className: 'bad' }, explain(error)));
      }
    }
  }

  return { element, count };
}
