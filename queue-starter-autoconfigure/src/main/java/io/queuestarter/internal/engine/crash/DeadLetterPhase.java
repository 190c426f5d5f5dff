package io.queuestarter.internal.engine.crash;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.Suspects;
import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * The last phase of the search for a record that crashes the process: it dead-letters
 * that record without running it. The mark in the commit metadata names the record until
 * it is settled.
 * <p>
 * The other records of the partition wait at first. If the record has no dead-letter
 * topic, or is not settled within ten seconds, they run once the new count of crashes is
 * committed. <em>Consumer thread only.</em>
 */
final class DeadLetterPhase implements CrashSearchPhase {

	private static final Logger LOGGER = LoggerFactory.getLogger(CrashSearch.class);

	/**
	 * From this number of crashes on, the other records of the partition do not run
	 * either.
	 */
	private static final int MOST_CRASHES = 9;

	private final CrashHost host;

	private final SearchedPartition partition;

	private final Suspects suspects;

	/** Names the crashing record, and counts the last crash. */
	private final CrashMark verdict;

	/** The mark that the previous owner has left. */
	private final CrashMark inherited;

	private final long startNanos;

	/** Null until the record is polled and parked. */
	private @Nullable Delivery guilty;

	/** Whether it has been decided if the other records may run. */
	private boolean isDecided;

	private boolean isReleased;

	DeadLetterPhase(CrashHost host, SearchedPartition partition, CrashMark verdict, long nowNanos) {
		this.host = host;
		this.partition = partition;
		this.suspects = partition.suspects();
		this.verdict = verdict;
		this.inherited = this.suspects.mark();
		this.startNanos = nowNanos;
		this.suspects.suspect((offset) -> true);
	}

	@Override
	public @Nullable CrashSearchPhase look(long nowNanos) {
		if (this.guilty == null) {
			this.guilty = this.suspects.first(this::isGuilty);
			if (this.guilty != null) {
				deadLetter(this.guilty);
			}
		}
		if ((this.guilty != null && this.guilty.isEnded()) || this.partition.ranges().isPassed(this.verdict.offset())) {
			return MarkedRunPhase.wary(this.host, this.partition, nowNanos);
		}
		if (nowNanos - this.startNanos >= OneAtATimePhase.ARRIVAL_NANOS) {
			decideOnOthers();
		}
		if (!this.isReleased && this.partition.isStored(this.verdict)) {
			this.isReleased = true;
			this.suspects.suspect(this::isGuilty);
		}
		return this;
	}

	private boolean isGuilty(long offset) {
		return offset == this.verdict.offset();
	}

	private void deadLetter(Delivery delivery) {
		String why = "The process crashed or ran out of memory each time this record ran, also when it ran alone";
		if (this.host.deadLetter().test(delivery, why)) {
			LOGGER.error("Queue '{}': {} is dead-lettered. {}. Merge it only after a fix", this.host.queue(), delivery,
					why);
		}
		else {
			LOGGER.error("Queue '{}': {} does not run again. {}. It has no dead-letter topic; after a fix, "
					+ "use endpoint queues, action retry or skip", this.host.queue(), delivery, why);
			decideOnOthers();
		}
		// Only an operator's command can queue the record again, and then it may run.
		this.suspects.allow(delivery);
	}

	/**
	 * Lets the other records run, unless the process keeps crashing. The partition then
	 * stops, because the mark can name only one record, so a second crashing record
	 * cannot be found.
	 */
	private void decideOnOthers() {
		if (this.isDecided) {
			return;
		}
		this.isDecided = true;
		if (this.verdict.crashes() < MOST_CRASHES) {
			this.suspects.mark(this.verdict);
			return;
		}
		LOGGER.error(
				"Queue '{}': '{}' stops, because the process still crashes while offset {} is unsettled; "
						+ "use endpoint queues, action retry or skip",
				this.host.queue(), this.partition.id(), this.verdict.offset());
	}

	@Override
	public CrashMark revoker() {
		return this.inherited;
	}

	@Override
	public long commitNanos(long nowNanos) {
		return this.partition.isStored(this.suspects.mark()) ? Long.MAX_VALUE : 0;
	}

	@Override
	public boolean isWaitedFor() {
		return !this.isDecided;
	}

}
