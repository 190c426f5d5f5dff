package io.queuestarter.crash;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.Suspects;
import io.queuestarter.ledger.CrashMark;

/**
 * Dead-letters the deadly record without running it. The last owner's mark stays until
 * the record is settled. <em>Consumer thread only.</em>
 */
final class Conviction implements Phase {

	private static final Logger LOGGER = LoggerFactory.getLogger(CrashSearch.class);

	private final CrashHost host;

	private final Watched partition;

	private final Suspects suspects;

	private final CrashMark verdict;

	private final long startNanos;

	private @Nullable Delivery guilty;

	/** Whether other records wait, because one of them may be deadly, too. */
	private boolean holdsOthers = true;

	Conviction(CrashHost host, Watched partition, CrashMark verdict, long nowNanos) {
		this.host = host;
		this.partition = partition;
		this.suspects = partition.suspects();
		this.verdict = verdict;
		this.startNanos = nowNanos;
		this.suspects.suspect((offset) -> true);
	}

	@Override
	public @Nullable Phase look(long nowNanos) {
		if (this.guilty == null) {
			this.guilty = this.suspects.first(this::isGuilty);
			if (this.guilty != null) {
				deadLetter(this.guilty);
			}
		}
		if ((this.guilty != null && this.guilty.isEnded())
				|| this.partition.assignment().ledger().watermark() > this.verdict.offset()) {
			return Probation.wary(this.host, this.partition, nowNanos);
		}
		if (nowNanos - this.startNanos >= Lineup.ARRIVAL_NANOS) {
			releaseOthers();
		}
		return this;
	}

	private boolean isGuilty(long offset) {
		return offset == this.verdict.offset();
	}

	private void deadLetter(Delivery delivery) {
		String why = "The process crashed or ran out of memory each time that this record ran, also when it ran alone";
		if (this.host.deadLetter().test(delivery, why)) {
			LOGGER.error("Queue '{}': {} is dead-lettered. {}. Merge it only after a fix", this.host.queue(), delivery,
					why);
		}
		else {
			LOGGER.error("Queue '{}': {} does not run again. {}. It has no dead-letter topic; after a fix, "
					+ "use endpoint queues, action retry or skip", this.host.queue(), delivery, why);
			releaseOthers();
		}
		// Only an operator's command can queue it again.
		this.suspects.allow(delivery);
	}

	private void releaseOthers() {
		if (this.holdsOthers) {
			this.holdsOthers = false;
			this.suspects.suspect(this::isGuilty);
		}
	}

	@Override
	public CrashMark handover() {
		return this.suspects.mark();
	}

	@Override
	public long commitNanos(long nowNanos) {
		return Long.MAX_VALUE;
	}

	@Override
	public boolean isWaitedFor() {
		return this.holdsOthers;
	}

}
