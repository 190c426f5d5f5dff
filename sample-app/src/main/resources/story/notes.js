// What the page says about the last event: two sentences, and the setting or the command behind them.

const SETTINGS = 'kafka-queue.listeners.billing-queue';

const deadLetters = (body) => `curl ${location.origin}/actuator/queuedlq/billing-queue -H 'Content-Type: application/json' \\\n  -d '${JSON.stringify(body)}'`;

const provider = (name, change) => `curl -X POST '${location.origin}/providers/${name}?${change}'`;

const LISTENERS = {
  NATIVE: '@KafkaListener(topics = "trips-native")',
  PARALLEL: '@KafkaListener(topics = "trips-parallel", batch = "true")'
};

const FINE = ['', 'Both providers are fast, so this listener keeps up. Make one slow to see the difference.', provider('visa', 'latency=2s')];

const NOTES = {
  fine: { NATIVE: () => FINE, PARALLEL: () => FINE, QUEUE: () => FINE },
  slow: {
    NATIVE: (ill, well) => ['Yes.', `The listener charges one trip after the other, so ${well} trips wait for the ${ill} trips before them.`, LISTENERS.NATIVE],
    PARALLEL: (ill, well) => ['Yes.', `The trips of a batch run at the same time, but the next batch waits for the slowest of them. So ${well} trips wait for ${ill}.`,
      LISTENERS.PARALLEL],
    QUEUE: (ill, well) => ['No.', `Each trip runs and finishes on its own, so ${well} trips overtake the slow ${ill} trips. Up to 64 trips run at the same time.`,
      `${SETTINGS}.dispatch.max-in-flight: 64`]
  },
  down: {
    NATIVE: (ill) => ['', `The listener tries each ${ill} trip ten times, then skips it. Nobody charges the skipped trips.`, LISTENERS.NATIVE],
    PARALLEL: (ill, well) => ['', `One failed ${ill} trip repeats its whole batch. So ${well} customers are charged again and again.`, LISTENERS.PARALLEL],
    QUEUE: (ill, well) => ['', `${ill} trips wait until ${ill} answers again. ${well} trips continue, because each provider has its own circuit breaker.`,
      `${SETTINGS}.circuit-breaker.key-header: provider`]
  },
  repair: {
    NATIVE: () => ['', 'The trips that were skipped stay lost. The listener does not return to them.', LISTENERS.NATIVE],
    PARALLEL: () => ['', 'The trips that were skipped stay lost. The listener does not return to them.', LISTENERS.PARALLEL],
    QUEUE: () => ['', 'The trips that waited are charged now. Those that failed several times follow a little later.',
      `${SETTINGS}.retry.max-interval: 5m`]
  },
  poison: {
    NATIVE: () => ['', 'Visa declines this trip each time. When its turn comes, all others wait for ten attempts. Then it is lost.', LISTENERS.NATIVE],
    PARALLEL: () => ['', 'Visa declines this trip each time. When its turn comes, its whole batch runs ten times, and other customers are charged again.',
      LISTENERS.PARALLEL],
    QUEUE: () => ['', 'Visa declines this trip each time. After ten attempts it moves to the dead-letter topic, and the others continue.',
      `${SETTINGS}.retry.max-attempts: 10`]
  },
  merge: {
    QUEUE: () => ['', 'Visa accepts the trip now. The merge ran the dead letter again, and it was charged.',
      deadLetters({ action: 'merge', confirm: 'trips-queue-dlq', dryRun: false })]
  },
  purge: {
    QUEUE: () => ['', 'The purge deleted all dead letters. These trips are never charged.',
      deadLetters({ action: 'purge', confirm: 'delete trips-queue-dlq', dryRun: false })]
  }
};

/** What the worse provider does to the trips. */
export function situation(ill) {
  return ill.failures >= 0.5 ? 'down' : ill.latency >= 500 ? 'slow' : 'fine';
}

/** Answer, text and code for an event, with the names of the worse and the better provider. */
export function note(event, design, ill, well) {
  return NOTES[event][design](ill, well);
}
