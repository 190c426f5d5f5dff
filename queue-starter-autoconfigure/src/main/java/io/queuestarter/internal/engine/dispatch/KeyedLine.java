package io.queuestarter.internal.engine.dispatch;

import java.util.AbstractQueue;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;

import org.jspecify.annotations.Nullable;

/**
 * Tasks that wait for a slot, at most one for each key. A task replaces the one with its
 * key, in that task's place. Adding and removing a task take constant time. The
 * {@link Dispatcher}'s lock guards all state.
 */
final class KeyedLine<T> extends AbstractQueue<T> {

	private final TaskOrder<T> order;

	private final SequencedMap<Object, T> tasks = new LinkedHashMap<>();

	KeyedLine(TaskOrder<T> order) {
		this.order = order;
	}

	private Object keyOf(T task) {
		return Objects.requireNonNullElse(this.order.keyOf(task), task);
	}

	@Override
	public boolean offer(T task) {
		this.tasks.put(keyOf(task), task);
		return true;
	}

	@Override
	public @Nullable T poll() {
		return valueOf(this.tasks.pollFirstEntry());
	}

	@Override
	public @Nullable T peek() {
		return valueOf(this.tasks.firstEntry());
	}

	private @Nullable T valueOf(Map.@Nullable Entry<Object, T> entry) {
		return (entry != null) ? entry.getValue() : null;
	}

	@Override
	@SuppressWarnings("unchecked")
	public boolean remove(Object task) {
		return this.tasks.remove(keyOf((T) task), task);
	}

	@Override
	public Iterator<T> iterator() {
		return this.tasks.values().iterator();
	}

	@Override
	public int size() {
		return this.tasks.size();
	}

}
