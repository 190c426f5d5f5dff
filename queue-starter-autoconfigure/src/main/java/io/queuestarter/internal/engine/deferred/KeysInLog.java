package io.queuestarter.internal.engine.deferred;

import java.util.Arrays;
import java.util.Objects;
import java.util.stream.IntStream;

import org.jspecify.annotations.Nullable;

/**
 * Which keys the backlogs of one partition have in the log, and the last offset of each.
 * A key may be in several backlogs. An entry is outdated once its backlog has read beyond
 * that offset. <em>Not thread-safe.</em>
 */
/*
 * A hash table with open addressing, because a million entries of a HashMap would take
 * 100 MB. Its segments grow one by one, which avoids a long pause and a second copy.
 */
final class KeysInLog {

	private static final int SEGMENTS = 64;

	private final KeyBudget budget;

	private final Segment[] segments = new Segment[SEGMENTS];

	/** The entries, also the outdated ones. */
	private long size;

	private int nextToTidy;

	private long takenAtLastTidy;

	KeysInLog(KeyBudget budget) {
		this.budget = budget;
		Arrays.fill(this.segments, Segment.EMPTY);
	}

	/** Notes that a backlog has a record of a key in the log. */
	void add(long key, BacklogInLog backlog, long offset) {
		int index = Math.floorMod(key, SEGMENTS);
		if (this.segments[index].isCrowded()) {
			rebuild(index);
		}
		if (this.segments[index].put(key, backlog, offset)) {
			count(1);
		}
	}

	/** A backlog that may have a record of a key in the log up to an offset, or null. */
	@Nullable Hit findUpTo(long key, long offset) {
		Segment segment = this.segments[Math.floorMod(key, SEGMENTS)];
		for (int slot = segment.slotOf(key); segment.backlogs[slot] != null; slot = segment.after(slot)) {
			if (segment.keys[slot] == key) {
				Hit hit = new Hit(Objects.requireNonNull(segment.backlogs[slot]),
						Math.min(offset, segment.lasts[slot]));
				if (hit.isInLog()) {
					return hit;
				}
			}
		}
		return null;
	}

	/** The last offset at which a key may have a record in the log, or -1. */
	long lastOf(long key) {
		Segment segment = this.segments[Math.floorMod(key, SEGMENTS)];
		long last = -1;
		for (int slot = segment.slotOf(key); segment.backlogs[slot] != null; slot = segment.after(slot)) {
			last = (segment.keys[slot] == key && segment.isCurrent(slot)) ? Math.max(last, segment.lasts[slot]) : last;
		}
		return last;
	}

	/** Whether a backlog has a record of a key after an offset. */
	boolean hasAfter(long key, BacklogInLog backlog, long offset) {
		Segment segment = this.segments[Math.floorMod(key, SEGMENTS)];
		int slot = segment.find(key, backlog);
		return segment.backlogs[slot] != null && segment.lasts[slot] > offset;
	}

	boolean isFull() {
		return !this.budget.allowsMoreThan(this.size);
	}

	/**
	 * Forgets the outdated entries of one segment, if enough may have come together.
	 * @param taken a number that grows with each record that leaves the log
	 */
	void tidy(long taken) {
		if (isFull() || taken - this.takenAtLastTidy > this.size / SEGMENTS / 4) {
			this.takenAtLastTidy = taken;
			this.nextToTidy = (this.nextToTidy + 1) % SEGMENTS;
			rebuild(this.nextToTidy);
		}
	}

	void clear() {
		if (this.size > 0) {
			Arrays.fill(this.segments, Segment.EMPTY);
			count(-this.size);
		}
	}

	private void rebuild(int index) {
		Segment old = this.segments[index];
		int[] current = IntStream.range(0, old.keys.length).filter(old::isCurrent).toArray();
		Segment segment = new Segment(2 * current.length + 4);
		for (int slot : current) {
			segment.put(old.keys[slot], Objects.requireNonNull(old.backlogs[slot]), old.lasts[slot]);
		}
		this.segments[index] = segment;
		count(segment.size - old.size);
	}

	private void count(long entries) {
		this.size += entries;
		this.budget.used().addAndGet(entries);
	}

	/** A backlog, and the offset beyond which it must read. */
	record Hit(BacklogInLog backlog, long offset) {

		boolean isInLog() {
			return this.backlog.firstInLog() <= this.offset;
		}

	}

	/** It always has a free slot, at which each search ends. */
	private static final class Segment {

		/** Is crowded, and so never changes. */
		static final Segment EMPTY = new Segment(1);

		final long[] keys;

		final long[] lasts;

		final @Nullable BacklogInLog[] backlogs;

		int size;

		Segment(int slots) {
			this.keys = new long[slots];
			this.lasts = new long[slots];
			this.backlogs = new BacklogInLog[slots];
		}

		boolean isCrowded() {
			return 4L * (this.size + 1) > 3L * this.keys.length;
		}

		int slotOf(long key) {
			return Math.floorMod(key / SEGMENTS, this.keys.length);
		}

		int after(int slot) {
			return (slot + 1 < this.keys.length) ? slot + 1 : 0;
		}

		boolean isCurrent(int slot) {
			BacklogInLog backlog = this.backlogs[slot];
			return backlog != null && backlog.firstInLog() <= this.lasts[slot];
		}

		/** The slot of an entry, or the free one at which it belongs. */
		int find(long key, BacklogInLog backlog) {
			int slot = slotOf(key);
			while (this.backlogs[slot] != null && (this.keys[slot] != key || this.backlogs[slot] != backlog)) {
				slot = after(slot);
			}
			return slot;
		}

		/** Returns whether the entry is new. */
		boolean put(long key, BacklogInLog backlog, long offset) {
			int slot = find(key, backlog);
			boolean isNew = this.backlogs[slot] == null;
			this.keys[slot] = key;
			this.backlogs[slot] = backlog;
			this.lasts[slot] = Math.max(this.lasts[slot], offset);
			this.size += isNew ? 1 : 0;
			return isNew;
		}

	}

}
