// Opens the view that the address names, and keeps it up to date.

import { say } from './actions.js';
import { explain } from './api.js';
import { show } from './dom.js';
import { jobs } from './jobs.js';
import { letters } from './letters.js';
import { overview } from './overview.js';
import { partition } from './partition.js';
import { queue } from './queue.js';
import { scheduled, search } from './search.js';
import { setup } from './setup.js';

/** An idle instance reports every four seconds, so figures are at most five seconds old. */
const REFRESH = 1000;

/** @type {Map<string, (id: string, part: string) => View>} */
const VIEWS = new Map(Object.entries({ queue: (/** @type {string} */ id, /** @type {string} */ part) => part ? partition(id, part) : queue(id), search, scheduled, letters, jobs, setup }));

const main = /** @type {HTMLElement} */ (document.getElementById('main'));

/** @type {View} */
let view;
let timer = 0;

/** Counts the updates, so that only the latest schedules another. */
let updates = 0;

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
    say(error && error + (isFirst ? '' : ' What you see is old.'), true);
    main.classList.toggle('stale', Boolean(error));
  }
  timer = setTimeout(update, REFRESH, false);
}

function open() {
  const [name, id, part] = location.hash.replace(/^#\//, '').split('/').map(decodeURIComponent);
  document.querySelectorAll('header a').forEach((entry) => {
    entry.ariaCurrent = entry.getAttribute('href') === (location.hash || '#/') ? 'page' : null;
  });
  document.title = id ? id + ' · Queues' : 'Queues';
  say('');
  main.classList.remove('stale');
  view = (VIEWS.get(name) ?? overview)(id, part);
  show(main, view.content);
  update(true);
}

addEventListener('hashchange', () => {
  scrollTo(0, 0);
  open();
  main.focus();
});
addEventListener('acted', () => update(false));
['pointerdown', 'pointerup', 'pointercancel'].forEach((type) => addEventListener(type, () => isPressed = type === 'pointerdown'));
open();
