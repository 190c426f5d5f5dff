package io.queuestarter.internal.engine.delivery.handover;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.range.AwaitedCalls;
import io.queuestarter.internal.engine.delivery.range.HandoverNotice;
import io.queuestarter.internal.engine.ledger.HandoverMark;

/**
 * The former owner's side of a handover, in which partitions move to a new owner while
 * their slow handler calls continue here (ADR 15). This class reports the calls in
 * notices, which list the records that still run and those that are settled. It writes a
 * notice after each change, and every two seconds. A record that needs a retry is left
 * out of both lists, so that the new owner runs it. A record whose dead letter is being
 * written counts as running.
 * <p>
 * <em>Thread-safe</em>; one thread at a time calls {@link #report}.
 */
public final class KeptCalls {

	/**
	 * A notice is repeated this often, so that the new owner knows that this instance is
	 * alive.
	 */
	private static final long RENEWAL_NANOS = TimeUnit.SECONDS.toNanos(2);

	/**
	 * Time after which the actions of {@link #onEndOrAfterAMinute} run at the latest.
	 */
	private static final long MAX_END_WAIT_NANOS = TimeUnit.MINUTES.toNanos(1);

	private final long startNanos;

	private final String id;

	/** The unfinished records, by their names in the notices. */
	private final Map<String, Delivery> records = new LinkedHashMap<>();

	/** Whether the consumer leaves its group. */
	private final boolean isLeaving;

	private final CompletableFuture<@Nullable Void> end = new CompletableFuture<>();

	/** Volatile; position of the first notice that was stored, or -1. */
	private volatile long position = -1;

	/** The last notice that was sent. */
	private @Nullable HandoverNotice lastNotice;

	/** Position of the last notice once it is stored, or -1 if its write failed. */
	private CompletableFuture<Long> lastWrite = CompletableFuture.completedFuture(-1L);

	private long sentNanos;

	/** Last time at which a handler was running. */
	private long lastRunningNanos;

	KeptCalls(String id, List<Delivery> unfinished, Function<TopicPartition, String> topicIds, boolean isLeaving,
			long nowNanos) {
		this.id = id;
		this.startNanos = nowNanos;
		this.isLeaving = isLeaving;
		this.lastRunningNanos = nowNanos;
		for (Delivery delivery : unfinished) {
			ConsumerRecord<byte[], byte[]> record = delivery.record();
			if (record != null) {
				this.records.put(HandoverNotice.nameOf(topicIds.apply(delivery.range().partition()), record), delivery);
			}
		}
	}

	/**
	 * Whether a notice is stored at a position that fits into a {@link HandoverMark}. The
	 * next owner can then find these calls, so their partitions may move.
	 */
	public boolean isAnnounced() {
		return this.position >= 0 && this.position <= Integer.MAX_VALUE;
	}

	/**
	 * The mark for the last commit of a partition, which leads the next owner to the
	 * notices. It is null if the calls are not announced, or none is of that partition.
	 */
	public @Nullable HandoverMark markFor(TopicPartition partition) {
		OptionalLong last = this.records.values()
			.stream()
			.filter((delivery) -> delivery.range().partition().equals(partition))
			.mapToLong(Delivery::offset)
			.max();
		return (isAnnounced() && last.isPresent()) ? new HandoverMark((int) this.position, last.getAsLong()) : null;
	}

	/**
	 * Runs an action once all calls have ended, or else a minute after the handover
	 * began. The search for a record that crashes the process waits for this, so that it
	 * does not blame its suspect for a crash in one of these calls. The wait is limited,
	 * because the suspect's partition is stopped meanwhile.
	 */
	public void onEndOrAfterAMinute(Runnable action) {
		Future<?> unused = this.end.thenRun(action);
	}

	Stream<Delivery> records() {
		return this.records.values().stream();
	}

	/** Cancels the calls that still run, and returns their number. */
	int cancel() {
		int cancelled = 0;
		for (Delivery delivery : this.records.values()) {
			cancelled += delivery.release() ? 1 : 0;
		}
		return cancelled;
	}

	/** Writes a notice if one is due. Returns whether nothing is left to report. */
	boolean report(HandoverChannel channel, long nowNanos) {
		// A failed record is retried by the new owner.
		this.records.values().forEach(Delivery::releaseIfIdle);
		if (!names((state) -> state == DeliveryState.IN_FLIGHT).isEmpty()) {
			this.lastRunningNanos = nowNanos;
		}
		// Ten seconds after the last handler has ended, stop waiting for Kafka to store
		// a dead letter or the last notice. The new owner then runs those records again.
		boolean isOverdue = this.lastNotice != null && nowNanos - this.lastRunningNanos >= AwaitedCalls.SILENCE_NANOS;
		if (isOverdue) {
			cancel();
		}
		// The running records are read first, so that a record that is just being
		// settled is not missing from both lists.
		HandoverNotice current = new HandoverNotice(this.id,
				names((state) -> !isSettled(state) && state != DeliveryState.RELEASED), names(KeptCalls::isSettled));
		boolean isStored = current.equals(this.lastNotice) && this.lastWrite.getNow(-1L) >= 0;
		if (current.running().isEmpty() || nowNanos - this.startNanos >= MAX_END_WAIT_NANOS) {
			this.end.complete(null);
		}
		// If no notice was ever sent, no new owner waits for the results.
		if (current.running().isEmpty() && (isStored || isOverdue || this.lastNotice == null)) {
			return true;
		}
		boolean isNews = !current.equals(this.lastNotice) || nowNanos - this.sentNanos >= RENEWAL_NANOS;
		// Once a new owner may be waiting, a notice waits neither for the answer to the
		// last one, which may be lost, nor for a check of the channel.
		boolean isDue = this.lastWrite.isDone() ? isNews || !isStored : isNews && isAnnounced();
		if (isDue && (this.lastNotice != null || channel.isUsable(this.isLeaving))) {
			this.lastNotice = current;
			this.sentNanos = nowNanos;
			this.lastWrite = channel.write(current).thenApply(this::noteFirstPosition);
		}
		return false;
	}

	private Long noteFirstPosition(Long at) {
		if (this.position < 0) {
			this.position = at;
		}
		return at;
	}

	private static boolean isSettled(DeliveryState state) {
		return state == DeliveryState.SETTLED || state == DeliveryState.COPIED;
	}

	private List<String> names(Predicate<DeliveryState> which) {
		return this.records.entrySet()
			.stream()
			.filter((record) -> which.test(record.getValue().state()))
			.map(Map.Entry::getKey)
			.toList();
	}

}
