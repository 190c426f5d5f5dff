package io.queuestarter.internal.engine.delivery.handover;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.AwaitedCalls;
import io.queuestarter.internal.engine.ledger.HandoverMark;

/**
 * The handovers in which one queue of this instance takes part. In a handover, a
 * partition moves to a new owner while slow handler calls continue on the former owner
 * (ADR 15). As former owner, the queue writes notices that list which records still run
 * and which are settled ({@link KeptCalls}). As new owner, it reads them
 * ({@link AwaitedCalls}).
 * <p>
 * A background task writes and reads the notices, so that no consumer thread waits for a
 * request. <em>Thread-safe.</em>
 */
public final class Handovers {

	private static final Logger LOGGER = LoggerFactory.getLogger(Handovers.class);

	private static final Duration INTERVAL = Duration.ofMillis(250);

	/**
	 * Interval without handovers. It can be long, because each handover wakes the task.
	 */
	private static final Duration IDLE_INTERVAL = Duration.ofDays(1);

	private final String queue;

	private final TimeSource time;

	/** Creates a unique id for each handover. */
	private final Supplier<String> ids;

	private final List<KeptCalls> kept = new CopyOnWriteArrayList<>();

	private final List<AwaitedCalls> awaited = new CopyOnWriteArrayList<>();

	/** Volatile; null without a channel. */
	private volatile @Nullable RecurringTask task;

	public Handovers(String queue, TimeSource time, Supplier<String> ids) {
		this.queue = queue;
		this.time = time;
		this.ids = ids;
	}

	/** Makes handovers possible. The caller must schedule the task that is returned. */
	public RecurringTask connect(HandoverChannel channel, BooleanSupplier isClosed) {
		RecurringTask exchange = new RecurringTask(() -> exchange(channel), isClosed);
		this.task = exchange;
		return exchange;
	}

	/**
	 * Starts to announce the unfinished records of revoked partitions. Returns null
	 * without a channel.
	 */
	public @Nullable KeptCalls announce(List<Delivery> unfinished, Function<TopicPartition, String> topicIds,
			boolean isLeaving) {
		return start(this.kept,
				() -> new KeptCalls(this.ids.get(), unfinished, topicIds, isLeaving, this.time.nanoTime()));
	}

	/**
	 * Starts to read the notices for an assigned partition. Returns null without a
	 * channel.
	 */
	public @Nullable AwaitedCalls await(HandoverMark mark, String topicId, int partition) {
		return start(this.awaited, () -> new AwaitedCalls(mark, topicId, partition, this.time.nanoTime()));
	}

	private <T> @Nullable T start(List<T> handovers, Supplier<T> calls) {
		RecurringTask exchange = this.task;
		if (exchange == null) {
			return null;
		}
		T added = calls.get();
		handovers.add(added);
		exchange.wake();
		return added;
	}

	/**
	 * Whether a new owner may still wait for a result of this instance. A shutdown waits
	 * for these results, up to its timeout.
	 */
	public boolean owesResults() {
		return this.kept.stream().anyMatch(KeptCalls::isAnnounced);
	}

	/** The records whose calls were kept when their partitions moved. */
	public List<Delivery> keptCalls() {
		return this.kept.stream().flatMap(KeptCalls::records).toList();
	}

	/**
	 * Cancels the calls that still run for revoked partitions, and returns their number.
	 */
	public int cancel() {
		int cancelled = this.kept.stream().mapToInt(KeptCalls::cancel).sum();
		Optional.ofNullable(this.task).ifPresent(RecurringTask::wake);
		return cancelled;
	}

	/** Writes and reads the notices once, and returns the time until the next run. */
	private Duration exchange(HandoverChannel channel) {
		List<AwaitedCalls> reading = List.copyOf(this.awaited);
		try {
			for (KeptCalls calls : this.kept) {
				if (calls.report(channel, this.time.nanoTime())) {
					this.kept.remove(calls);
				}
			}
			reading.stream()
				.map(AwaitedCalls::position)
				.min(Long::compare)
				.map(channel::read)
				.ifPresent((notices) -> reading
					.forEach((calls) -> calls.add(notices.byPosition(), notices.end(), this.time.nanoTime())));
		}
		finally {
			// Runs even if the channel throws, so that no record waits forever.
			endWaits(reading);
		}
		return (this.kept.isEmpty() && this.awaited.isEmpty()) ? IDLE_INTERVAL : INTERVAL;
	}

	private void endWaits(List<AwaitedCalls> all) {
		boolean isAnySilent = false;
		for (AwaitedCalls calls : all) {
			isAnySilent |= calls.expireSilentOwners(this.time.nanoTime());
			calls.endWaits();
			if (!calls.needsNotices()) {
				this.awaited.remove(calls);
			}
		}
		if (isAnySilent) {
			LOGGER.warn(
					"Queue '{}' has had no report for {} s about the calls that a former owner of its partitions was finishing; their records run again",
					this.queue, TimeUnit.NANOSECONDS.toSeconds(AwaitedCalls.SILENCE_NANOS));
		}
	}

}
