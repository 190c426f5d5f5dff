// What several views show.

import { h, link, quiet, withCommands } from './dom.js';
import { may, onlyLooks } from './rights.js';
import { duration, readable, time, waits } from './words.js';

/** The class of each level, and a sign for those who do not see its colour. */
const LEVELS = { GOOD: ['good', '✓'], WAITING: ['wait', '…'], UNKNOWN: ['unknown', '?'], BAD: ['bad', '!'] };

/**
 * @param {Verdict['level']} level
 * @param {Content} text
 * @param {boolean} isLarge
 */
export function signed(level, text, isLarge = false) {
  const [kind, sign] = LEVELS[level];
  return h('p', { className: `verdict is-${kind}${isLarge ? ' large' : ''}` }, h('span', { className: 'sign', ariaHidden: 'true' }, sign), h('span', {}, text));
}

/**
 * The sentence that says whether a queue is well.
 * @param {string} id
 * @param {QueueSummary['all']} all
 * @param {boolean} isLarge
 */
export function verdict(id, { verdict: judged, deadLetters }, isLarge = false) {
  const letters = judged.exception ? link('letters', id, judged.exception) : Boolean(deadLetters) && link('letters', id);
  // Keys, tenants and messages stay as they are, even if they look like durations.
  const [own, ...quoting] = judged.text.split(/(?=(?:[Kk]ey|[Tt]enants?|header\),?(?: and)?) ')/);
  const text = /^(?:[Kk]ey|[Tt]enants?) '/.test(own) ? judged.text : readable(own) + quoting.join('');
  return signed(judged.level, [text, judged.partition && [' ', h('a', { href: link('queue', id, judged.partition), id: 'held-' + id }, 'Show it')],
    letters && [' ', h('a', { href: letters, id: 'failed-' + id }, 'Show the dead letters')]], isLarge);
}

/**
 * Says what is missing to see the other instances.
 * @param {string | null | undefined} problem
 */
export const missing = (problem) => problem && h('details', { id: 'missing', className: 'note' }, h('summary', { id: 'missing-summary' }, 'Other instances may be missing here'),
  h('div', {}, withCommands(problem)));

/**
 * The heading and the tabs of a queue's views.
 * @param {string} id
 * @param {string} current name of the view
 */
export function head(id, current) {
  const tabs = { queue: 'Overview', ...(may(id).hasKeys && { keys: 'Keys' }), ...(may(id).hasTenants && { tenants: 'Tenants' }), search: 'Find a record', retries: 'Retries', scheduled: 'Scheduled',
    ...(may(id).hasLetters && { letters: 'Dead letters' }) };
  return [h('h1', {}, 'Queue ', h('a', { href: link('queue', id) }, id)), h('nav', { className: 'tabs', ariaLabel: 'Views of the queue' },
    Object.entries(tabs).map(([view, name]) => h('a', { href: link(view, id), ariaCurrent: view === current ? 'page' : null }, name))), onlyLooks(id)];
}

/**
 * What a record is doing, with the stack of its handler.
 * @param {OpenRecord} record
 * @param {string} place makes the ids of its elements unique
 * @param {Content} [message] of its last failure
 */
export function describe(record, place, message) {
  const refused = record.waitsFor === 'MOVE' ? 'cannot be moved yet' : 'cannot be dead-lettered yet';
  const doing = record.waitsFor ? waits(record.waitsFor) : 'is running' + (record.running ? ` (${duration(record.running)})` : '');
  const more = [record.attempt > 0 && 'attempt ' + record.attempt, `read ${duration(record.age)} ago`, record.nextAttempt && 'next attempt ' + time(record.nextAttempt)];
  return [`Offset ${record.offset} ${record.state === 'DEAD_LETTER_HELD' ? refused : doing}`, quiet(more.filter(Boolean).join(', ')),
    message, record.error && (message ? quiet(record.error) : h('p', { className: 'bad' }, record.error)), record.decision && quiet(readable(record.decision)),
    stack(record.stack, `stack-${place}-${record.offset}`)];
}

/**
 * The message of a record's last failure, or where to find it.
 * @param {string} id
 * @param {OpenRecord} record
 * @param {Maybe<string>} message
 * @param {Maybe<string>} owner the instance that has the record
 */
export function messageOf(id, record, message, owner) {
  if (!record.error || message === '' || !may(id).payloads) {
    return null;
  }
  return message ? h('p', { className: 'bad exact message' }, message === '***' ? 'The message is hidden.'
    // The queue writes that of a timeout itself.
    : record.error.startsWith('java.util.concurrent.TimeoutException') ? readable(message) : message)
    : h('p', {}, `Only ${owner} shows the exception's message.`);
}

/**
 * What a handler is doing.
 * @param {string[]} frames
 * @param {string} id of the element
 */
export const stack = (frames, id) => frames.length > 0 && h('details', { id },
  h('summary', { id: id + '-summary' }, 'in ', frames.find((frame) => !/^(java|jdk|sun)\./.test(frame)) ?? frames[0]), h('pre', {}, frames.join('\n')));

/**
 * Key and payload in one line.
 * @param {...(string | null | undefined)} parts
 */
export const content = (...parts) => parts.includes('***') ? 'hidden' : parts.filter((part) => typeof part === 'string').map((part) => part || '(empty)').join(': ');

/**
 * A key or the value of a header.
 * @param {Maybe<string>} text
 * @param {Maybe<string>} encoding
 */
export function value(text, encoding) {
  const note = (/** @type {string} */ words) => h('span', { className: 'quiet' }, words);
  if (!text) {
    return note(text === '' ? '(empty)' : '(none)');
  }
  return text === '***' ? 'hidden' : [h('span', { className: 'exact' }, text), encoding && note(` (${encoding})`)];
}

/** @param {Key | KeyPlan} found a key that could be read */
export const keyName = ({ key, keyEncoding }) => typeof key === 'string' ? value(key, keyEncoding) : h('span', { className: 'quiet' }, '(null key: the records without a key)');

/**
 * Opens a view with what the user has typed.
 * @param {string} label
 * @param {string | undefined} typed
 * @param {(text: string) => string} addressOf
 */
export function findForm(label, typed, addressOf) {
  const input = h('input', { required: true, type: 'search', value: typed ?? '', ...NOT_BLANK });
  return { input, form: h('form', { role: 'search', onsubmit: (event) => {
    event.preventDefault();
    go(addressOf(input.value));
  } }, h('label', {}, label, input), h('button', { className: 'go' }, 'Find')) };
}

/** For inputs whose spaces count. The endpoints do not search for spaces alone. */
export const NOT_BLANK = { pattern: '.*\\S.*', title: 'Spaces count, but type more than spaces' };

/**
 * Opens an address, also if it is the current one.
 * @param {string} address
 */
export function go(address) {
  if (location.hash === address) {
    dispatchEvent(new Event('hashchange'));
  }
  location.hash = address;
}

/**
 * The form that looks for a key in all queues.
 * @param {string} key
 */
export function keyForm(key) {
  const { input, form } = findForm('Key of a record', key, (text) => link('find', text));
  Object.assign(input, { size: 14, placeholder: 'order-4711' });
  form.className = 'find';
  return { input, form };
}
