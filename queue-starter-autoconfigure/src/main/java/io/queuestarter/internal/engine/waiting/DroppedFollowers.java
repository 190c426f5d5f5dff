package io.queuestarter.internal.engine.waiting;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.TreeMap;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * The dropped records of a {@link RefetchQueue} that wait for their key, by key. Each key
 * has its own memory for records that are restored before their turn, so that a key that
 * is stuck does not use up that of the others. <em>Consumer thread only.</em>
 */
final class DroppedFollowers {

	private final Map<Object, OfKey> keys = new HashMap<>();

	/**
	 * The key that has last needed a record. A pass goes on until that key has no more
	 * room.
	 */
	private @Nullable OfKey reading;

	void add(Delivery delivery) {
		this.keys.computeIfAbsent(delivery.polled().orderKey(), (key) -> new OfKey()).dropped.put(delivery.offset(),
				delivery);
	}

	void remove(Delivery delivery) {
		this.keys.computeIfPresent(delivery.polled().orderKey(), (key, records) -> {
			records.dropped.remove(delivery.offset());
			return records.dropped.isEmpty() ? null : records;
		});
	}

	/** Whether a record of this one's key is dropped. */
	boolean hasKeyOf(Delivery delivery) {
		return this.keys.containsKey(delivery.polled().orderKey());
	}

	int keys() {
		return this.keys.size();
	}

	/**
	 * Whether a record may be restored, which this call then counts. One that is not
	 * wanted yet must be the next of its key.
	 */
	boolean tryRestore(Delivery delivery, boolean isWanted, long bytesPerKey) {
		OfKey records = Objects.requireNonNull(this.keys.get(delivery.polled().orderKey()));
		if (!isWanted && (records.dropped.firstKey() != delivery.offset() || !records.isBelow(bytesPerKey))) {
			return false;
		}
		this.reading = isWanted ? records : this.reading;
		records.restored.add(delivery);
		records.bytes += delivery.polled().size();
		return true;
	}

	/**
	 * The next record that the current pass should fetch, if it lies at or after a
	 * position; or null.
	 */
	@Nullable Delivery nextAhead(long position, long bytesPerKey) {
		OfKey records = this.reading;
		if (records == null || records.dropped.isEmpty() || records.dropped.firstKey() < position
				|| !records.isBelow(bytesPerKey)) {
			this.reading = null;
			return null;
		}
		return records.dropped.firstEntry().getValue();
	}

	private static final class OfKey {

		private final NavigableMap<Long, Delivery> dropped = new TreeMap<>();

		private final Deque<Delivery> restored = new ArrayDeque<>();

		private long bytes;

		boolean isBelow(long maxBytes) {
			while (!this.restored.isEmpty() && this.restored.element().record() == null) {
				this.bytes -= this.restored.remove().polled().size();
			}
			return this.bytes < maxBytes;
		}

	}

}
