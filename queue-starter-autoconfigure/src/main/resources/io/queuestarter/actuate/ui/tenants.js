// The tenants of a queue that have most slots.

import { get } from './api.js';
import { bar, h, quiet, table } from './dom.js';
import { number } from './words.js';

/** @param {Tenant} tenant */
function nameOf({ name, instances }) {
  if (typeof name !== 'string') {
    return quiet('see the page of ' + instances[0]);
  }
  if (name === '***') {
    return quiet('hidden');
  }
  return name || quiet('without the header');
}

/**
 * @param {QueueDetail} detail
 * @returns {Promise<Content>}
 */
export async function tenants({ summary, settings, all: { lanes } }) {
  if (!Object.keys(settings).some((key) => /(tenant|key)-header$/.test(key))) {
    return null;
  }
  /** @type {Tenant[] | null} */
  const largest = await get(['queues', summary.id, 'tenants']).then((answer) => answer.tenants, () => null);
  if (!largest) {
    return quiet('The tenants could not be read.');
  }
  const rows = largest.map((tenant) => {
    const lane = lanes.find(({ name }) => name === tenant.lane);
    const { limit } = lane ?? summary.all.load;
    return [[nameOf(tenant), lane && quiet('lane ' + lane.name)],
      bar(`${number(tenant.inFlight)} of ${number(limit)} slots`, [['busy', tenant.inFlight], ['rest', Math.max(0, limit - tenant.inFlight)]]),
      number(tenant.inFlight)];
  });
  return rows.length > 0 && [h('h2', {}, 'Tenants with most slots'), table('Tenants', ['Tenant', 'Share of the slots', '#Running'], rows),
    largest.some(({ name }) => name === '***') && quiet('Names are hidden like other headers, because you may not see the content of records.')];
}
