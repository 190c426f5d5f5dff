package io.queuestarter.internal.engine.delivery;

import java.util.Arrays;
import java.util.Objects;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.Ordering;
import io.queuestarter.internal.engine.dispatch.TaskOrder;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * Defines which deliveries (polled records) of an ordered queue must run one after the
 * other: those with the same key, or those of the same source partition. Keys are
 * compared within a source partition, whose records without a key are one key, too: the
 * <em>null key</em>. <em>Immutable.</em>
 */
public record DeliveryOrder(boolean byKey) implements TaskOrder<Delivery> {

	/**
	 * Creates the order for a queue's {@code ordering}.
	 * @return the order, or {@code null} if the queue is unordered
	 */
	public static @Nullable DeliveryOrder of(Ordering ordering) {
		return switch (ordering) {
			case UNORDERED -> null;
			case KEY, LATEST -> new DeliveryOrder(true);
			case PARTITION -> new DeliveryOrder(false);
		};
	}

	@Override
	public @Nullable Object keyOf(Delivery delivery) {
		return this.byKey ? delivery.polled().orderKey() : delivery.source();
	}

	/**
	 * Whether the next record of the key may start. It need not wait for a record whose
	 * listener has returned and finishes the work on another thread, unless that listener
	 * has an explicit {@code ordering}.
	 */
	@Override
	public boolean isFinished(Delivery delivery) {
		return delivery.isEndedInLedger() || delivery.waits().awaitsResultAlone();
	}

	/** Consumer thread only. */
	@Override
	public boolean wouldRepeat(Delivery delivery) {
		return delivery.order().isDeferrable() && delivery.isEnded();
	}

	@Override
	public boolean mayOvertake(Delivery delivery) {
		return delivery.polled().goesBeforeWaiting() || delivery.polled().isMovedAside();
	}

	@Override
	public long positionOf(Delivery delivery) {
		return delivery.polled().sourceOffset();
	}

	/**
	 * Whether two records of a lane must run one after the other, because they have the
	 * same key or partition.
	 */
	public boolean haveSameOrderKey(Delivery one, Delivery other) {
		Object key = keyOf(one);
		return key != null && key.equals(keyOf(other));
	}

	/**
	 * The {@link Digests#ofKey digest} of a record's key, also after its content was
	 * dropped.
	 */
	public static long digestOf(Delivery delivery) {
		return digestOfKey(Objects.requireNonNull(delivery.polled().orderKey()));
	}

	/** The digest of a result of {@link #keyOf(TopicPartition, byte[])}. */
	public static long digestOfKey(Object orderKey) {
		return Digests.ofKey(((RecordKey) orderKey).key);
	}

	/** Whether an order key is the null key or empty. */
	public static boolean isBlank(Object orderKey) {
		return ((RecordKey) orderKey).length == 0;
	}

	/** Creates the key by which a record is ordered. An empty key is not the null key. */
	public static Object keyOf(TopicPartition source, byte @Nullable [] key) {
		return new RecordKey(source, key);
	}

	/**
	 * Whether a key is the one from which its order key was made. A long key shares its
	 * order key with the short key that equals its digest.
	 */
	public static boolean isExactly(Object orderKey, byte @Nullable [] key) {
		return key == null || ((RecordKey) orderKey).length == key.length;
	}

	/**
	 * A key within its partition. It is comparable, so that hash maps stay fast even if a
	 * producer sends many keys with the same hash.
	 */
	private static final class RecordKey implements Comparable<RecordKey> {

		private final TopicPartition partition;

		private final byte @Nullable [] key;

		/** That of the record's key, which may be longer than its digest here. */
		private final int length;

		private final int hash;

		RecordKey(TopicPartition partition, byte @Nullable [] key) {
			this.partition = partition;
			this.key = (key != null) ? Digests.ifLong(key) : null;
			this.length = (key != null) ? key.length : 0;
			this.hash = 31 * partition.hashCode() + Arrays.hashCode(this.key);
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
