package io.queuestarter.internal.engine.delivery.range;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Offsets of records whose content is dropped. They cannot be settled, so a run of them
 * takes as little commit metadata as one unsettled record. <em>Consumer thread only.</em>
 */
public final class DroppedOffsets {

	/** They take about a quarter of the commit metadata. */
	private static final int MANY_RUNS = 100;

	/** Last offset of each run, by its first. */
	private final NavigableMap<Long, Long> runs = new TreeMap<>();

	private int count;

	/**
	 * Adds an offset, unless it is there.
	 * @param offset the offset
	 */
	public void add(long offset) {
		Map.Entry<Long, Long> before = this.runs.floorEntry(offset);
		if (before != null && before.getValue() >= offset) {
			return;
		}
		Long end = this.runs.remove(offset + 1);
		this.runs.put((before != null && before.getValue() == offset - 1) ? before.getKey() : Long.valueOf(offset),
				(end != null) ? end : Long.valueOf(offset));
		this.count++;
	}

	/**
	 * Removes an offset, if it is there.
	 * @param offset the offset
	 */
	public void remove(long offset) {
		Map.Entry<Long, Long> run = this.runs.floorEntry(offset);
		if (run == null || run.getValue() < offset) {
			return;
		}
		this.runs.remove(run.getKey());
		if (run.getKey() < offset) {
			this.runs.put(run.getKey(), offset - 1);
		}
		if (run.getValue() > offset) {
			this.runs.put(offset + 1, run.getValue());
		}
		this.count--;
	}

	/**
	 * Whether there are so many runs that they crowd the commit metadata.
	 * @return {@code true} if moving the records together would free much of it
	 */
	public boolean isScattered() {
		return this.runs.size() >= MANY_RUNS;
	}

	/** Whether removing an offset leaves two runs instead of one. */
	boolean splits(long offset) {
		Map.Entry<Long, Long> run = this.runs.floorEntry(offset);
		return run != null && run.getKey() < offset && run.getValue() > offset;
	}

	/** Number of unsettled records that need no range of their own. */
	int saved() {
		// The lengths of a long run take up to twice the bytes.
		return Math.max(0, this.count - 2 * this.runs.size());
	}

}
