// The tenants of a queue: the worst, or one by its name.

import { get } from './api.js';
import { tenantControls } from './controls.js';
import { h, link, quiet, show, table } from './dom.js';
import { progressOf } from './endings.js';
import { findForm, head } from './parts.js';
import { may } from './rights.js';
import { inPlace, steady } from './steady.js';
import { number, readable, some, time } from './words.js';

/** The overview shows this many tenants. */
const MOST_IN_OVERVIEW = 5;

/** @type {Record<string, [string, string?]>} */
const STATES = { PAUSED: ['Paused', 'by an operator'], ZERO_RATE: ['Paused', 'by a rate of zero'], DOWN: ['Down', 'paused until a trial succeeds'],
  BUSY: ['Busy', 'its service has asked for a delay'], FAILING: ['Failing'], UNKNOWN_RATE: ['Waits', 'for the application to name its rate'],
  LIMITED: ['Limited', 'by its rate or its slots'], RUNNING: ['Running'], WAITING: ['Waits'], IDLE: ['Idle'], UNKNOWN: ['Unknown', 'an instance has not answered'] };

/** @param {Tenant} tenant */
function nameOf({ name, instances }) {
  if (typeof name !== 'string') {
    return quiet('could not be read', instances.length > 0 && '; see the page of ' + instances[0]);
  }
  if (name === '***') {
    return quiet('hidden');
  }
  return name ? h('p', { className: 'name brief' }, name) : quiet('without the header');
}

/** @param {Tenant} tenant */
function stateOf({ state, stops }) {
  const [name, cause] = STATES[state] ?? STATES.UNKNOWN;
  return [h('strong', { className: state === 'DOWN' || state === 'FAILING' ? 'bad' : '' }, name), cause && quiet(cause), stops && h('p', { className: 'bad' }, 'stops ' + stops)];
}

/** @param {Tenant} tenant */
function backlogOf({ state, backlog, estimated, atLeast, inFlight }) {
  const counted = (estimated ? 'about ' : '') + number(backlog);
  return state === 'UNKNOWN' ? 'unknown' : [atLeast ? `${backlog > 0 ? counted : 'none'} so far` : counted, inFlight > 0 && quiet(number(inFlight) + ' running')];
}

/**
 * @param {string} id
 * @param {Tenant} tenant
 */
function exceptionOf(id, { error, failed, message }) {
  const isShown = may(id).payloads && Boolean(message);
  // The queue writes the message of a timeout itself.
  const text = message === '***' ? 'The message is hidden.' : error?.startsWith('java.util.concurrent.TimeoutException') ? readable(message ?? '') : message;
  return error && [isShown && h('p', { className: 'bad exact message' }, text), isShown ? quiet(error) : h('p', { className: 'bad' }, error), failed && quiet(time(failed))];
}

/** @param {Tenant} tenant */
const idOf = ({ lane, name }) => `${lane}-${name}`;

/**
 * @param {string} id
 * @param {Tenant[]} shown
 * @param {string} [typed] the name that the user has looked for
 */
const tenantTable = (id, shown, typed) => table('Tenants', ['Tenant', 'State', '#Backlog', 'Oldest record', '#Calls per second', 'Last exception', 'Control'], shown.map((tenant) => {
  const { name, exactName, lane, backlog, oldest, perSecond, rate, rateChanged } = tenant;
  const exact = exactName ? name : typed;
  return [[nameOf(tenant), lane !== 'default' && quiet('lane ' + lane)], stateOf(tenant), backlogOf(tenant), oldest ? time(oldest) : backlog > 0 && quiet('unknown'),
    [typeof perSecond === 'number' ? number(perSecond) : 'unknown', rate && quiet(h('span', { className: rateChanged ? 'changed' : '' }, 'limit ' + rate))], exceptionOf(id, tenant),
    typeof exact === 'string' && tenantControls(id, exact, tenant, `${lane}-${exact}`)];
}), 'No tenant has had a record lately.', shown.map((tenant, index) => tenant.exactName ? idOf(tenant) : String(index)));

/** @param {TenantList} found */
const actionsOf = ({ actions = [] }) => actions.map((action) => h('div', { className: 'panel' },
  progressOf(action, typeof action.tenant !== 'string' || action.tenant === '***' ? 'a tenant' : action.tenant ? `tenant '${action.tenant}'` : 'the tenant without a name')));

/**
 * Says what the figures leave out.
 * @param {TenantList} found
 */
const gaps = ({ tenants: listed, unread, complete }) => [
  !complete && h('p', { className: 'bad' }, 'Some partitions have no report on their tenants, so tenants and records may be missing.'),
  unread > 0 && quiet(`Not counted: ${some(unread, 'record')} whose tenant is not known yet.`),
  listed.some(({ name }) => name === '***') && quiet('Names are hidden like other headers.')];

/**
 * The tenants in the overview of a queue.
 * @param {string} id
 * @returns {Promise<() => Content>}
 */
export async function worstTenants(id) {
  if (!may(id).hasTenants) {
    return () => null;
  }
  /** @type {TenantList | null} */
  const found = await get(['queues', id, 'tenants']).catch(() => null);
  if (!found) {
    return () => quiet('The tenants could not be read.');
  }
  return () => found.tenants.length > 0 && [h('h2', {}, 'The worst tenants'), tenantTable(id, inPlace('tenants', found.tenants.slice(0, MOST_IN_OVERVIEW), idOf)), actionsOf(found), gaps(found),
    found.tenants.length > MOST_IN_OVERVIEW && quiet(h('a', { href: link('tenants', id), id: 'more-tenants' }, 'Show more tenants'))];
}

/**
 * @param {string} id
 * @param {string} [typed] the name of the one tenant to show
 * @returns {View}
 */
export function tenants(id, typed) {
  const name = may(id).payloads && typed ? typed : undefined;
  const body = h('div', {}, name && quiet('Asking the instances ...'));
  const { form, input } = findForm('Name of a tenant', name, (text) => link('tenants', id, text));
  return { focus: name ? input : undefined, content: [head(id, 'tenants'), may(id).payloads && form, body], update: async () => {
    /** @type {TenantList} */
    const found = await get(['queues', id, 'tenants'], name ? { name } : {});
    await steady();
    show(body, tenantTable(id, inPlace('tenants', found.tenants, idOf), name), actionsOf(found), gaps(found), found.truncated && quiet('These are the worst tenants. Any other can be found by its name.'),
      name && quiet('The whole name must match, also in its case. ', h('a', { href: link('tenants', id) }, 'Show the worst tenants')));
  } };
}
