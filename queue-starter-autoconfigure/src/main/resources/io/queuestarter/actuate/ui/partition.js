// One partition: its offsets as a row of cells, and its first unfinished records.

import { get } from './api.js';
import { pause, recordControls } from './controls.js';
import { h, legend, quiet, show, table } from './dom.js';
import { content, describe, head, messageOf } from './parts.js';
import { steady } from './steady.js';
import { number, some, time, upTo } from './words.js';

/** @type {Record<string, string>} */
const CELLS = { FINISHED: 'done', WAITING: 'rest', RUNNING: 'busy', FAILED: 'failed' };

/** @param {PartitionRecords} found */
function offsets({ cells, committed, next, end, records }) {
  if (cells.length === 0) {
    return records.length === 0 && quiet(`All records before offset ${Math.max(0, next, committed)} are finished.`);
  }
  const shares = Object.keys(CELLS).filter((cell) => cells.includes(cell))
    .map((cell) => `${Math.round(100 * cells.filter((each) => each === cell).length / cells.length)} % ${cell.toLowerCase()}`);
  return [h('div', { className: 'ribbon', role: 'img', ariaLabel: 'From committed to last read offset: ' + shares.join(', ') }, cells.map((cell) => h('span', { className: CELLS[cell] }))),
    h('p', { className: 'quiet ends' }, h('span', {}, `Committed offset ${committed}`), h('span', {}, `Next offset ${next}; ${number(Math.max(0, end - next))} more in Kafka`)),
    legend({ done: 'finished', busy: 'running', failed: 'failed, runs again', rest: 'waiting' })];
}

/**
 * @param {string} id
 * @param {string} name
 * @returns {View}
 */
export function partition(id, name) {
  const body = h('div');
  /** An instance may fail to read a record in time. */
  let contents = new Map();
  return { content: [head(id, 'partition'), h('h2', {}, 'Partition ', name), body], update: async () => {
    /** @type {[QueueDetail, PartitionRecords]} */
    const [{ pauses }, found] = await Promise.all([get(['queues', id]), get(['queues', id, name])]);
    const records = found.records.slice(0, 10);
    contents = new Map(records.map(({ detail, key, payload, decoded }) => [detail.offset, content(decoded?.key ?? key, decoded?.payload ?? payload) || contents.get(detail.offset)]));
    await steady();
    const more = found.unfinished - records.length;
    show(body, h('div', { className: 'lead' }, h('p', { className: found.silent ? 'bad' : 'quiet' }, `Read by ${found.instance}${found.silent ? ', which is silent' : ''}. ${upTo(found.age)}`),
      pause(id, pauses, pauses.some((each) => each.target === '') ? '' : name)),
    h('ul', { className: 'problems', ariaLabel: 'Problems' }, pauses.filter((each) => ['', name].includes(each.target)).map((each) => h('li', {},
      `${each.target || 'The queue'} is paused by ${each.by}${each.until ? ' until ' + time(each.until) : ''}: ${each.reason}`))),
    found.deferredKeys > 0 && h('p', { id: 'deferred-keys' }, `${some(found.deferredKeys, 'deferred key')}: the records of such a key wait in Kafka, and the other keys continue. `,
      `A failover to a mirror would repeat about ${some(found.finished, 'finished record')}.`),
    offsets(found), h('h2', {}, 'Unfinished records'),
    table('Unfinished records', ['Record', 'Content', 'Control'], records.map(({ detail, message, actions = ['retry', 'dead-letter', 'skip'] }) =>
      [describe(detail, name, messageOf(id, detail, message, found.instance)), contents.get(detail.offset), recordControls(id, `${name}@${detail.offset}`, actions, () => ({ Content: contents.get(detail.offset) }))]),
      more > 0 ? `${some(more, 'record')} in Kafka: not read yet, or not due.` : 'None', records.map(({ detail }) => String(detail.offset))),
    records.length > 0 && more > 0 && quiet(`And ${number(more)} more.`));
  } };
}
