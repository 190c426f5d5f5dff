// A page of dead letters, and the actions for the selected ones.

import { h, link, quiet, table } from './dom.js';
import { go, value } from './parts.js';
import { may } from './rights.js';
import { brief, number, plain, readable, shortName, time } from './words.js';

const LONGEST_MESSAGE = 160;

const LONGEST_KEY = 60;

const LONGEST_PAYLOAD = 120;

/** @param {Letter} letter */
const placeOf = ({ topic, dlq }) => `${topic}-${dlq}`;

/**
 * The exception by which the letter is counted and filtered, and its root cause if that is another.
 * @param {Letter} letter
 */
function failureOf({ exception, kind = exception?.type ?? 'unknown', rootCause, reason }) {
  const messageOf = (/** @type {Maybe<Thrown>} */ thrown) => thrown?.message && thrown.message !== '***'
    ? brief(reason === 'timeout' || reason === 'too_old' ? readable(thrown.message) : thrown.message, LONGEST_MESSAGE) : '';
  const isRoot = rootCause?.type === kind;
  return [h('p', {}, shortName(kind)), quiet(messageOf(isRoot ? rootCause : exception)),
    rootCause?.type && !isRoot && quiet(['Root cause ' + shortName(rootCause.type), messageOf(rootCause)].filter(Boolean).join(': '))];
}

/**
 * @param {string} id
 * @param {Letter} letter
 */
function row(id, letter) {
  const { dlq, decoded, timestamp, reason, attempts } = letter;
  const [key, keyEncoding] = typeof decoded?.key === 'string' ? [decoded.key, null] : [letter.key, letter.keyEncoding];
  const payload = decoded?.payload ?? letter.payload;
  return [[h('a', { href: link('letter', id, placeOf(letter)), className: 'name' }, dlq), quiet(time(timestamp))],
    [h('p', {}, value(key && brief(key, LONGEST_KEY), keyEncoding)), payload && h('p', { className: 'quiet payload' }, brief(payload, LONGEST_PAYLOAD))],
    failureOf(letter), reason && plain(reason), number(attempts)];
}

/**
 * @param {string} id
 * @param {Letter[]} letters
 * @param {string} none shown without any
 * @param {Set<string>} checked the places of those that are selected already
 * @param {(action: string, offsets: string) => void} prepare shows the plan for the selected ones
 */
export function letterList(id, letters, none, checked, prepare) {
  const columns = ['Dead letter', 'Key and payload', 'Exception', 'Reason', '#Attempts'];
  if (!may(id).letters || letters.length === 0) {
    return table('Dead letters', columns, letters.map((letter) => row(id, letter)), none);
  }
  const boxes = letters.map((letter) => h('input', { type: 'checkbox', value: placeOf(letter), checked: checked.has(placeOf(letter)), ariaLabel: 'Select ' + letter.dlq, onchange: follow }));
  const selected = () => boxes.filter((box) => box.checked).map((box) => box.value);
  const all = h('input', { type: 'checkbox', id: 'select-all', onchange: () => {
    boxes.forEach((box) => box.checked = all.checked);
    follow();
  } });
  const retry = h('button', { className: 'go', onclick: () => prepare('merge', selected().join()) }, 'Retry selected');
  const edit = h('button', { title: 'Select exactly one', onclick: () => go(link('letter', id, selected()[0], 'edit')) }, 'Edit and replay');
  const purge = h('button', { className: 'danger', onclick: () => prepare('purge', selected().join()) }, 'Delete selected');

  const buttons = h('div', { className: 'buttons selection' }, h('label', {}, all, `All ${letters.length} on this page`), retry, may(id).payloads && edit, purge);

  function follow() {
    const count = selected().length;
    all.checked = count === boxes.length;
    retry.disabled = purge.disabled = count === 0;
    edit.disabled = count !== 1;
    buttons.classList.toggle('in-use', count > 0);
  }

  follow();
  return [table('Dead letters', ['Select', ...columns], letters.map((letter, index) => [boxes[index], ...row(id, letter)])), buttons];
}
