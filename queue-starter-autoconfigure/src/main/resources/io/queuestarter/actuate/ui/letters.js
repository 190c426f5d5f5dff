// The dead letters of a queue. Counts, list and plans all use the one filter that the view names.

import { explain, get } from './api.js';
import { causes } from './causes.js';
import { h, link, quiet, show } from './dom.js';
import { filterForm, filterOf, inWords } from './filter.js';
import { jobPanels } from './job.js';
import { letterList } from './letterlist.js';
import { head } from './parts.js';
import { preview } from './plans.js';
import { may } from './rights.js';
import { steady } from './steady.js';
import { readable } from './words.js';

/** While a job runs, the view waits this many times as long as its last count took. */
const PAUSE_FACTOR = 3;

/**
 * @param {string} id
 * @param {string} places separated by commas
 */
const outcomeLinks = (id, places) => h('p', {}, 'See the outcome of ', places.split(',').map((place, index) => [index > 0 && ', ', h('a', { href: link('letter', id, place) }, place.replace(/.*-/, ''))]), '.');

/**
 * @param {string} id
 * @param {string} [kind] the exception of those to show
 * @returns {View}
 */
export function letters(id, kind) {
  /** @type {ListState} */
  let { typed, cursors } = history.state?.list ?? { typed: kind ? { kind } : {}, cursors: ['newest'] };
  const [chosen, plan] = [h('div', { className: 'lead' }), h('div')];
  const dropPlan = () => show(plan);
  const results = h('div', { onchange: dropPlan });
  const jobs = jobPanels(id, true);
  const form = filterForm(id, may(id).letters && [h('button', { type: 'button', id: 'merge', onclick: () => prepare('merge') }, 'Retry all matches'),
    h('button', { type: 'button', id: 'purge', className: 'danger', onclick: () => prepare('purge') }, 'Delete all matches')], () => apply(form.read()));
  form.element.oninput = dropPlan;
  const counts = causes(id, form.offer, (type) => {
    const entered = form.read();
    apply(entered && { ...entered, kind: type });
  });
  /** Counts the searches, so that a slow one does not replace a later one. */
  let searches = 0;

  /** @param {LetterPage} page */
  function listOf({ records, complete, nextCursor, stoppedBy, gaps }) {
    const selected = new Set([...results.querySelectorAll('input')].filter((box) => box.checked).map((box) => box.value));
    const none = complete ? 'No dead letters match.' : stoppedBy !== 'end' ? 'No match so far. Older ones are not searched yet.' : 'No match among the letters that could be compared.';
    return [gaps.map((gap) => h('p', { className: 'bad' }, readable(gap))), letterList(id, records, none, selected,
      (action, offsets) => preview({ id, request: { action, offsets }, chosen: 'your selection', isPicked: true }, plan,
        (job) => jobs.add(job, 'your selection', action === 'merge' && outcomeLinks(id, offsets)))),
    h('p', { className: 'buttons' }, cursors.length > 1 && h('button', { onclick: () => turnTo(cursors.slice(0, -1)) }, 'Newer'),
      stoppedBy !== 'end' && nextCursor && h('button', { onclick: () => turnTo([...cursors, nextCursor]) }, 'Older'))];
  }

  async function list() {
    const own = ++searches;
    const page = await get(['queuedlq', id], { ...filterOf(typed), cursor: cursors[cursors.length - 1] }).catch(explain);
    await steady();
    if (own === searches) {
      show(results, typeof page === 'string' ? h('p', { className: 'bad', role: 'alert' }, page) : listOf(page));
    }
  }

  /** @param {string[]} next the cursors of the pages so far; the last one is shown */
  function turnTo(next) {
    cursors = next;
    dropPlan();
    if (results.isConnected) {
      // The browser's Back button returns to this search.
      history.replaceState({ list: { typed, cursors } }, '');
    }
    list();
  }

  /**
   * @param {Record<string, string> | null} entered null if the form has a mistake
   * @param {string[]} pages
   */
  function apply(entered, pages = ['newest']) {
    dropPlan();
    if (entered) {
      typed = entered;
      form.fill(typed);
      show(chosen, Object.keys(typed).length > 0 && [h('p', { id: 'filter' }, 'Only those with ', h('strong', {}, inWords(filterOf(typed)))), h('button', { onclick: () => apply({}) }, 'Clear the filter')]);
      show(results, quiet('Loading ...'));
      turnTo(pages);
      counts.count(filterOf(typed), true);
    }
  }

  /** @param {string} action */
  function prepare(action) {
    const entered = form.read();
    apply(entered);
    if (entered) {
      // In an action, 'reason' is the text for the audit log.
      const { reason, ...rest } = filterOf(typed);
      preview({ id, request: { action, ...rest, ...(reason && { deadLetterReason: reason }) }, chosen: inWords(filterOf(typed)) }, plan, (job) => jobs.add(job));
    }
  }

  let isOutdated = false;
  let nextCount = 0;

  async function followJobs() {
    isOutdated = await jobs.update() || isOutdated;
    if (isOutdated && performance.now() >= nextCount) {
      const begun = performance.now();
      [isOutdated, nextCount] = [false, Infinity];
      Promise.all([counts.count(filterOf(typed), false), list()]).then(() => nextCount = performance.now() + (jobs.areOver() ? 0 : PAUSE_FACTOR * (performance.now() - begun)));
    }
  }

  apply(typed, cursors);
  return { content: [head(id, 'letters'), h('div', { className: 'letters' }, h('div', {}, jobs.element, chosen, counts.element, plan, results), form.element)], update: followJobs };
}
