// The filter for dead letters: its form, and its words.

import { h, select, show } from './dom.js';
import { NOT_BLANK } from './parts.js';
import { may } from './rights.js';
import { brief, plain, shortName, time } from './words.js';

/** Screens without room for the filters beside the letters. The width must match the style sheet. */
const NARROW = '(max-width: 64rem)';

const LONGEST_VALUE = 80;

const REASONS = ['nack', 'not_retryable', 'retries_exhausted', 'timeout', 'outage', 'blocking', 'operator', 'too_large', 'refused', 'undecodable', 'unprocessable',
  'foreign_lane', 'crash', 'too_old', 'retention'];

/** @type {Record<string, (value: string) => string>} */
const WORDS = { kind: (type) => 'exception ' + shortName(type), exception: (type) => 'exception or cause ' + shortName(type), reason: (reason) => 'reason ' + plain(reason),
  key: (key) => `key "${key}"`, contains: (text) => `text "${text}"`, offsets: (places) => 'dead letters ' + places, from: (at) => 'since ' + time(at), to: (at) => 'before ' + time(at) };

/** @param {Record<string, unknown>} filter as the endpoints have it */
export const inWords = (filter) => Object.entries(filter)
  .map(([name, value]) => brief(WORDS[name]?.(String(value)).replace('"(hidden)"', '(hidden)') ?? `${name} ${value}`, LONGEST_VALUE)).join(', ') || 'all of them';

/**
 * The filter for the endpoints.
 * @param {Record<string, string>} typed
 * @returns {Record<string, string>}
 */
export const filterOf = (typed) => Object.fromEntries(Object.entries(typed).map(([name, value]) => [name, name === 'from' || name === 'to' ? new Date(value).toISOString() : value]));

/**
 * @param {string} id
 * @param {Content} buttons beside "Search"
 * @param {() => void} search
 */
export function filterForm(id, buttons, search) {
  const kinds = select([['', 'any']]);
  const moment = () => h('input', { type: 'datetime-local', min: '1970-01-02T00:00', max: '9999-12-30T00:00' });
  /** @type {Record<string, Field>} */
  const fields = {
    kind: ['Exception', kinds],
    reason: ['Reason', select([['', 'any'], ...REASONS.map((reason) => /** @type {[string, string]} */ ([reason, plain(reason)]))])],
    ...(may(id).keyLookup && { key: ['Key', h('input', { size: 12, ...NOT_BLANK })] }),
    ...(may(id).payloads && { contains: ['Text in the record', h('input', { size: 14, ...NOT_BLANK })] }),
    offsets: ['Dead letters, such as 0@17', h('input', { size: 14, ...NOT_BLANK })],
    from: ['Since', moment()],
    to: ['Before', moment()]
  };
  const [summary, problem] = [h('summary'), h('p', { className: 'bad', role: 'alert' })];
  const narrow = matchMedia(NARROW);
  const filters = h('details', { className: 'filters', open: !narrow.matches }, summary,
    h('div', {}, Object.values(fields).map(([label, input]) => h('label', {}, label, input)), problem, h('button', { className: 'go' }, 'Search'), buttons));
  narrow.onchange = () => filters.isConnected ? filters.open = !narrow.matches : narrow.onchange = null;

  /** @param {string[]} types of exceptions */
  function offer(types) {
    const values = () => [...kinds.options].map((option) => option.value);
    kinds.append(...[...new Set(types).difference(new Set(values()))].map((value) => h('option', { value })));
    const names = values().map(shortName);
    [...kinds.options].slice(1).forEach((option) => {
      const name = shortName(option.value);
      option.textContent = names.indexOf(name) === names.lastIndexOf(name) ? name : option.value;
    });
  }

  /**
   * A half-typed time has an empty value, which would widen the filter. So nothing is read until it is mended.
   * @returns {Record<string, string> | null}
   */
  function read() {
    const [label, input] = Object.values(fields).find(([, each]) => !each.validity.valid) ?? [];
    show(problem, input && `"${label?.replace(/,.*/, '')}" needs ${input.type === 'datetime-local' ? 'both a date since 1970 and a time, such as 00:00' : 'more than spaces'}. Nothing was done.`);
    if (input) {
      filters.open = true;
      input.focus();
      return null;
    }
    return Object.fromEntries(Object.entries(fields).map(([name, [, each]]) => [name, name === 'offsets' ? each.value.trim() : each.value]).filter(([, value]) => value));
  }

  /** @param {Record<string, string>} typed */
  function fill(typed) {
    offer([typed.kind ?? '']);
    Object.entries(fields).forEach(([name, [, input]]) => {
      // Only a new value removes a half-typed time.
      input.value = input.validity.badInput ? '2000-01-01T00:00' : input.value;
      input.value = typed[name] ?? '';
    });
    const count = Object.keys(typed).length;
    show(problem);
    show(summary, 'Filters', count > 0 && ` (${count} set)`, may(id).letters && ' and actions');
  }

  const element = h('form', { noValidate: true, onsubmit: (event) => {
    event.preventDefault();
    search();
  } }, filters);
  return { element, offer, read, fill };
}
