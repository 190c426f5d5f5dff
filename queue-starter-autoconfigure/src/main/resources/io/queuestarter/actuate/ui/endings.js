// Actions that skip or dead-letter many records: those of a key, of all failing keys, or of a tenant. Each has a plan, a progress and an end.

import { act, ask, isSaid, say, watchView } from './actions.js';
import { get, send } from './api.js';
import { facts, h } from './dom.js';
import { keyName } from './parts.js';
import { inPageWords } from './problems.js';
import { may } from './rights.js';
import { number, some } from './words.js';

/** Milliseconds between two looks at a running action. */
const LOOK = 1000;

/** @typedef {{ action: string, label: string, skips: boolean }} Kind */

/** @param {boolean} skips */
const effectOf = (skips) => skips ? 'They are not processed, and no dead letters are written.' : 'They go to the dead-letter topic, from where they can be retried.';

/**
 * The two kinds of an action.
 * @param {string} scope the end of its name
 * @param {string} words the end of its label
 * @returns {Kind[]}
 */
export const kindsOf = (scope, words) => [{ action: 'dead-letter-' + scope, label: 'Dead-letter' + words, skips: false }, { action: 'skip-' + scope, label: 'Skip' + words, skips: true }];

/**
 * What an action has really done. The plan also counts records that may finish by themselves.
 * @param {boolean} skips
 * @param {{ ended?: Maybe<number>, atLeast?: boolean }} count
 */
export const endedText = (skips, { ended, atLeast }) => `${skips ? 'Skipped' : 'Dead-lettered'} `
  + (typeof ended === 'number' ? (atLeast ? 'at least ' : '') + some(ended, 'record') : 'an unknown number of records');

/** @param {KeyPlan} plan */
const planned = ({ estimated, records }) => (estimated ? 'an estimated ' : '') + some(records, 'record');

/**
 * @param {string} id
 * @param {Record<string, string>} request
 * @param {string} counting what to say meanwhile
 * @returns {Promise<Maybe<KeyPlan>>} nothing if the user has left the view
 */
async function planOf(id, request, counting) {
  const isSameView = watchView();
  say(counting);
  /** @type {{ command: CommandResult }} */
  const { command: { plan } } = await send(['queues', id], request);
  if (!isSameView()) {
    return null;
  }
  say('');
  return plan;
}

/**
 * Executes a plan, and follows it to its end.
 * @param {string} id
 * @param {Kind} kind
 * @param {KeyPlan} plan
 * @param {Record<string, string>} given
 * @param {{ list: 'keys' | 'tenants', whose?: string }} target the list that has its progress, and the owner of the records in words
 */
async function carryOut(id, { action, skips }, plan, given, { list, whose = '' }) {
  let said = 'Waiting for the instances ...';
  say(said);
  /** @type {{ command: CommandResult }} */
  const { command } = await send(['queues', id], { action, planId: plan.planId, ...given });
  /** @type {{ done: boolean, running?: boolean, ended?: Maybe<number>, atLeast?: boolean }} */
  let state = { ...command, done: command.carriedOut };
  // The next instance behind a balancer may not have read the action yet.
  for (let misses = 0; command.actionId && !state.done && state.running !== false && misses < 10;) {
    if (isSaid(said)) {
      said = typeof state.ended === 'number' ? `${endedText(skips, state)}${whose} so far; the plan has ${planned(plan)}.` : 'Not confirmed yet. ' + inPageWords(command.detail);
      say(said);
    }
    await new Promise((resolve) => setTimeout(resolve, LOOK));
    /** @type {KeyList | TenantList} */
    const { actions = [] } = await get(['queues', id, list]);
    const listed = actions.find((each) => each.id === command.actionId);
    misses = listed ? 0 : misses + 1;
    state = listed ?? state;
  }
  if (!state.done) {
    const end = state.running === false ? 'The action was stopped before its end.' : 'The action is no longer listed; it has ended or was stopped.';
    return command.actionId ? `${end} ${endedText(skips, { ...state, atLeast: true })}${whose}.` : 'Not confirmed. ' + inPageWords(command.detail);
  }
  const differs = typeof state.ended === 'number' && state.ended !== plan.records;
  return `${endedText(skips, state)}${whose}. All records of the plan have ended.` + (differs ? ` It had counted ${planned(plan)}.` : '');
}

/**
 * @param {string} id
 * @param {string} target the key's first record
 * @param {Kind} kind
 */
export async function endKey(id, target, kind) {
  const plan = await planOf(id, { action: kind.action, target }, 'Counting the records of the key ...');
  const given = plan && await ask(id, [h('p', {}, h('strong', {}, `${kind.label}: ${planned(plan)}. `), effectOf(kind.skips), ' Later records of the key then run, after this gap. A running handler may still finish its work.'),
    facts({ Key: keyName(plan), Partition: plan.partition, Lane: plan.lane !== 'default' && plan.lane, Offsets: `${plan.firstOffset} to ${plan.lastOffset}` }, { id: 'key-plan' })], kind.label);
  return given ? carryOut(id, kind, plan, given, { list: 'keys' }) : '';
}

/**
 * @param {string} id
 * @param {Kind} kind
 */
async function endFailingKeys(id, kind) {
  const plan = await planOf(id, { action: kind.action }, 'Counting the failing keys on all instances ...');
  if (plan?.keys === 0) {
    return 'No key fails at a record of a source topic.';
  }
  const given = plan && await ask(id, [h('p', {}, h('strong', {}, `${kind.label}: ${some(plan.keys, 'failing key')}, with ${planned(plan)}. `), effectOf(kind.skips)),
    h('p', {}, 'This also covers their records that have not been read yet, which the estimate may leave out. Keys that begin to fail from now on are left alone. Records that are sent from now on run, after this gap.')], kind.label);
  return given ? carryOut(id, kind, plan, given, { list: 'keys', whose: ' of failing keys' }) : '';
}

/**
 * The buttons for all failing keys of a queue. Each is possible if the same action on one key is.
 * @param {string} id
 * @param {KeyList} found
 */
export const failingKeyControls = (id, { keys, failing }) => may(id).control && failing > 1 && h('p', { className: 'buttons' },
  kindsOf('failing-keys', ' all failing keys').filter(({ action }) => keys.some(({ actions }) => actions.includes(action.replace('failing-keys', 'key')))).map((kind) =>
    h('button', { id: kind.action, className: kind.skips ? 'danger' : '', onclick: () => act(() => endFailingKeys(id, kind)) }, kind.label)));

/**
 * @param {string} id
 * @param {string} tenant
 * @param {string} what the tenant in words
 * @param {Kind} kind
 */
export async function endTenant(id, tenant, what, kind) {
  const plan = await planOf(id, { action: kind.action, tenant }, 'Counting the records of the tenant ...');
  const given = plan && await ask(id, [h('p', { id: 'tenant-plan' }, h('strong', {}, `${kind.label} ${planned(plan)} of ${what}? `), effectOf(kind.skips)),
    h('p', {}, 'This covers all its unfinished records in all lanes, also those that are scheduled for later. An estimate may leave out many. Records that are sent from now on are left alone. A running handler may still finish its work.')], kind.label);
  return given ? carryOut(id, kind, plan, given, { list: 'tenants', whose: ' of ' + what }) : '';
}

/**
 * How far an action of any operator has come.
 * @param {KeyList['actions'][number] | TenantList['actions'][number]} action
 * @param {string} whose the owner of its records in words
 */
export function progressOf(action, whose) {
  const { done, skips, by, reason } = action;
  const keys = 'keys' in action && action.target === 'failing-keys' && !done && ` Finished: ${number(action.finishedKeys)} of ${some(action.keys, 'key')}.`;
  const isStopped = 'running' in action && !action.running && !done;
  return h('p', { className: isStopped ? 'bad' : '' }, h('strong', {}, done ? 'Done: ' : isStopped ? 'Only partly done: ' : 'In progress: '),
    `${endedText(skips, action)} of ${whose}.`, keys, ` By ${by}: ${reason}`);
}
