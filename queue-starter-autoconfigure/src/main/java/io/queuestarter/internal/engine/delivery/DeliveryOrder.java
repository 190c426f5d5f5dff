package io.queuestarter.internal.engine.delivery;

import java.util.Arrays;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.Ordering;
import io.queuestarter.internal.engine.dispatch.TaskOrder;

/**
 * Keeps the order of records with the same key or of the same partition.
 */
public final class DeliveryOrder implements TaskOrder<Delivery> {

	private final boolean byKey;

	private DeliveryOrder(boolean byKey) {
		this.byKey = byKey;
	}

	/**
	 * Creates the order for a queue's {@code ordering}.
	 * @param ordering the ordering
	 * @return the order, or {@code null} if the queue is unordered
	 */
	public static @Nullable DeliveryOrder of(Ordering ordering) {
		return switch (ordering) {
			case UNORDERED -> null;
			case KEY -> new DeliveryOrder(true);
			case PARTITION -> new DeliveryOrder(false);
		};
	}

	@Override
	public @Nullable Object keyOf(Delivery delivery) {
		return this.byKey ? delivery.orderKey() : delivery.source();
	}

	@Override
	public boolean isOver(Delivery delivery) {
		return delivery.isEnded() || delivery.awaitsResult();
	}

	/**
	 * Whether two records must run one after the other.
	 * @param one a record
	 * @param other another record of its lane
	 * @return {@code true} if they have the same key or partition
	 */
	public boolean isSame(Delivery one, Delivery other) {
		Object key = keyOf(one);
		return key != null && key.equals(keyOf(other));
	}

	/** Null if the record has no key. */
	static @Nullable Object keyOf(TopicPartition source, byte @Nullable [] key) {
		return (key != null) ? new RecordKey(source, Digests.ifLong(key)) : null;
	}

	/**
	 * A key within its partition. Comparable, so that maps stay fast when many keys have
	 * the same hash, even on purpose.
	 */
	private static final class RecordKey implements Comparable<RecordKey> {

		private final TopicPartition partition;

		private final byte[] key;

		private final int hash;

		RecordKey(TopicPartition partition, byte[] key) {
			this.partition = partition;
			this.key = key;
			this.hash = 31 * partition.hashCode() + Arrays.hashCode(key);
		}

		@Override
		public boolean equals(@Nullable Object other) {
			return other instanceof RecordKey that && this.hash == that.hash && this.partition.equals(that.partition)
					&& Arrays.equals(this.key, that.key);
		}

		@Override
		public int hashCode() {
			return this.hash;
		}

		@Override
		public int compareTo(RecordKey other) {
			int keys = Arrays.compare(this.key, other.key);
			if (keys != 0) {
				return keys;
			}
			int topics = this.partition.topic().compareTo(other.partition.topic());
			return (topics != 0) ? topics : Integer.compare(this.partition.partition(), other.partition.partition());
		}

	}

}
