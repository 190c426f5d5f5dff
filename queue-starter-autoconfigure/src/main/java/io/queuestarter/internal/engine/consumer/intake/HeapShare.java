package io.queuestarter.internal.engine.consumer.intake;

import java.util.function.LongSupplier;

/**
 * The part of the heap that one queue may use, and the resulting limit in bytes for each
 * of its buffers. It keeps many queues, or a small heap, from running out of memory. Each
 * buffer also has a default size, and the lower limit applies. <em>Thread-safe.</em>
 */
public final class HeapShare {

	private final LongSupplier bytes;

	/** Volatile; set before each start of the queue. */
	private volatile int consumers = 1;

	/**
	 * Creates a share.
	 * @param bytes returns its current size, which changes with the number of queues
	 */
	public HeapShare(LongSupplier bytes) {
		this.bytes = bytes;
	}

	public static HeapShare unlimited() {
		return new HeapShare(() -> Long.MAX_VALUE);
	}

	public void divideAmong(int consumerCount) {
		this.consumers = consumerCount;
	}

	public int consumers() {
		return this.consumers;
	}

	/**
	 * Limit for the unsettled records of the source topics, for all consumers together.
	 */
	public long buffer() {
		return this.bytes.getAsLong();
	}

	/** Limit for the unsettled records of one partition. */
	long partition() {
		return buffer() / 2;
	}

	/** Limit for the records that a job reads ahead. */
	public long job() {
		return buffer() / 2;
	}

	/**
	 * Limit per consumer for pending records, which are polled but do not fit into the
	 * buffer yet.
	 */
	long pending() {
		return buffer() / this.consumers;
	}

	/**
	 * Limit per consumer for what stays in memory of waiting records whose content was
	 * dropped.
	 */
	public long dropped() {
		return pending();
	}

	/**
	 * Limit per consumer for the unsettled records of gaps. The pending records of gaps
	 * may take as much again.
	 */
	long gaps() {
		return pending() / 2;
	}

	/**
	 * Limit per consumer for the unsettled records of side topics. Schedule topics may
	 * take as much again.
	 */
	long copies() {
		return pending() / 4;
	}

	/** Limit for one fetch response of a broker. */
	public long fetch() {
		return pending() / 2;
	}

}
