package io.queuestarter.internal.spring.inbox;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.springframework.dao.CannotAcquireLockException;

/**
 * Lets the handler calls of this process take turns for each id. The database's lock is
 * not enough, because it ends when a handler commits on the way. A duplicate that was
 * sent right after its original would then run beside it. <em>Thread-safe.</em>
 */
final class RunningIds {

	private final Map<String, Turn> turns = new ConcurrentHashMap<>();

	/** The turns of cancelled calls that others no longer wait for, until they end. */
	private final Map<String, Turn> stuck = new ConcurrentHashMap<>();

	/** Runs a call once no other call has an id of its records. */
	void runAlone(List<InboxRecord> records, Runnable call) {
		CountDownLatch ended = new CountDownLatch(1);
		// Sorted, so that two batches cannot deadlock.
		Map<String, Turn> own = new TreeMap<>();
		records.forEach((record) -> record.ids().forEach((id) -> own.put(id, new Turn(record, ended))));
		try {
			own.forEach(this::take);
			call.run();
		}
		finally {
			own.forEach(this.turns::remove);
			ended.countDown();
			own.forEach(this.stuck::remove);
		}
	}

	/** The record of a stuck call that has an id of these records, if there is one. */
	Optional<InboxRecord> stuckCallFor(List<InboxRecord> records) {
		return records.stream()
			.flatMap((record) -> record.ids().stream())
			.flatMap((id) -> Stream.ofNullable(this.stuck.get(id)))
			.map(Turn::record)
			.findFirst();
	}

	private void take(String id, Turn own) {
		Turn other;
		while ((other = this.turns.putIfAbsent(id, own)) != null) {
			if (!awaitEnd(other)) {
				if (!other.record.isCutOff()) {
					throw new CannotAcquireLockException("The handler has not run, because " + other.record
							+ " has the same id in the inbox, and is still running");
				}
				// That call is stuck, and can no longer store the id.
				this.stuck.putIfAbsent(id, other);
				this.turns.remove(id, other);
				if (other.ended.getCount() == 0) {
					this.stuck.remove(id, other);
				}
			}
		}
	}

	private static boolean awaitEnd(Turn turn) {
		try {
			return turn.ended.await(IdRows.TIMEOUT_SECONDS, TimeUnit.SECONDS);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new CannotAcquireLockException("Interrupted while waiting for " + turn.record, ex);
		}
	}

	private record Turn(InboxRecord record, CountDownLatch ended) {
	}

}
