// The buttons that send commands to all instances.

import { act, ask, say } from './actions.js';
import { explain, get, send } from './api.js';
import { facts, h, quiet, select, table } from './dom.js';
import { endKey, endTenant, kindsOf } from './endings.js';
import { inPageWords } from './problems.js';
import { may } from './rights.js';
import { exactly, number, some, time } from './words.js';

/**
 * Sends a command, and says whether it was carried out.
 * @param {string[]} parts of the path, after the endpoint
 * @param {Record<string, string>} body
 * @param {string} done the command in the past tense
 */
export async function command(parts, body, done) {
  say('Waiting for the instances ...');
  /** @type {{ command: CommandResult }} */
  const { command: result } = await send(['queues', ...parts], body);
  const ended = typeof result.ended === 'number' ? ` It had ended ${result.atLeast ? 'at least ' : ''}${some(result.ended, 'record')}.` : '';
  return `${result.carriedOut ? done : 'Not confirmed'}.${ended} ${inPageWords(result.detail)}`;
}

/**
 * @param {string} never the text for no end
 * @returns {Field}
 */
const lasting = (never) => ['Duration', select([['', never], ['5m', '5 minutes'], ['15m', '15 minutes'], ['1h', '1 hour'], ['8h', '8 hours']])];

/**
 * The button that pauses or resumes a queue, lane or partition.
 * @param {string} id
 * @param {Command[]} pauses
 * @param {string} target empty for the queue
 */
export function pause(id, pauses, target) {
  if (!may(id).control) {
    return null;
  }
  const what = target || 'the queue';
  /** @type {Record<string, string>} */
  const place = target ? { target } : {};
  // Both buttons have one id, so that the focus stays.
  if (pauses.some((each) => each.target === target)) {
    return h('button', { id: 'pause-' + target, className: 'go', onclick: () => act(() => command([id], { action: 'resume', ...place }, 'Resumed ' + what)) }, 'Resume ' + what);
  }
  return h('button', { id: 'pause-' + target, onclick: () => act(async () => {
    const given = await ask(id, `Pause ${what} on all instances? Records in flight finish, and no others start.`, 'Pause', { duration: lasting('until I resume it') });
    return given ? command([id], { action: 'pause', ...place, ...given }, 'Paused ' + what) : '';
  }) }, 'Pause ' + what);
}

/**
 * @param {string} id
 * @param {number} waiting
 */
export function giveUp(id, waiting) {
  return may(id).letters && h('div', { className: 'panel' }, h('p', {}, `Waiting for the end of the outage: ${some(waiting, 'record')}. Dead-letter them only if the records themselves are bad.`),
    h('button', { id: 'give-up', className: 'danger', onclick: () => act(async () => {
      const given = await ask(id, `Dead-letter the records that wait for the end of the outage, on all instances? Now: ${some(waiting, 'record')}.`, 'Dead-letter');
      if (!given) {
        return '';
      }
      say('Waiting for the instances ...');
      /** @type {{ records: number, complete: boolean }} */
      const result = await send(['queuedlq', id], { action: 'give-up', dryRun: false, ...given });
      return `Being dead-lettered: ${some(result.records, 'record')}.` + (result.complete ? '' : ' Not all instances have answered.');
    }) }, 'Dead-letter them'));
}

/** Milliseconds without a key after which a value counts as typed. */
const TYPING = 300;

/** @type {Record<string, [string, string]>} */
const LIMITS = { 'max-in-flight': ['Records in flight, per instance', '50'], rate: ['Rate of records', '200, 30/m or 1000/h'], timeout: ['Timeout', '30s'],
  'fresh-first': ['New records go before a backlog older than', '1m, on or off'] };

/**
 * @param {Pick<Limit, 'setting'>} limit
 * @param {string | null | undefined} value
 */
function valueOf(limit, value) {
  if (!value) {
    return 'no limit';
  }
  if (value === 'off' || value === 'configured') {
    return value;
  }
  if (limit.setting === 'rate') {
    const [amount, period = 's'] = value.split('/');
    return `${Number.isInteger(Number(amount)) ? number(Number(amount)) : amount}/${period}`;
  }
  if (!value.startsWith('P')) {
    return number(Number(value));
  }
  return exactly(value);
}

/**
 * Shows how the endpoint understands what is typed. The change can be confirmed only after that.
 * @param {string} id
 * @param {Pick<Limit, 'setting' | 'value'>} limit
 * @param {HTMLInputElement} input
 * @param {HTMLButtonElement} confirm
 */
function understood(id, limit, input, confirm) {
  const line = h('p', { id: 'understood', ariaLive: 'polite' });
  confirm.disabled = true;
  input.oninput = async () => {
    const typed = input.value;
    confirm.disabled = true;
    Object.assign(line, { textContent: 'Checking the value. You can confirm it in a moment.', className: '' });
    await new Promise((resolve) => setTimeout(resolve, TYPING));
    const answer = typed === input.value && await get(['queues', id, limit.setting, 'preview'], { value: typed })
      .then(({ value }) => ({ text: `Understood as ${valueOf(limit, value)}. Now: ${valueOf(limit, limit.value)}.`, isValid: true }),
        (error) => ({ text: explain(error), isValid: false }));
    if (answer && typed === input.value) {
      Object.assign(line, { textContent: answer.text, className: answer.isValid ? '' : 'bad' });
      confirm.disabled = !answer.isValid;
    }
  };
  return line;
}

/**
 * The limits beside their configured values.
 * @param {string} id
 * @param {Limit[]} all
 */
export function limits(id, all) {
  return table('Limits', ['Limit', '#Now', '#Configured', 'Changed', 'Control'], all.map((limit) => {
    const [name, example] = LIMITS[limit.setting];
    const what = limit.lane ? `${name}, in lane ${limit.lane}` : name;
    /** @type {Record<string, string>} */
    const place = limit.lane ? { target: limit.lane } : {};
    const { change } = limit;
    const edit = h('button', { id: `change-${limit.lane}-${limit.setting}`, ariaLabel: 'Change: ' + what, onclick: () => act(async () => {
      const input = h('input', { required: true, placeholder: example });
      const given = await ask(id, `${what}: change it on all instances?`, 'Change',
        { value: ['New value', input], duration: lasting('until I reset it') }, (confirm) => understood(id, limit, input, confirm));
      return given ? command([id, limit.setting], { ...place, ...given }, 'Changed') : '';
    }) }, 'Change');
    const reset = change && h('button', { id: `reset-${limit.lane}-${limit.setting}`, ariaLabel: 'Reset: ' + what,
      onclick: () => act(() => command([id, limit.setting], { ...place, value: 'configured' }, 'Reset')) }, 'Reset');
    return [what, h('span', { className: limit.value === limit.configured ? '' : 'changed' }, valueOf(limit, limit.value)), valueOf(limit, limit.configured),
      change ? `by ${change.by}${change.until ? ' until ' + time(change.until) : ''}: ${change.reason}` : limit.value !== limit.configured && quiet('for the whole queue'), may(id).control && [edit, ' ', reset]];
  }), '', all.map(({ lane, setting }) => `${lane}-${setting}`));
}

const RECORD_ACTIONS = [
  ['retry', 'Retry', 'Retried', 'It is processed again at once. A running handler is interrupted, but its server may work on.'],
  ['dead-letter', 'Dead-letter', 'Dead-lettered', 'It goes to the dead-letter topic, from where it can be retried. A running handler may still finish its work.'],
  ['skip', 'Skip', 'Skipped', 'It is not processed again, and no dead letter is written. A running handler may still finish its work.']
];

/**
 * The buttons for a tenant.
 * @param {string} id
 * @param {string} tenant its exact name
 * @param {Tenant} figures
 * @param {string} place makes the ids of the buttons unique
 */
export function tenantControls(id, tenant, { actions, rate }, place) {
  const what = tenant ? `tenant '${tenant}'` : 'the tenant without a name';
  /**
   * @param {string} action
   * @param {string} label
   * @param {() => Promise<string>} run
   */
  const button = (action, label, run) => actions.includes(action) && h('button', { id: `${action === 'resume' ? 'pause' : action}-tenant-${place}`, ariaLabel: `${label}: ${what}`,
    className: action === 'skip-tenant' ? 'danger' : action === 'resume' ? 'go' : '', onclick: () => act(run) }, label);
  return may(id).control && actions.length > 0 && h('div', { className: 'buttons' },
    button('pause', 'Pause', async () => {
      const given = await ask(id, `Pause ${what} on all instances? Its records in flight finish, and no others start.`, 'Pause', { duration: lasting('until I resume it') });
      return given ? command([id], { action: 'pause', tenant, ...given }, 'Paused ' + what) : '';
    }),
    button('resume', 'Resume', () => command([id], { action: 'resume', tenant }, 'Resumed ' + what)),
    button('rate', 'Set rate', async () => {
      const input = h('input', { required: true, placeholder: '50, 30/m or 1000/h' });
      const given = await ask(id, `Limit ${what} on all instances together?`, 'Set rate',
        { value: ['New rate', input], duration: lasting('until I reset it') }, (confirm) => understood(id, { setting: 'rate', value: rate }, input, confirm));
      return given ? command([id, 'rate'], { tenant, ...given }, 'Limited ' + what) : '';
    }),
    button('reset-rate', 'Reset rate', () => command([id, 'rate'], { tenant, value: 'configured' }, 'Reset the rate of ' + what)),
    kindsOf('tenant', '').map((kind) => button(kind.action, kind.label, () => endTenant(id, tenant, what, kind))),
    button('cancel-tenant', 'Stop ending its records', async () => {
      const given = await ask(id, `Stop ending the records of ${what}? Its remaining records then run.`, 'Stop');
      return given ? command([id], { action: 'cancel-tenant', tenant, ...given }, 'Stopped') : '';
    }));
}

/**
 * The buttons for an unfinished record, and for the key that it is the first of.
 * @param {string} id
 * @param {string} target
 * @param {string[]} actions those that would have an effect
 * @param {() => Record<string, Content>} known what tells the record from others, such as its key
 * @param {string} keyTarget the key's first record in the source partition
 */
export const recordControls = (id, target, actions, known, keyTarget = target) => may(id).control && actions.length > 0 && h('div', { className: 'buttons' },
  RECORD_ACTIONS.filter(([action]) => actions.includes(action)).map(([action, label, done, effect]) =>
    h('button', { id: `${action}-${target}`, className: action === 'skip' ? 'danger' : '', onclick: () => act(async () => {
      const given = await ask(id, [h('p', {}, h('strong', {}, `${label} ${target}? `), effect), facts(known())], label);
      return given ? command([id], { action, target, ...given }, `${done} ${target}`) : '';
    }) }, label)),
  kindsOf('key', ' the key').filter(({ action }) => actions.includes(action)).map((kind) =>
    h('button', { id: `${kind.action}-${target}`, className: kind.skips ? 'danger' : '', onclick: () => act(() => endKey(id, keyTarget, kind)) }, kind.label)));

/**
 * @param {string} id
 * @param {string} target the record of a stuck call
 */
export const freeKey = (id, target) => may(id).control && h('button', { id: 'free-' + target, className: 'danger', onclick: () => act(async () => {
  const given = await ask(id, `Skip ${target}, and free its key? Unless it is a dead letter already, the record is lost. Its call may still overwrite later records.`, 'Skip');
  return given ? command([id], { action: 'skip', target, ...given }, `Skipped ${target}`) : '';
}) }, 'Skip');

/**
 * @param {string} id
 * @param {string} target the offsets of an action on a key, or `failing-keys`
 * @param {boolean} running whether it continues; otherwise only its notice is removed
 */
export const cancelKey = (id, target, running) => may(id).control && h('button', { id: 'cancel-key-' + target, onclick: () => act(async () => {
  const given = await (running ? ask(id, `Stop the action on ${target}? The remaining records then run.`, 'Stop') : ask(id, `Remove the notice about ${target}?`, 'Remove'));
  return given ? command([id], { action: 'cancel-key', target, ...given }, running ? 'Stopped' : 'Removed') : '';
}) }, running ? 'Stop' : 'Remove');

/**
 * @param {string} id
 * @param {() => void} done
 */
export const retryAll = (id, done) => may(id).control && h('button', { id: 'retry-all', className: 'go', onclick: () => act(async () => {
  const given = await ask(id, 'End the retry delay of all failed records, on all instances? Each uses up an attempt, so do it only if the cause is gone. '
    + 'Rate limits, pauses and scheduled times still apply.', 'Retry all now');
  return given ? command([id], { action: 'retry-all', ...given }, 'The records are retried').finally(done) : '';
}) }, 'Retry all now');
