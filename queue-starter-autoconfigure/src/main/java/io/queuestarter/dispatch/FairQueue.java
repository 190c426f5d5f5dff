package io.queuestarter.dispatch;

import java.util.AbstractQueue;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

/**
 * A queue whose groups take turns, one task each. Tasks of one group keep their order.
 * <em>Not thread-safe.</em>
 *
 * @param <T> type of the tasks
 */
final class FairQueue<T> extends AbstractQueue<T> {

	private final Function<? super T, Object> groupOf;

	/** Groups with tasks, the next one first. */
	private final Map<Object, ArrayDeque<T>> groups = new LinkedHashMap<>();

	private int size;

	FairQueue(Function<? super T, Object> groupOf) {
		this.groupOf = groupOf;
	}

	@Override
	public boolean offer(T task) {
		this.groups.computeIfAbsent(this.groupOf.apply(task), (group) -> new ArrayDeque<>()).add(task);
		this.size++;
		return true;
	}

	@Override
	public @Nullable T poll() {
		if (this.size == 0) {
			return null;
		}
		Object group = this.groups.keySet().iterator().next();
		ArrayDeque<T> tasks = Objects.requireNonNull(this.groups.remove(group));
		T task = tasks.remove();
		if (!tasks.isEmpty()) {
			this.groups.put(group, tasks);
		}
		this.size--;
		return task;
	}

	@Override
	public @Nullable T peek() {
		return (this.size > 0) ? this.groups.values().iterator().next().peek() : null;
	}

	@Override
	public boolean removeIf(Predicate<? super T> filter) {
		int before = this.size;
		this.groups.values().forEach((tasks) -> tasks.removeIf(filter));
		this.groups.values().removeIf(ArrayDeque::isEmpty);
		this.size = this.groups.values().stream().mapToInt(ArrayDeque::size).sum();
		return this.size < before;
	}

	@Override
	public Iterator<T> iterator() {
		return this.groups.values().stream().flatMap(ArrayDeque::stream).iterator();
	}

	@Override
	public int size() {
		return this.size;
	}

}
