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
 * All queues of this instance. <em>Thread-safe.</em>
 */
public final class Queues implements AutoCloseable {

	private final Map<String, Queue> queues = new ConcurrentSkipListMap<>();

	private final List<Consumer<Queue>> listeners = new CopyOnWriteArrayList<>();

	private final List<Consumer<Queue>> removals = new CopyOnWriteArrayList<>();

	private final TopicCatalog catalog = new TopicCatalog();

	/** Gives a new queue its control. Afterwards, add or discard it. */
	public Queue prepare(Queue queue) {
		queue.tell(new QueueControl(queue, this.catalog));
		this.catalog.add(queue);
		return queue;
	}

	/**
	 * Adds a queue.
	 * @param queue the queue
	 */
	public void add(Queue queue) {
		this.queues.put(queue.id(), queue);
		this.listeners.forEach((listener) -> listener.accept(queue));
	}

	/**
	 * Calls a listener for each existing queue and for each queue added later.
	 * @param listener the listener
	 */
	public void forEach(Consumer<Queue> listener) {
		this.listeners.add(listener);
		all().forEach(listener);
	}

	/**
	 * Removes and discards a queue. Its container must have stopped.
	 * @param queue the queue
	 */
	public void remove(Queue queue) {
		this.queues.remove(queue.id(), queue);
		QueueControl.of(queue).discard();
		this.removals.forEach((listener) -> listener.accept(queue));
	}

	/**
	 * Calls a listener for each queue that is removed. Another with its id may follow.
	 * @param listener the listener
	 */
	public void onRemoval(Consumer<Queue> listener) {
		this.removals.add(listener);
	}

	/**
	 * All queues, by id.
	 * @return the queues
	 */
	public Collection<Queue> all() {
		return List.copyOf(this.queues.values());
	}

	/**
	 * Finds a queue.
	 * @param id id of the queue
	 * @return the queue, if it exists
	 */
	public Optional<Queue> find(String id) {
		return Optional.ofNullable(this.queues.get(id));
	}

	@Override
	public void close() {
		this.queues.values().forEach(Queue::close);
	}

}
