package io.queuestarter.internal.control.jobs.move;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Hands dead letters to the handler of a queue, as a merge does.
 */
public final class Merge {

	private final Redelivery redelivery;

	private final Deque<ConsumerRecord<byte[], byte[]>> letters;

	private final Map<Delivery, ConsumerRecord<byte[], byte[]>> open = new LinkedHashMap<>();

	public Merge(Queue queue, List<ConsumerRecord<byte[], byte[]>> letters) {
		this(queue, letters, false);
	}

	public Merge(Queue queue, List<ConsumerRecord<byte[], byte[]>> letters, boolean isBeforeWaiting) {
		this.redelivery = new Redelivery(queue, isBeforeWaiting);
		this.letters = new ArrayDeque<>(letters);
	}

	/** Delivers the letters that have room. */
	public void proceed() {
		while (!this.letters.isEmpty() && this.redelivery.obstacle() == null && this.redelivery.hasCapacity()) {
			ConsumerRecord<byte[], byte[]> letter = this.letters.remove();
			this.open.put(this.redelivery.deliver(letter, Origin.of(letter, true).topic()), letter);
		}
		this.redelivery.flush();
		this.open.keySet().removeIf(Delivery::isEnded);
	}

	public boolean isOver() {
		return this.letters.isEmpty() && this.open.isEmpty();
	}

}
