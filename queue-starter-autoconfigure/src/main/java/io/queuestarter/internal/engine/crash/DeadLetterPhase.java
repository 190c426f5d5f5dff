package io.queuestarter.internal.engine.crash;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.ledger.CrashMark;

/**
 * The last phase of the search for a record that crashes the process: it dead-letters
 * that record, the <em>culprit</em>, without running it. The mark in the commit metadata
 * names the culprit until it is settled.
 * <p>
 * The other records of the partition wait at first. If the culprit has no dead-letter
 * topic, or is not settled within ten seconds, they run once the new count of crashes is
 * committed. From nine crashes on, they keep waiting. <em>Consumer thread only.</em>
 */
final class DeadLetterPhase extends CrashSearchPhase {

	private static final Logger LOGGER = LoggerFactory.getLogger(CrashSearch.class);

	/**
	 * From this number of crashes on, the other records of the partition do not run
	 * either.
	 */
	private static final int CRASHES_TO_STOP_PARTITION = 9;

	/** Names the crashing record, and counts the last crash. */
	private final CrashMark culpritMark;

	/** The mark that the previous owner has left. */
	private final CrashMark inheritedMark;

	private final long startNanos;

	/** Null until the record is polled and parked. */
	private @Nullable Delivery culprit;

	/** Whether it has been decided if the other records may run. */
	private boolean isDecided;

	private boolean mayOthersRun;

	DeadLetterPhase(CrashHost host, SearchedPartition partition, CrashMark culpritMark, long nowNanos) {
		super(host, partition);
		this.culpritMark = culpritMark;
		this.inheritedMark = this.suspects.mark().crash();
		this.startNanos = nowNanos;
		this.suspects.suspect((offset) -> true);
	}

	@Override
	@Nullable CrashSearchPhase advance(long nowNanos) {
		if (this.culprit == null) {
			this.culprit = this.suspects.first(this::isCulprit);
			if (this.culprit != null) {
				deadLetter(this.culprit);
			}
		}
		if ((this.culprit != null && this.culprit.isEnded())
				|| this.partition.ranges().isPassed(this.culpritMark.offset())) {
			return MarkedRunPhase.atRepeatStep(this.host, this.partition, nowNanos);
		}
		if (nowNanos - this.startNanos >= OneAtATimePhase.MAX_ARRIVAL_WAIT_NANOS) {
			decideOnOthers();
		}
		if (!this.mayOthersRun && this.partition.isStored(this.culpritMark)) {
			this.mayOthersRun = true;
			this.suspects.suspectOnly(this.culpritMark.offset());
		}
		return this;
	}

	private boolean isCulprit(long offset) {
		return offset == this.culpritMark.offset();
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
	 * Sets the mark after whose commit the other records run, unless the process keeps
	 * crashing. The partition then stops, because the mark can name only one record, so a
	 * second crashing record cannot be found.
	 */
	private void decideOnOthers() {
		if (this.isDecided) {
			return;
		}
		this.isDecided = true;
		if (this.culpritMark.crashes() < CRASHES_TO_STOP_PARTITION) {
			this.suspects.mark(this.culpritMark);
			return;
		}
		LOGGER.error(
				"Queue '{}': '{}' stops, because the process still crashes while offset {} is unsettled; "
						+ "use endpoint queues, action retry or skip",
				this.host.queue(), this.partition.id(), this.culpritMark.offset());
	}

	@Override
	CrashMark markOnRevocation() {
		return this.inheritedMark;
	}

	@Override
	boolean needsShortPoll() {
		return !this.isDecided;
	}

}
