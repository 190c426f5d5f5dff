package io.queuestarter.internal.engine.delivery;

import java.util.Objects;
import java.util.function.Consumer;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.outage.Circuit;
import io.queuestarter.internal.engine.outage.Circuits;

/**
 * A queued record that has got a slot, with what a {@link RecordHolder} needs to decide
 * whether it starts. <em>Worker thread only.</em>
 */
public final class StartRequest {

	private final Delivery delivery;

	private final @Nullable ConsumerRecord<byte[], byte[]> record;

	private final Circuits circuits;

	private final @Nullable DeliveryOrder order;

	private final Consumer<Delivery> dispatch;

	private @Nullable Circuit circuit;

	public StartRequest(Delivery delivery, Circuits circuits, @Nullable DeliveryOrder order,
			Consumer<Delivery> dispatch) {
		this.delivery = delivery;
		this.record = delivery.record();
		this.circuits = circuits;
		this.order = order;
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

	/**
	 * The circuit of the content. It is looked up once, because that may call the
	 * application.
	 */
	public Circuit circuit() {
		if (this.circuit == null) {
			this.circuit = this.circuits.of(record());
		}
		return this.circuit;
	}

	/** Whether the record runs in order with others of its key or partition. */
	public boolean isOrdered() {
		return this.order != null;
	}

	/** Queues a parked record again. Any thread may use it. */
	public Consumer<Delivery> dispatch() {
		return this.dispatch;
	}

}
