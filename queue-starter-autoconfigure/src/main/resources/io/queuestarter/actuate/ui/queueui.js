// Opens the view that the address names, and keeps it up to date.

import { changeView, say, watchView } from './actions.js';
import { explain, get } from './api.js';
import { show } from './dom.js';
import { overview } from './overview.js';
import { forgetRights, learnRights } from './rights.js';
import { forgetPlaces } from './steady.js';

/** An idle instance reports every four seconds, so figures are at most five seconds old. */
const REFRESH = 1000;

/**
 * The other views are loaded when they are needed.
 * @type {Map<string, (id: string, part: string, more: string) => Promise<View>>}
 */
const VIEWS = new Map([
  ['queue', async (id, part) => part ? (await import('./partition.js')).partition(id, part) : (await import('./queue.js')).queue(id)],
  ['keys', async (id, by, text) => (await import('./keys.js')).keys(id, by, text)],
  ['tenants', async (id, name) => (await import('./tenants.js')).tenants(id, name)],
  ['find', async (key) => (await import('./search.js')).find(key)],
  ['search', async (id, by, text) => (await import('./search.js')).search(id, by, text)],
  ['retries', async (id) => (await import('./search.js')).retries(id)],
  ['scheduled', async (id) => (await import('./search.js')).scheduled(id)],
  ['letters', async (id, kind) => (await import('./letters.js')).letters(id, kind)],
  ['letter', async (id, place, mode) => (await import('./letter.js')).letter(id, place, mode === 'edit')],
  ['jobs', async () => (await import('./jobs.js')).jobs()],
  ['setup', async () => (await import('./setup.js')).setup()]
]);

const main = /** @type {HTMLElement} */ (document.getElementById('main'));

/** @type {View} */
let view = { content: null };
let timer = 0;

/** Counts the updates, so that only the latest schedules another. */
let updates = 0;

/** Whether the view has had an answer. */
let isFilled = false;

/** @param {boolean} isFirst */
async function update(isFirst) {
  clearTimeout(timer);
  const own = ++updates;
  const isBusy = document.hidden || getSelection()?.type === 'Range';
  const error = isFirst || !isBusy ? await view.update?.().then(() => '', explain) : undefined;
  if (own !== updates || !view.update) {
    return;
  }
  if (error !== undefined && (error || main.classList.contains('stale'))) {
    say(error && error + (isFilled ? ' What you see is old.' : ''), true);
    main.classList.toggle('stale', Boolean(error));
  }
  isFilled ||= error === '';
  timer = setTimeout(update, REFRESH, false);
}

/** @param {boolean} isOnTab whether the keyboard has chosen the view from the tabs of a queue */
async function open(isOnTab = false) {
  const [name, id, part, more] = location.hash.replace(/^#\//, '').split('/').map(decodeURIComponent);
  document.querySelectorAll('header a').forEach((entry) => {
    entry.ariaCurrent = entry.getAttribute('href') === (location.hash || '#/') ? 'page' : null;
  });
  document.title = id ? id + ' · Queues' : 'Queues';
  changeView(name === 'find' ? undefined : id);
  const isSameView = watchView();
  forgetPlaces();
  main.classList.remove('stale');
  view = { content: null };
  isFilled = false;
  show(main);
  if (id && name !== 'find') {
    await learnRights(id);
  }
  const opened = await (VIEWS.get(name)?.(id, part, more) ?? overview());
  if (isSameView()) {
    view = opened;
    show(main, view.content);
    (view.focus ?? (isOnTab ? /** @type {HTMLElement | null} */ (main.querySelector('.tabs [aria-current]')) : null))?.focus();
    update(true);
  }
}

/**
 * A script does not load once the session has expired, and a browser does not try it again.
 * @param {unknown} error
 */
async function explainMissingView(error) {
  say(error instanceof URIError ? 'This address is not valid.' : await get(['queues']).then(() => 'This view could not be loaded. Please reload the page.', explain), true);
}

function reopen() {
  const typedAt = document.querySelector('nav a:focus-visible');
  scrollTo(0, 0);
  open(typedAt?.matches('.tabs a')).catch(explainMissingView);
  if (!typedAt?.isConnected) {
    main.focus({ preventScroll: true });
  }
}

addEventListener('hashchange', reopen);
addEventListener('login', () => {
  forgetRights();
  reopen();
});
addEventListener('acted', () => update(false));
open().catch(explainMissingView);
