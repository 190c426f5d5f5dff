package io.queuestarter.internal.engine.deferred;

import java.util.Comparator;
import java.util.List;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

/**
 * Gives the deferred keys of a partition equal memory, and turns to be read again.
 * <em>Consumer thread only.</em>
 */
public final class KeyShares {

	private final Supplier<List<DeferredBacklog>> backlogs;

	private long bytesPerKey;

	private long turns;

	KeyShares(Supplier<List<DeferredBacklog>> backlogs) {
		this.backlogs = backlogs;
	}

	/**
	 * Sets the memory for each key. A key that has far more returns its followers to the
	 * log.
	 */
	public void setBytesPerKey(long bytes) {
		if (bytes < this.bytesPerKey) {
			this.backlogs.get()
				.stream()
				.filter((backlog) -> !backlog.isBelow(2 * bytes))
				.forEach(DeferredBacklog::returnFollowersToLog);
		}
		this.bytesPerKey = bytes;
	}

	/** Whether a backlog may take a further record into memory. */
	public boolean hasRoom(DeferredBacklog backlog) {
		return backlog.isBelow(this.bytesPerKey);
	}

	/**
	 * The backlog whose turn it is to be read, among those that have used half of their
	 * records; or null.
	 */
	public @Nullable DeferredBacklog nextToRead() {
		DeferredBacklog next = this.backlogs.get()
			.stream()
			.filter((backlog) -> backlog.hasRecordsInLog() && backlog.isBelow(this.bytesPerKey / 2))
			.min(Comparator.comparingLong((backlog) -> backlog.turn))
			.orElse(null);
		if (next != null) {
			next.turn = ++this.turns;
		}
		return next;
	}

}
