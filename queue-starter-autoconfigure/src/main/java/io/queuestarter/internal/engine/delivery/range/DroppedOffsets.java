package io.queuestarter.internal.engine.delivery.range;

import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * The offsets of a partition's waiting records whose content was dropped from memory,
 * kept as runs of consecutive offsets.
 * <p>
 * The commit metadata has a limited size, and must be able to list the settled offsets in
 * whatever order the records finish. So each unsettled record reserves an entry there.
 * But dropped records cannot be settled until they are fetched again, so a whole run
 * needs only one entry. For example, the offsets 100 to 1099 reserve the space of two
 * records instead of 1,000, which lets the partition read further ahead. <em>Consumer
 * thread only.</em>
 */
public final class DroppedOffsets {

	/** This many runs take about a quarter of the commit metadata. */
	private static final int MANY_RUNS = 100;

	/** Last offset of each run, by its first. */
	private final NavigableMap<Long, Long> runs = new TreeMap<>();

	private int count;

	/** Adds an offset, unless it is there. */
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

	/** Removes an offset, if it is there. */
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
	 * Whether there are so many runs that moving their records next to each other would
	 * free much of the commit metadata.
	 */
	public boolean isScattered() {
		return this.runs.size() >= MANY_RUNS;
	}

	/** Whether removing an offset leaves two runs instead of one. */
	boolean splitsRun(long offset) {
		Map.Entry<Long, Long> run = this.runs.floorEntry(offset);
		return run != null && run.getKey() < offset && run.getValue() > offset;
	}

	/**
	 * Number of dropped records that need no entry of their own in the commit metadata.
	 */
	public int savedEntries() {
		// A run counts as two entries, because the lengths of a long run take up to
		// twice the bytes.
		return Math.max(0, this.count - 2 * this.runs.size());
	}

}
