package io.queuestarter.test;

import java.util.ArrayList;
import java.util.List;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueOutbox;
import io.queuestarter.QueueTemplate.Draft;

/**
 * An outbox without a database. Give it to your beans, and to {@link QueueSimulator#of}
 * beside them.
 * <p>
 * Its records reach their queues when the simulator next runs, and they are due. What a
 * handler sends or cancels is undone if its attempt fails, unless it takes a batch. Not
 * thread-safe.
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

	void left(ProducerRecord<byte[], byte[]> record) {
		this.sent.add(record);
	}

}
