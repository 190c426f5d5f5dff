// What the user may see and do. The endpoints enforce it; the page only leaves out what would be refused.

import { get, tryAction } from './api.js';
import { h, quiet } from './dom.js';

const REFUSALS = [401, 403, 404, 405];

/** @type {Map<string, Promise<{ status: number, missing?: string }>>} */
const trials = new Map();

/** @type {Map<string, Rights>} */
const known = new Map();

/**
 * Until an instance says otherwise, the page offers everything.
 * @type {Rights}
 */
const ALL = { payloads: true, keyLookup: true, control: true, letters: true, isReadOnly: false, hasLetters: true, hasKeys: false, hasTenants: false };

/** Must follow each login. */
export function forgetRights() {
  trials.clear();
  known.clear();
}

/**
 * Asks once for each path.
 * @param {...string} parts
 */
export function trialOf(...parts) {
  const trial = trials.get(parts.join('/')) ?? tryAction(parts).catch(() => ({ status: 0 }));
  trials.set(parts.join('/'), trial);
  return trial;
}

/** @param {...string} parts */
export const statusOf = async (...parts) => (await trialOf(...parts)).status;

/** @param {number} status of an action */
export const allows = (status) => !REFUSALS.includes(status);

/**
 * @param {string} id of a queue
 * @returns {Promise<ContentRights>}
 */
export const contentRights = (id) => get(['queues', id, 'access']).catch(() => ALL);

/** @param {string} id of a queue */
export async function learnRights(id) {
  if (!known.has(id)) {
    // Reading comes first, because it signs the user in and sets the CSRF token.
    const content = await contentRights(id);
    /** @type {[number, number, QueueDetail | null]} */
    const [control, letters, detail] = await Promise.all([statusOf('queues', id), statusOf('queuedlq', id), get(['queues', id]).catch(() => null)]);
    if (!detail && control === 401) {
      // Without a session, the refusals say nothing about the user's roles.
      trials.clear();
      return;
    }
    known.set(id, { ...content, control: allows(control), letters: allows(letters), isReadOnly: control === 405,
      hasLetters: detail?.summary.writesLetters !== false, hasKeys: /^(key|latest)$/i.test(detail?.settings.ordering?.value ?? 'key'),
      hasTenants: !detail || Object.keys(detail.settings).some((key) => /(tenant|key)-header$/.test(key)) });
  }
}

/** @param {string} id of a queue */
export const may = (id) => known.get(id) ?? ALL;

/**
 * Says why a view has no buttons.
 * @param {string} id of a queue
 */
export function onlyLooks(id) {
  const { control, letters, isReadOnly } = may(id);
  return !control && !letters && quiet(isReadOnly ? 'This page is read-only. ' : 'You may look at this queue, but not change it. ', h('a', { href: '#/setup' }, 'Why?'));
}

export const HIDDEN = 'Hidden: you may not see the content of records.';
