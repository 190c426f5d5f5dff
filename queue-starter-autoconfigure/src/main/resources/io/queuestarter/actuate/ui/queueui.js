// Opens the view that the address names, and keeps it up to date.

import { say } from './actions.js';
import { explain } from './api.js';
import { show } from './dom.js';
import { overview } from './overview.js';
import { forgetRights, learnRights } from './rights.js';

/** An idle instance reports every four seconds, so figures are at most five seconds old. */
const REFRESH = 1000;

/**
 * The other views are loaded when they are needed.
 * @type {Map<string, (id: string, part: string, more: string) => Promise<View>>}
 */
const VIEWS = new Map([
  ['queue', async (id, part) => part ? (await import('./partition.js')).partition(id, part) : (await import('./queue.js')).queue(id)],
  ['keys', async (id) => (await import('./keys.js')).keys(id)],
  ['tenants', async (id, name) => (await import('./tenants.js')).tenants(id, name)],
  ['find', async (key) => (await import('./search.js')).find(key)],
  ['search', async (id, by, text) => (await import('./search.js')).search(id, by, text)],
  ['retries', async (id) => (await import('./search.js')).retries(id)],
  ['scheduled', async (id) => (await import('./search.js')).scheduled(id)],
  ['letters', async (id, exception) => (await import('./letters.js')).letters(id, exception)],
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

/** A click needs its element from the press to the release. */
let isPressed = false;

/** @param {boolean} isFirst */
async function update(isFirst) {
  clearTimeout(timer);
  const own = ++updates;
  const isBusy = document.hidden || isPressed || getSelection()?.type === 'Range';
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

async function open() {
  const address = location.hash;
  const [name, id, part, more] = location.hash.replace(/^#\//, '').split('/').map(decodeURIComponent);
  document.querySelectorAll('header a').forEach((entry) => {
    entry.ariaCurrent = entry.getAttribute('href') === (location.hash || '#/') ? 'page' : null;
  });
  document.title = id ? id + ' · Queues' : 'Queues';
  say('');
  main.classList.remove('stale');
  view = { content: null };
  isFilled = false;
  show(main);
  if (id && name !== 'find') {
    await learnRights(id);
  }
  const opened = await (VIEWS.get(name)?.(id, part, more) ?? overview());
  if (address === location.hash) {
    view = opened;
    show(main, view.content);
    view.focus?.focus();
    update(true);
  }
}

function reopen() {
  scrollTo(0, 0);
  // A browser does not try again to load a script that has failed.
  open().catch(() => say('This view could not be loaded. Please reload the page.', true));
  main.focus();
}

addEventListener('hashchange', reopen);
addEventListener('login', () => {
  forgetRights();
  reopen();
});
addEventListener('acted', () => update(false));
['pointerdown', 'pointerup', 'pointercancel'].forEach((type) => addEventListener(type, () => isPressed = type === 'pointerdown'));
open().catch(() => say('This address is not valid.', true));
