package io.queuestarter.test;

import java.util.ArrayList;
import java.util.List;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueOutbox;
import io.queuestarter.QueueTemplate.Draft;

/**
 * An outbox without a database. Pass it to your beans, and also to
 * {@link QueueSimulator#of} together with those beans.
 * <p>
 * A record reaches its queue the next time that the simulator runs after the record is
 * due. If an attempt fails, what its handler has sent or cancelled is undone, unless the
 * handler takes a batch. Not thread-safe.
 *
 * @since 0.1.0
 */
public final class SimulatedOutbox implements QueueOutbox {

	private final List<ProducerRecord<byte[], byte[]>> sent = new ArrayList<>();

	private @Nullable QueueOutbox target;

	@Override
	public Draft to(String topic) {
		if (this.target == null) {
			throw new IllegalStateException("Pass this SimulatedOutbox to QueueSimulator.of(...) before it is used");
		}
		return this.target.to(topic);
	}

	/**
	 * The records that have left the outbox, whether a queue reads their topic or not.
	 * @return these records, in their order
	 */
	public List<ProducerRecord<byte[], byte[]>> sent() {
		return List.copyOf(this.sent);
	}

	void connect(QueueOutbox outbox) {
		this.target = outbox;
	}

	void addSent(ProducerRecord<byte[], byte[]> record) {
		this.sent.add(record);
	}

}
