// The dead letters of a queue: their causes, a search, and the start of jobs.

import { act } from './actions.js';
import { explain, get } from './api.js';
import { h, link, quiet, select, show, table, withCommands } from './dom.js';
import { letterList } from './letterlist.js';
import { head, NOT_BLANK } from './parts.js';
import { counting, preview } from './plans.js';
import { may } from './rights.js';
import { number, plain } from './words.js';

/** The count of the exceptions beyond the limit. No filter finds them. */
const OTHERS = '(others)';

/** Screens without room for the filters beside the letters. The width must match the style sheet. */
const NARROW = '(max-width: 64rem)';

const REASONS = ['nack', 'not_retryable', 'retries_exhausted', 'timeout', 'outage', 'blocking', 'operator', 'too_large', 'refused', 'undecodable', 'unprocessable',
  'foreign_lane', 'crash', 'too_old', 'retention'];

/**
 * Shows the causes of a queue's dead letters and adds them to a choice. Asks again until all are counted.
 * @param {string} id
 * @param {HTMLElement} parent
 * @param {HTMLSelectElement} choice
 * @param {() => void} search
 */
async function causes(id, parent, choice, search) {
  let isPartial;
  do {
    /** @type {{ queues: LetterOverview[] }} */
    const { queues } = await get(['queuedlq']);
    const found = queues.find((queue) => queue.id === id);
    if (!found || found.problem) {
      show(parent, h('div', { className: 'bad' }, withCommands(`The dead letters could not be counted. ${found?.problem ?? 'There is no such queue.'}`)));
      return;
    }
    const sum = (/** @type {'scanned' | 'toScan' | 'others'} */ name) => found.topics.reduce((total, topic) => total + topic[name], 0);
    /** @type {Map<string, number>} */
    const counts = new Map();
    found.topics.flatMap((topic) => Object.entries(topic.byException)).forEach(([exception, how]) => counts.set(exception, (counts.get(exception) ?? 0) + how));
    choice.append(...[...counts.keys()].filter((exception) => exception !== OTHERS && ![...choice.options].some((option) => option.value === exception))
      .map((exception) => h('option', { value: exception }, exception.replace(/.*\./, ''))));
    isPartial = found.topics.some((topic) => !topic.complete);
    show(parent, isPartial && counting(sum('scanned'), sum('toScan')),
      table('Causes', ['Exception', '#Dead letters', 'Records'], [...counts].sort((one, other) => other[1] - one[1]).map(([exception, how]) => [exception, number(how),
        exception === OTHERS ? '' : h('button', { onclick: () => {
          choice.value = exception;
          search();
        } }, 'Show')]), isPartial ? 'None so far.' : 'This queue has no dead letters.'),
      sum('others') > 0 && quiet(`Not shown: ${number(sum('others'))} dead letters of other queues in the same topic.`));
  } while (isPartial && parent.isConnected);
}

/**
 * @param {string} id
 * @param {string} places separated by commas
 */
const outcomeLinks = (id, places) => h('p', {}, 'See the outcome of ', places.split(',').map((place, index) => [index > 0 && ', ', h('a', { href: link('letter', id, place) }, place.replace(/.*-/, ''))]), '.');

/**
 * @param {string} id
 * @param {string} [exception] the class of those to show
 * @returns {View}
 */
export function letters(id, exception) {
  const [counted, plan] = [h('div', {}, quiet('Counting ...')), h('div')];
  const dropPlan = () => plan.querySelector('.panel:not(.job)')?.remove();
  const results = h('div', { onchange: dropPlan }, quiet('Loading ...'));
  const exceptions = select([['', 'any']]);
  /** @type {ListState} */
  const start = history.state?.letters ?? { typed: { exception: exception ?? '' }, cursors: ['newest'] };
  if (start.typed.exception) {
    exceptions.append(h('option', { value: start.typed.exception }, start.typed.exception.replace(/.*\./, '')));
  }
  /** @type {Record<string, Field>} */
  const fields = {
    exception: ['Exception', exceptions],
    deadLetterReason: ['Reason', select([['', 'any'], ...REASONS.map((reason) => /** @type {[string, string]} */ ([reason, plain(reason)]))])],
    ...(may(id).keyLookup && { key: ['Key', h('input', { size: 12, ...NOT_BLANK })] }),
    ...(may(id).payloads && { contains: ['Text in the record', h('input', { size: 14, ...NOT_BLANK })] }),
    offsets: ['Dead letters, such as 0@17', h('input', { size: 14 })],
    from: ['Since', h('input', { type: 'datetime-local' })],
    to: ['Before', h('input', { type: 'datetime-local' })]
  };
  Object.entries(fields).forEach(([name, [, input]]) => input.value = start.typed[name] ?? '');
  const entered = () => Object.fromEntries(Object.entries(fields).map(([name, [, input]]) => [name, name === 'offsets' ? input.value.trim() : input.value]).filter(([, value]) => value));
  /** @returns {Record<string, string>} */
  const filter = (typed = entered()) => Object.fromEntries(Object.entries(typed).map(([name, value]) => [name, fields[name][1].type === 'datetime-local' ? new Date(value).toISOString() : value]));
  const summary = h('summary');
  /** Counts the searches, so that a slow one does not replace a later one. */
  let searches = 0;

  /**
   * @param {string[]} cursors of the pages so far; the last one is shown
   * @param {Record<string, string>} typed
   */
  const search = (cursors = ['newest'], typed = entered()) => act(async () => {
    const own = ++searches;
    dropPlan();
    if (results.isConnected) {
      // The browser's Back button returns to this search.
      history.replaceState({ letters: { typed, cursors } }, '');
    }
    show(summary, 'Filters', Object.keys(typed).length > 0 && ` (${Object.keys(typed).length} set)`, may(id).letters && ' and actions');
    const { deadLetterReason, ...rest } = filter(typed);
    /** @type {{ records: Letter[], complete: boolean, nextCursor: Maybe<string>, stoppedBy: string, gaps?: string[] }} */
    const { records, complete, nextCursor, stoppedBy, gaps } = await get(['queuedlq', id], { ...rest, ...(deadLetterReason && { reason: deadLetterReason }), cursor: cursors[cursors.length - 1] })
      .finally(() => own === searches && show(results));
    if (own !== searches) {
      return '';
    }
    show(results, gaps?.map((gap) => h('p', { className: 'bad' }, gap)), letterList(id, records, complete ? 'No dead letters match.'
      : stoppedBy !== 'end' ? 'No match so far. Older ones are not searched yet.' : 'No match among the letters that could be compared.',
      (action, offsets) => preview({ id, request: { action, offsets }, chosen: 'your selection', isPicked: true, atEnd: action === 'merge' && outcomeLinks(id, offsets) }, plan, load)),
    h('p', { className: 'buttons' }, cursors.length > 1 && h('button', { onclick: () => search(cursors.slice(0, -1), typed) }, 'Newer'),
      stoppedBy !== 'end' && nextCursor && h('button', { onclick: () => search([...cursors, nextCursor], typed) }, 'Older')));
    return '';
  });

  /** @param {string} action */
  function prepare(action) {
    const chosen = Object.entries(filter()).map(([name, value]) => `${fields[name][0].replace(/,.*/, '').toLowerCase()} ${value}`).join(', ') || 'all of them';
    preview({ id, request: { action, ...filter() }, chosen }, plan, load);
  }

  /** @param {string[]} [cursors] */
  function load(cursors) {
    search(cursors);
    causes(id, counted, exceptions, search).catch((error) => show(counted, h('p', { className: 'bad' }, explain(error))));
  }

  const narrow = matchMedia(NARROW);
  const filters = h('details', { className: 'filters', open: !narrow.matches }, summary,
    h('div', {}, Object.values(fields).map(([label, input]) => h('label', {}, label, input)), h('button', { className: 'go' }, 'Search'),
      may(id).letters && [h('button', { type: 'button', id: 'merge', onclick: () => prepare('merge') }, 'Retry all matches'),
        h('button', { type: 'button', id: 'purge', className: 'danger', onclick: () => prepare('purge') }, 'Delete all matches')]));
  narrow.onchange = () => filters.isConnected ? filters.open = !narrow.matches : narrow.onchange = null;

  load(start.cursors);
  return { content: [head(id, 'letters'), h('div', { className: 'letters' }, h('div', {}, counted, plan, results),
    h('form', { oninput: dropPlan, onsubmit: (event) => {
      event.preventDefault();
      search();
    } }, filters))] };
}
