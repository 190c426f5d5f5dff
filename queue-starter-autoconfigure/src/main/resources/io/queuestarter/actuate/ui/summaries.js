// Asks for all queues. The first request starts while the other files still load, because with many queues it takes longest.

import { get } from './api.js';

/** If it fails, the next request reports why. */
let early = location.hash.length <= 2 ? get(['queues']).catch(() => null) : null;

/** @returns {Promise<{ queues: QueueSummary[], outbox: Maybe<Outbox> }>} */
export async function summaries() {
  const started = early;
  early = null;
  return await started ?? get(['queues']);
}
