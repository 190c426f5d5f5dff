package io.queuestarter.internal.control;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

import io.queuestarter.internal.control.topics.TopicCatalog;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The registry of all queues of this instance. Queues can be added and removed while the
 * application runs, so other components register listeners here. <em>Thread-safe.</em>
 */
public final class Queues implements AutoCloseable {

	private final Map<String, Queue> queues = new ConcurrentSkipListMap<>();

	private final List<Consumer<Queue>> additionListeners = new CopyOnWriteArrayList<>();

	private final List<Consumer<Queue>> removalListeners = new CopyOnWriteArrayList<>();

	private final TopicCatalog catalog = new TopicCatalog();

	/**
	 * Attaches a {@link QueueControl} to a new queue. The caller must then either
	 * {@link #add} the queue or call {@link QueueControl#discard()}.
	 */
	public Queue prepare(Queue queue) {
		queue.setEvents(new QueueControl(queue, this.catalog));
		this.catalog.add(queue);
		return queue;
	}

	public void add(Queue queue) {
		this.queues.put(queue.id(), queue);
		this.additionListeners.forEach((listener) -> listener.accept(queue));
	}

	/** Calls a listener for each existing queue and for each queue added later. */
	public void forEachPresentAndFuture(Consumer<Queue> listener) {
		this.additionListeners.add(listener);
		all().forEach(listener);
	}

	/** Removes and discards a queue. Its container must have stopped. */
	public void remove(Queue queue) {
		this.queues.remove(queue.id(), queue);
		QueueControl.of(queue).discard();
		this.removalListeners.forEach((listener) -> listener.accept(queue));
	}

	/**
	 * Calls a listener for each queue that is removed. A new queue with the same id may
	 * be added later.
	 */
	public void onRemoval(Consumer<Queue> listener) {
		this.removalListeners.add(listener);
	}

	/** All queues, sorted by id. */
	public Collection<Queue> all() {
		return List.copyOf(this.queues.values());
	}

	public Optional<Queue> find(String id) {
		return Optional.ofNullable(this.queues.get(id));
	}

	@Override
	public void close() {
		this.queues.values().forEach(Queue::close);
	}

}
