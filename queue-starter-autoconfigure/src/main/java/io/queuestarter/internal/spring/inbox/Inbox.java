package io.queuestarter.internal.spring.inbox;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueInbox;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;

/**
 * Calls a handler in a database transaction that also stores the ids of its records, and
 * skips records whose ids are stored already. So a record has its effect once, although
 * it may be delivered several times. <em>Thread-safe.</em>
 */
/*
 * Every outcome other than success must roll the transaction back. Otherwise the next
 * attempt, or a merge of the dead letter, would find the id and skip the record.
 */
public final class Inbox implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(Inbox.class);

	private final LogLimit missingIdWarnings;

	private final QueueInbox store;

	private final PlatformTransactionManager manager;

	private final InboxCleaner cleaner;

	/**
	 * Creates an inbox.
	 * @param retention age at which ids are removed
	 */
	public Inbox(QueueInbox store, PlatformTransactionManager manager, Duration retention, TimeSource time) {
		this.store = store;
		this.manager = manager;
		this.cleaner = new InboxCleaner(store, new TransactionTemplate(manager), retention, time);
		this.missingIdWarnings = new LogLimit(time::nanoTime);
	}

	public RecurringTask cleanupTask() {
		return this.cleaner.task();
	}

	/**
	 * Wraps a handler of single records, so that it runs in the transaction and gets no
	 * duplicates.
	 * @param isolation isolation level of the transactions
	 */
	public AcknowledgingConsumerAwareMessageListener<Object, Object> guard(
			AcknowledgingConsumerAwareMessageListener<Object, Object> handler, InboxIds identities, int isolation) {
		return (record, acknowledgment, consumer) -> run(callOf(acknowledgment), identities, isolation,
				() -> handler.onMessage(record, acknowledgment, consumer));
	}

	/**
	 * Wraps a handler of batches, so that it runs in the transaction and gets the batch
	 * without its duplicates.
	 * @param isolation isolation level of the transactions
	 */
	public BatchAcknowledgingConsumerAwareMessageListener<Object, Object> guard(
			BatchAcknowledgingConsumerAwareMessageListener<Object, Object> handler, InboxIds identities,
			int isolation) {
		return (records, acknowledgment, consumer) -> {
			HandlerCall call = callOf(acknowledgment);
			Map<Attempt, ConsumerRecord<Object, Object>> all = new HashMap<>();
			for (int index = 0; index < records.size(); index++) {
				all.put(call.attempts().get(index), records.get(index));
			}
			run(call, identities, isolation,
					() -> handler.onMessage(call.attempts().stream().map(all::get).toList(), acknowledgment, consumer));
		};
	}

	/** The queue passes its own call to Spring Kafka as the acknowledgment. */
	private static HandlerCall callOf(@Nullable Acknowledgment acknowledgment) {
		return (HandlerCall) Objects.requireNonNull(acknowledgment);
	}

	/**
	 * Runs one handler call. If several records of a batch have the same id, only the
	 * first takes part, and the others are postponed to a later call.
	 */
	private void run(HandlerCall call, InboxIds identities, int isolation, Runnable handler) {
		Map<Attempt, List<String>> attempts = new LinkedHashMap<>();
		Set<String> ownIds = new HashSet<>();
		List<Attempt> repeated = new ArrayList<>();
		for (Attempt attempt : call.attempts()) {
			if (identities.identityRule().isMissingIn(attempt)) {
				this.missingIdWarnings.warn(LOGGER,
						"{} has no '{}' for the inbox of group '{}'; it runs again if it is sent again", attempt,
						identities.identityRule().part(), identities.identityRule().group());
			}
			List<String> ids = identities.of(attempt);
			if (ownIds.add(ids.get(0))) {
				attempts.put(attempt, ids);
			}
			else {
				repeated.add(attempt);
				call.omit(attempt);
			}
		}
		try {
			if (this.store instanceof JdbcInbox table) {
				table.checkIfUnchecked(this.manager);
			}
			InboxTransaction.End end;
			do {
				end = new InboxTransaction(this.manager, this.store, isolation)
					.run(() -> runInTransaction(call, attempts, handler));
			}
			while (end == InboxTransaction.End.BEGIN_AGAIN);
		}
		catch (Throwable ex) {
			call.markUndone();
			throw ex;
		}
		finally {
			// Only now, because their next call would otherwise wait for this
			// transaction.
			repeated.forEach(Attempt::postpone);
		}
	}

	/**
	 * Adds the ids, skips the duplicates, and calls the handler with the remaining
	 * records.
	 * @param attempts the ids of each record: its own, and for a record from an outbox
	 * possibly a second, which it shares with its dead letter. The record is a duplicate
	 * unless all of them are new
	 */
	private InboxTransaction.End runInTransaction(HandlerCall call, Map<Attempt, List<String>> attempts,
			Runnable handler) {
		Optional<Set<String>> stored = add(attempts);
		if (stored.isEmpty()) {
			return InboxTransaction.End.BEGIN_AGAIN;
		}
		Set<String> added = stored.get();
		attempts.forEach((attempt, ids) -> {
			if (!added.containsAll(ids)) {
				call.omit(attempt);
				attempt.duplicate();
			}
		});
		attempts.values().removeIf((ids) -> !added.containsAll(ids));
		if (attempts.isEmpty()) {
			return InboxTransaction.End.ROLLBACK;
		}
		if (!idsOf(attempts).containsAll(added)) {
			// A duplicate had one known and one new id. The new id must not be
			// committed, or a merge of that record would be skipped. So begin again
			// without the duplicate.
			return InboxTransaction.End.BEGIN_AGAIN;
		}
		handler.run();
		if (call.hasEndedWithoutSuccess()) {
			return InboxTransaction.End.ROLLBACK;
		}
		if (this.store instanceof JdbcInbox table) {
			// The database may have rolled back unnoticed. Check the record's own id,
			// which is the first, because another transaction may have added an id that
			// it shares.
			table.requireAdded(attempts.values().iterator().next().get(0));
		}
		return InboxTransaction.End.COMMIT;
	}

	/** Returns the new ids, or nothing if the store needs a new transaction. */
	private Optional<Set<String>> add(Map<Attempt, List<String>> attempts) {
		if (this.store instanceof JdbcInbox table) {
			table.requireTransactionOf(this.manager);
			return table.tryAdd(idsOf(attempts), attempts.size() == 1);
		}
		return Optional.of(Set.copyOf(this.store.add(idsOf(attempts))));
	}

	private static Set<String> idsOf(Map<Attempt, List<String>> attempts) {
		return attempts.values().stream().flatMap(List::stream).collect(Collectors.toCollection(TreeSet::new));
	}

	@Override
	public void close() {
		this.cleaner.close();
	}

}
