package io.queuestarter.internal.control.retention;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * A key, or with {@code ordering: partition} a partition, from the failure of its first
 * record until it runs again. It dead-letters in order the records that are close to
 * their deletion, and those that keep such a record waiting:
 * <ol>
 * <li>The first is retried until the key has been held for the threat's patience.</li>
 * <li>Each further record gets one attempt, until one succeeds.</li>
 * <li>If none has succeeded for that time again, those whose deletion is imminent get no
 * attempt, and are written together.</li>
 * </ol>
 * Merged letters that succeed also hold their key. They continue, and the records behind
 * them are dead-lettered when their deletion is imminent. <em>Not thread-safe.</em>
 */
final class HeldKey {

	/**
	 * With an unknown retention, an outage pause may last a day instead of an hour.
	 * Otherwise an ordinary outage would leave a gap in every key.
	 */
	static final int OUTAGE_FACTOR = 24;

	/** The rest of the hour, for a record that a former owner has tried. */
	private static final Duration AFTER_TAKEOVER = Duration.ofMinutes(5);

	/** Dropped content that is requested at once. */
	private static final long REFETCH_BYTES = 1024 * 1024;

	private static final Predicate<Delivery> NONE = (record) -> false;

	private final Queue queue;

	private final LaneEngine engine;

	private final TopicPartition source;

	private final Destination letters;

	/** The unfinished records in memory at the last look, the next to run first. */
	private final Deque<Delivery> records = new ArrayDeque<>();

	/** How many of the first records must end, because the last of them is close. */
	private int close;

	private int imminent;

	private @Nullable Threat threat;

	/** Time for which it has been held outside of any pause. */
	private long heldNanos;

	private long inOutageNanos;

	/** Time for which merged letters have led it without a break. */
	private long mergingNanos;

	private long lookedNanos;

	private long seenNanos;

	/** Since when the first record has been the first. */
	private long firstNanos;

	private @Nullable Long firstLetterNanos;

	/** Whether a record has succeeded, and no look has found it held since. */
	private boolean hasSucceeded;

	private boolean wasThreatened;

	private boolean isSourcePaused;

	HeldKey(Queue queue, Delivery first, Destination letters, long nowNanos) {
		this.queue = queue;
		this.engine = queue.engines().get(first.context().index());
		this.source = first.source();
		this.letters = letters;
		this.lookedNanos = nowNanos;
		this.seenNanos = nowNanos;
	}

	/** Whether a record has failed, or waits because an earlier attempt has. */
	static boolean isStuck(Delivery record) {
		DeliveryState state = record.state();
		return record.hasFailed() || state == DeliveryState.COPY_FAILED || record.waits().isParkedFor(WaitReason.OUTAGE)
				|| record.waits().isParkedFor(WaitReason.RETRY_AFTER) || record.waits().isParkedFor(WaitReason.CALL);
	}

	static boolean isMerged(@Nullable Delivery record) {
		return record != null && record.polled().history().merges() > 0;
	}

	/**
	 * Takes the key's records of a new look.
	 * @param found in the order of their source offsets
	 */
	void update(List<Delivery> found, boolean isPaused, long nowNanos) {
		Delivery before = this.records.peek();
		// A scheduled or merged record can own the key although its offset is not the
		// lowest.
		Delivery owner = found.stream()
			.filter((record) -> record.waitsFor() != WaitReason.KEY)
			.findFirst()
			.orElse(null);
		this.records.clear();
		this.records.addAll(found);
		if (owner != null) {
			this.records.remove(owner);
			this.records.addFirst(owner);
		}
		Delivery first = this.records.peek();
		this.firstNanos = (first != before) ? nowNanos : this.firstNanos;
		this.seenNanos = (first != null) ? nowNanos : this.seenNanos;
		this.isSourcePaused = isPaused;
		if (first != null && isStuck(first) && !isPaused(first)) {
			this.hasSucceeded = false;
			long elapsed = nowNanos - this.lookedNanos;
			boolean isInOutage = first.waits().isParkedFor(WaitReason.OUTAGE)
					|| first.waits().waitedFor(WaitReason.OUTAGE);
			this.inOutageNanos += isInOutage ? elapsed : 0;
			this.heldNanos += isInOutage ? 0 : elapsed;
		}
		this.mergingNanos = (isMerged(first) && !isPaused) ? this.mergingNanos + nowNanos - this.lookedNanos : 0;
		this.lookedNanos = nowNanos;
		this.wasThreatened = this.threat != null;
		this.close = 0;
		this.imminent = 0;
		this.threat = null;
	}

	/** Notes how many records are close to their deletion. */
	void assess(Map<TopicPartition, List<Threat>> threats) {
		// A time that the application has set replaces a guess.
		boolean guesses = this.engine.settings().holdsKeys();
		int count = 0;
		for (Delivery record : this.records) {
			count++;
			for (Threat each : threats.getOrDefault(record.range().partition(), List.of())) {
				if ((guesses || !each.isGuess()) && each.isClose().test(record)) {
					this.close = count;
					this.imminent = each.isImminent().test(record) ? count : this.imminent;
					this.threat = (this.threat == null || each.patience().compareTo(this.threat.patience()) < 0) ? each
							: this.threat;
				}
			}
		}
	}

	/**
	 * Dead-letters what is due.
	 * @param isNotFirst whether its partition has had such letters lately
	 * @return the cause if it has begun to write a letter, or else null
	 */
	@Nullable Threat proceed(boolean isNotFirst, long nowNanos) {
		removeEnded(nowNanos);
		Delivery first = this.records.peek();
		Threat cause = this.threat;
		if (first == null || cause == null || this.close <= 0 || isPaused(first)) {
			return null;
		}
		long patience = cause.patience().toNanos();
		if (isMerged(first) && this.mergingNanos >= patience && deadLetterImminent(cause, HeldKey::isMerged)) {
			return cause;
		}
		if (!hasGivenUp() && !hasWaitedEnough(first, cause, isNotFirst)) {
			return null;
		}
		if (first.state() == DeliveryState.COPY_FAILED) {
			// Its letter may be too large, which must not cost the records behind it.
			return deadLetterImminent(cause, NONE) ? cause : null;
		}
		if (!isOver(first, patience, nowNanos) || !(deadLetter(first, cause) || deadLetterWhenFetched(first, cause))) {
			return null;
		}
		if (this.firstLetterNanos == null) {
			this.firstLetterNanos = nowNanos;
		}
		else if (nowNanos - this.firstLetterNanos >= patience) {
			deadLetterImminent(cause, NONE);
		}
		return cause;
	}

	/**
	 * A former owner has left no count, so a record that it has tried gets less time. And
	 * if each of many bad records took its time, the partition would never catch up.
	 */
	private boolean hasWaitedEnough(Delivery first, Threat cause, boolean isNotFirst) {
		boolean isTakenOver = isTakenOver(first);
		if (cause.isGuess()) {
			return this.heldNanos + this.inOutageNanos / OUTAGE_FACTOR >= cause.patience().toNanos()
					|| (isTakenOver && this.heldNanos >= AFTER_TAKEOVER.toNanos());
		}
		return this.heldNanos + this.inOutageNanos >= cause.patience().toNanos()
				|| ((isTakenOver || isNotFirst) && this.imminent > 0);
	}

	private static boolean isTakenOver(Delivery record) {
		return record.range().isBegunBefore(record.offset()) || record.range().backlogs().isInherited(record.offset());
	}

	/**
	 * Whether the first record has had its chance. If its last failure is old, this
	 * starts one more attempt, because the cause may have been repaired since.
	 */
	private boolean isOver(Delivery first, long patienceNanos, long nowNanos) {
		if (first.state() == DeliveryState.IN_FLIGHT) {
			// A record that has not failed may have waited for a slot, which is not its
			// fault.
			Attempt call = first.attempt();
			boolean isSuspected = first.hasFailed()
					|| (hasGivenUp() && call != null && call.clock().elapsedNanos(nowNanos) >= patienceNanos);
			return this.imminent > 0 && isSuspected && nowNanos - this.firstNanos >= patienceNanos;
		}
		if (!first.hasFailed()) {
			// It can still run if its pause ends, or if the call before it returns.
			return this.imminent > 0 && isStuck(first);
		}
		Long failed = first.failures().lastFailedNanos();
		if (this.imminent <= 0 && first.waits().waitedFor(WaitReason.RETRY) && failed != null
				&& nowNanos - failed > patienceNanos) {
			this.queue.lanes().interventionsFor(first).endRetryDelay(first);
			return false;
		}
		return true;
	}

	/**
	 * Writes the letters without waiting for each answer. They stay in order, because one
	 * thread sends them, and because this stops at a record that is not in memory.
	 */
	private boolean deadLetterImminent(Threat cause, Predicate<Delivery> isSpared) {
		if (this.queue.copyWriter().isFailing(this.letters.topic())) {
			return false;
		}
		boolean hasWritten = false;
		long requested = 0;
		for (Delivery record : this.records.stream()
			.limit(Math.max(0, this.imminent))
			.filter(isSpared.negate())
			.toList()) {
			DeliveryState state = record.state();
			if (state == DeliveryState.RELEASED || state == DeliveryState.IN_FLIGHT || record.waits().isOutOfTurn()
					|| requested >= REFETCH_BYTES) {
				break;
			}
			if (requested > 0 || record.polled().isDropped()) {
				hasWritten |= requested == 0 && deadLetterWhenFetched(record, cause);
				requested += 1L + record.polled().size();
				refetch(record);
			}
			else if (state == DeliveryState.QUEUED || state == DeliveryState.WAITING) {
				if (!deadLetter(record, cause)) {
					break;
				}
				hasWritten = true;
			}
		}
		return hasWritten;
	}

	private boolean deadLetter(Delivery record, Threat cause) {
		return this.queue.lanes()
			.interventionsFor(record)
			.deadLetterForRetention(record, this.letters, cause.cause() + ". The record was given up");
	}

	/** A first record that was fetched would be dropped again before the next step. */
	private boolean deadLetterWhenFetched(Delivery first, Threat cause) {
		return !first.polled().hasRestoreAction() && first.polled().refetchThen(() -> deadLetter(first, cause));
	}

	private static void refetch(Delivery record) {
		if (record.polled().isDropped() && !record.polled().hasRestoreAction()) {
			// The next step finds the content.
			record.polled().refetchThen(() -> {
			});
		}
	}

	/** Forgets the first records as far as they have ended. */
	void removeEnded(long nowNanos) {
		for (Delivery first = this.records.peek(); first != null && first.isEnded(); first = this.records.peek()) {
			if (first.state() == DeliveryState.SETTLED) {
				this.hasSucceeded = true;
				this.heldNanos = 0;
				this.inOutageNanos = 0;
				this.firstLetterNanos = null;
			}
			this.records.remove();
			this.close--;
			this.imminent--;
			this.firstNanos = nowNanos;
			if (first.state() == DeliveryState.RELEASED) {
				// It will be read again, so later records must not overtake it.
				this.records.clear();
			}
		}
	}

	private boolean isPaused(Delivery first) {
		return this.isSourcePaused || this.engine.dispatcher().isPaused() || first.range().queues().isPaused()
				|| first.range().ranges().isRevoked() || first.range().ranges().isCutOff();
	}

	TopicPartition source() {
		return this.source;
	}

	Destination letters() {
		return this.letters;
	}

	/** Its records, or none while it is paused or has only just failed. */
	List<Delivery> waiting() {
		Delivery first = this.records.peek();
		return (first != null && (this.heldNanos + this.inOutageNanos + this.mergingNanos > 0 || this.wasThreatened
				|| isTakenOver(first)) && !isPaused(first)) ? List.copyOf(this.records) : List.of();
	}

	boolean isThreatened() {
		return this.close > 0;
	}

	/** Whether it has dead-lettered a record since the last success. */
	private boolean hasGivenUp() {
		return this.firstLetterNanos != null;
	}

	/** Whether it runs again, and has no record left that is close to its deletion. */
	boolean hasRecovered() {
		return this.hasSucceeded && !isThreatened() && !isMerged(this.records.peek());
	}

	/** When it last had a record in memory. */
	long seenNanos() {
		return this.seenNanos;
	}

}
