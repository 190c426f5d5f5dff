package io.queuestarter.internal.engine.delivery;

import java.util.Objects;
import java.util.function.Consumer;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/**
 * A queued record that has got a slot, with what a {@link RecordHolder} needs to decide
 * whether it starts. <em>Worker thread only.</em>
 */
public final class StartRequest {

	private final Delivery delivery;

	private final @Nullable ConsumerRecord<byte[], byte[]> record;

	private final boolean isOrdered;

	private final Consumer<Delivery> dispatch;

	public StartRequest(Delivery delivery, boolean isOrdered, Consumer<Delivery> dispatch) {
		this.delivery = delivery;
		this.record = delivery.record();
		this.isOrdered = isOrdered;
		this.dispatch = dispatch;
	}

	public Delivery delivery() {
		return this.delivery;
	}

	/** Whether the content is in memory. */
	public boolean hasRecord() {
		return this.record != null;
	}

	/** The content, if {@link #hasRecord()}. */
	public ConsumerRecord<byte[], byte[]> record() {
		return Objects.requireNonNull(this.record);
	}

	/** Whether the record runs in order with others of its key or partition. */
	public boolean isOrdered() {
		return this.isOrdered;
	}

	/** Queues a parked record again. Any thread may use it. */
	public Consumer<Delivery> dispatch() {
		return this.dispatch;
	}

}
