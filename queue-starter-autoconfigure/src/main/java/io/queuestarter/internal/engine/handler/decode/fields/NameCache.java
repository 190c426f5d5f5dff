package io.queuestarter.internal.engine.handler.decode.fields;

import java.util.Arrays;
import java.util.function.Function;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

/**
 * Remembers what a function has returned for the names of fields, and finds that by their
 * bytes without creating a string. Senders choose the names, so it stops growing when it
 * is full. <em>Thread-safe.</em>
 *
 * @param <T> the function's result
 */
final class NameCache<T> {

	private static final int MAX_NAME_BYTES = 200;

	private static final long GOLDEN_RATIO = 0x9E3779B97F4A7C15L;

	private final Function<String, T> function;

	/**
	 * An open hash table that is at most half full. It is read without the lock, because
	 * an entry is immutable, and a reader that misses one only calls the function.
	 */
	private final @Nullable Entry<T>[] table;

	@GuardedBy("this")
	private int size;

	/**
	 * Creates an empty cache.
	 * @param capacity the least number of names that it holds
	 */
	@SuppressWarnings("unchecked")
	NameCache(int capacity, Function<String, T> function) {
		this.function = function;
		this.table = (Entry<T>[]) new Entry<?>[Integer.highestOneBit(capacity) * 4];
	}

	/** The result for the name between two indexes, which include its quotes. */
	T get(JsonText json, int start, int end) {
		int length = end - start;
		long head = json.eight(start, length);
		long tail = (length > Long.BYTES) ? json.eight(end - Long.BYTES, Long.BYTES) : 0;
		int mask = this.table.length - 1;
		int place = (int) (((head * GOLDEN_RATIO + tail) * GOLDEN_RATIO) >>> 40) & mask;
		for (Entry<T> entry = this.table[place]; entry != null; entry = this.table[place]) {
			if (entry.head() == head && entry.tail() == tail && entry.name().length == length
					&& (length <= 2 * Long.BYTES || Arrays.equals(entry.name(), 0, length, json.bytes(), start, end))) {
				return entry.result();
			}
			place = (place + 1) & mask;
		}
		T result = this.function.apply(json.text(start, end));
		if (length <= MAX_NAME_BYTES) {
			add(place, new Entry<>(head, tail, Arrays.copyOfRange(json.bytes(), start, end), result));
		}
		return result;
	}

	private synchronized void add(int place, Entry<T> entry) {
		if (this.size < this.table.length / 2 && this.table[place] == null) {
			this.table[place] = entry;
			this.size++;
		}
	}

	/**
	 * One name.
	 *
	 * @param head its first eight bytes
	 * @param tail its last eight bytes, or 0 if it is not longer
	 */
	@SuppressWarnings("ArrayRecordComponent") // Never compared
	private record Entry<T>(long head, long tail, byte[] name, T result) {
	}

}
