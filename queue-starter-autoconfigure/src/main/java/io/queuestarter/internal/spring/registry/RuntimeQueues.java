package io.queuestarter.internal.spring.registry;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.kafka.config.KafkaListenerConfigUtils;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.support.KafkaUtils;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueException;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.listener.definition.QueueDefinitions;

/**
 * Runs the queues that have no annotated method: push queues, and those from code. A
 * change first builds and checks all its new queues, then stops the old ones, and then
 * starts the new ones. So an invalid change changes nothing. <em>Thread-safe.</em>
 */
/*
 * The lock is never held while a queue drains, because a handler of that queue may make a
 * change itself. So a change is accepted under the lock, and carried out without it,
 * after the earlier changes that concern one of its ids or groups.
 */
public final class RuntimeQueues implements SmartLifecycle, DisposableBean {

	private static final Logger LOGGER = LoggerFactory.getLogger(RuntimeQueues.class);

	private final BeanFactory beans;

	private final QueueDefinitions definitions;

	private final Queues queues;

	private final Supplier<QueueListenerContainerFactory> factory;

	private final Supplier<KafkaListenerEndpointRegistry> registry;

	/** The queues that run once all accepted changes are carried out, by id. */
	@GuardedBy("this")
	private final Map<String, BuiltQueue> wanted = new TreeMap<>();

	@GuardedBy("this")
	private final List<Change> unfinished = new ArrayList<>();

	@GuardedBy("this")
	private boolean isRunning;

	@GuardedBy("this")
	private boolean isDestroyed;

	public RuntimeQueues(BeanFactory beans, QueueDefinitions definitions, Queues queues) {
		this.beans = beans;
		this.definitions = definitions;
		this.queues = queues;
		this.factory = SingletonSupplier
			.of(() -> beans.getBean(QueueListener.CONTAINER_FACTORY, QueueListenerContainerFactory.class))::obtain;
		this.registry = SingletonSupplier
			.of(() -> beans.getBean(KafkaListenerConfigUtils.KAFKA_LISTENER_ENDPOINT_REGISTRY_BEAN_NAME,
					KafkaListenerEndpointRegistry.class))::obtain;
	}

	/** The recipes of one kind whose queues run or are about to, by id. */
	public synchronized <R extends QueueRecipe> Map<String, R> recipes(Class<R> kind) {
		Map<String, R> found = new TreeMap<>();
		this.wanted.forEach((id, queue) -> {
			if (kind.isInstance(queue.recipe())) {
				found.put(id, kind.cast(queue.recipe()));
			}
		});
		return found;
	}

	/**
	 * Removes some queues, and adds or replaces others. It waits until that is done,
	 * unless the calling thread belongs to a consumer group that this or another change
	 * drains.
	 * @param kind the caller's kind of recipe; queues of another kind are not touched
	 * @param checked runs when the new queues are known to be valid, before their
	 * handlers are created
	 * @return whether a queue was stopped
	 * @throws QueueConfigurationException if a queue is invalid; nothing has changed then
	 * @throws QueueException if a queue could not start; the one that it was to replace
	 * runs again
	 */
	public <R extends QueueRecipe> boolean change(Class<R> kind, Collection<String> removed, Collection<R> added,
			Runnable checked) {
		Change change = accept(kind, removed, added, checked);
		Queue draining = drainingIn(KafkaUtils.getConsumerGroupId());
		if (draining != null) {
			draining.cluster().threads().create("queue-change", () -> carryOutLogged(change)).start();
		}
		else {
			carryOut(change);
		}
		return !change.stopping().isEmpty();
	}

	/** Any queue of a group that an unfinished change stops, or null. */
	private synchronized @Nullable Queue drainingIn(@Nullable String group) {
		return this.unfinished.stream()
			.flatMap((change) -> change.stopping().stream())
			.map(BuiltQueue::queue)
			.filter((queue) -> queue.group().equals(group))
			.findAny()
			.orElse(null);
	}

	private synchronized <R extends QueueRecipe> Change accept(Class<R> kind, Collection<String> removed,
			Collection<R> added, Runnable checked) {
		if (this.isDestroyed && !added.isEmpty()) {
			throw new QueueException("No queue can be added, because the application has closed", null);
		}
		added.forEach((recipe) -> requireFreeId(kind, recipe.definition()));
		Map<String, BuiltQueue> current = this.wanted;
		List<BuiltQueue> stopping = Stream
			.concat(removed.stream(), added.stream().map((each) -> each.definition().id()))
			.flatMap((id) -> Stream.ofNullable(current.get(id)))
			.filter((queue) -> kind.isInstance(queue.recipe()))
			.toList();
		stopping.forEach(RuntimeQueues::requireNoLetterListener);
		List<BuiltQueue> starting = build(added, stopping, checked);
		stopping.forEach((queue) -> this.wanted.remove(queue.id()));
		starting.forEach((queue) -> this.wanted.put(queue.id(), queue));
		Change change = Change.after(this.unfinished, removed, stopping, starting);
		this.unfinished.add(change);
		return change;
	}

	@GuardedBy("this")
	private void requireFreeId(Class<? extends QueueRecipe> kind, QueueDefinition definition) {
		String id = definition.id();
		BuiltQueue current = this.wanted.get(id);
		boolean isLeaving = this.unfinished.stream().flatMap(Change::queues).anyMatch((queue) -> queue.id().equals(id));
		QueueDefinition other = (current != null) ? current.recipe().definition() : this.definitions.find(id);
		// The push queues of the configuration are defined before they are built.
		boolean isFree = (current != null) ? kind.isInstance(current.recipe())
				: isLeaving || (this.registry.get().getListenerContainer(id) == null
						&& (other == null || other.methods().equals(definition.methods())));
		if (!isFree) {
			throw new QueueConfigurationException("Queue id '" + id + "' is used twice: by "
					+ ((other != null) ? other.methodName() : "a @KafkaListener") + " and by " + definition.methodName()
					+ ".", "Give each queue a unique id.");
		}
	}

	/** Such a listener keeps using the queue's deserializers. */
	private static void requireNoLetterListener(BuiltQueue queue) {
		if (queue.queue().copyWriter().listenerGroup() != null) {
			throw new QueueConfigurationException(
					"Queue '" + queue.id()
							+ "' cannot be replaced or removed, because it has a @QueueDeadLetterListener.",
					"Restart the application instead, or read its dead-letter topic with a queue of its own.");
		}
	}

	/** Builds all queues or none. */
	@GuardedBy("this")
	private List<BuiltQueue> build(Collection<? extends QueueRecipe> recipes, List<BuiltQueue> stopping,
			Runnable checked) {
		List<Queue> others = new ArrayList<>(this.queues.all());
		this.unfinished.stream().flatMap(Change::queues).forEach((queue) -> others.remove(queue.queue()));
		this.wanted.values()
			.stream()
			.map(BuiltQueue::queue)
			.filter((queue) -> !others.contains(queue))
			.forEach(others::add);
		stopping.forEach((queue) -> others.remove(queue.queue()));
		List<BuiltQueue> built = new ArrayList<>();
		try {
			for (QueueRecipe recipe : recipes) {
				BuiltQueue queue = new BuiltQueue(recipe, this.factory.get(), others);
				built.add(queue);
				others.add(queue.queue());
			}
			checked.run();
			built.forEach((queue) -> queue.createHandler(this.beans));
			return built;
		}
		catch (RuntimeException ex) {
			built.forEach(BuiltQueue::discard);
			throw ex;
		}
	}

	private void carryOutLogged(Change change) {
		try {
			carryOut(change);
		}
		catch (RuntimeException ex) {
			LOGGER.error("A change of queues that a handler has asked for has failed", ex);
		}
	}

	private void carryOut(Change change) {
		try {
			change.earlier().forEach(CompletableFuture::join);
			List<String> ran = change.stopping().stream().filter(BuiltQueue::isRunning).map(BuiltQueue::id).toList();
			remove(change.stopping());
			Map<String, RuntimeException> failures = new TreeMap<>();
			for (BuiltQueue queue : change.starting()) {
				try {
					start(queue, ran);
				}
				catch (RuntimeException ex) {
					failures.put(queue.id(), ex);
					restore(queue, change, ran, ex);
				}
			}
			if (!failures.isEmpty()) {
				RuntimeException cause = failures.values().iterator().next();
				throw new QueueException("Queues " + failures.keySet() + " could not start: "
						+ NestedExceptionUtils.getMostSpecificCause(cause).getMessage(), cause);
			}
		}
		finally {
			finish(change);
		}
	}

	private synchronized void finish(Change change) {
		this.unfinished.remove(change);
		change.done().complete(null);
	}

	private void remove(List<BuiltQueue> stopping) {
		Containers.stop(stopping.stream().map(BuiltQueue::container).filter(Objects::nonNull).toList());
		stopping.forEach((queue) -> queue.remove(this.registry.get()));
	}

	/**
	 * The lock keeps a container from starting while the application stops.
	 * @param ran ids of the replaced queues that were running
	 */
	private synchronized void start(BuiltQueue queue, List<String> ran) {
		this.definitions.add(queue.recipe().definition());
		queue.register(this.registry.get());
		if (this.isRunning) {
			queue.start(ran.contains(queue.id()));
		}
	}

	/**
	 * Removes a queue that could not start, and builds the one that it was to replace
	 * again. Some mistakes show only in a container, such as a deserializer that fails.
	 */
	private void restore(BuiltQueue failed, Change change, List<String> ran, RuntimeException failure) {
		remove(List.of(failed));
		List<QueueRecipe> former = change.stopping()
			.stream()
			.filter((queue) -> queue.id().equals(failed.id()))
			.map(BuiltQueue::recipe)
			.toList();
		List<BuiltQueue> restored = new ArrayList<>();
		try {
			synchronized (this) {
				// Otherwise a later change has already decided about this id.
				if (this.wanted.remove(failed.id(), failed)) {
					restored.addAll(build(former, List.of(), () -> {
					}));
					for (BuiltQueue queue : restored) {
						start(queue, ran);
						this.wanted.put(queue.id(), queue);
					}
				}
			}
		}
		catch (RuntimeException ex) {
			failure.addSuppressed(ex);
			remove(restored);
		}
	}

	/**
	 * Starts the queues that were added after Spring Kafka had started its containers.
	 */
	@Override
	public synchronized void start() {
		this.isRunning = true;
		this.wanted.values().forEach((queue) -> queue.start(false));
	}

	/** Spring Kafka stops the containers right afterwards. */
	@Override
	public synchronized void stop() {
		this.isRunning = false;
	}

	/**
	 * Spring Kafka does not wait for a container that already drains, so its handlers
	 * would outlive the application's beans.
	 */
	@Override
	public synchronized void stop(Runnable callback) {
		stop();
		Future<?> unused = CompletableFuture
			.allOf(this.unfinished.stream().map(Change::done).toArray(CompletableFuture[]::new))
			.thenRun(callback);
	}

	@Override
	public synchronized boolean isRunning() {
		return this.isRunning;
	}

	@Override
	public int getPhase() {
		return AbstractMessageListenerContainer.DEFAULT_PHASE + 1;
	}

	/** Waits for removals that still drain. */
	@Override
	public void destroy() {
		List<Change> changes;
		List<BuiltQueue> left;
		synchronized (this) {
			this.isDestroyed = true;
			changes = List.copyOf(this.unfinished);
			left = List.copyOf(this.wanted.values());
		}
		changes.forEach((change) -> change.done().join());
		left.forEach(BuiltQueue::closeHandler);
	}

	/**
	 * A change that is accepted.
	 *
	 * @param earlier the ends of the changes that must come first
	 */
	private record Change(List<BuiltQueue> stopping, List<BuiltQueue> starting, List<CompletableFuture<Void>> earlier,
			CompletableFuture<Void> done) {

		/** A removal also waits for an earlier removal of the same id. */
		static Change after(List<Change> unfinished, Collection<String> removed, List<BuiltQueue> stopping,
				List<BuiltQueue> starting) {
			Set<String> own = new HashSet<>(namesOf(Stream.concat(stopping.stream(), starting.stream())));
			removed.forEach((id) -> own.add("id " + id));
			return new Change(stopping, starting,
					unfinished.stream()
						.filter((other) -> !Collections.disjoint(own, namesOf(other.queues())))
						.map(Change::done)
						.toList(),
					new CompletableFuture<>());
		}

		private static Set<String> namesOf(Stream<BuiltQueue> queues) {
			return queues.flatMap((queue) -> Stream.of("id " + queue.id(), "group " + queue.queue().group()))
				.collect(Collectors.toSet());
		}

		Stream<BuiltQueue> queues() {
			return Stream.concat(this.stopping.stream(), this.starting.stream());
		}

	}

}
