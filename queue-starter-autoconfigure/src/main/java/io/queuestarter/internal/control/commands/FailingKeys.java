package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.admission.KeyDirective;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.journal.OperatorAction;
import io.queuestarter.internal.engine.queue.KeyEnding;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * This instance's part of an action on all failing keys (ADR 19). When an operator asks
 * for a plan, it remembers the keys that fail here, and the ends of their partitions. A
 * {@link FailingKeysCommand} then covers exactly those. The keys are not stored, so
 * another owner leaves them alone. A plan also takes over the unfinished keys of a
 * running action, because that may wait for keys that have failed since.
 * <em>Thread-safe</em>; one thread calls {@link #proceed}.
 */
final class FailingKeys {

	private static final Logger LOGGER = LoggerFactory.getLogger(FailingKeys.class);

	/** A little longer than the id of a plan is valid. */
	private static final Duration PLANS_KEPT_FOR = Duration.ofMinutes(11);

	private static final int MAX_PLANS = 10;

	private final Queue queue;

	private final Commands commands;

	/** By the time of the command that asked for each. */
	private final Map<Long, Plan> plans = new ConcurrentHashMap<>();

	/** Volatile; the plan that an operator waits for, or null. */
	private volatile @Nullable Plan asked;

	/** Volatile; null unless the stored command has keys of this instance. */
	private volatile @Nullable Part part;

	FailingKeys(Queue queue, Commands commands) {
		this.queue = queue;
		this.commands = commands;
	}

	/**
	 * Takes over the commands in force, and returns whether there is new work. One thread
	 * at a time.
	 * @param reset partitions whose records are meant to run again
	 */
	boolean follow(List<Command> inForce, Set<TopicPartition> reset, Instant now) {
		Plan askedBefore = this.asked;
		Part before = this.part;
		Command request = null;
		Part next = null;
		for (Command stored : inForce) {
			FailingKeysCommand command = FailingKeysCommand.of(stored);
			if (command != null) {
				next = (before != null && before.stored.isSame(stored)) ? before : begin(stored, command);
			}
			else if (stored.target().equals(FailingKeysCommand.PLAN)) {
				request = stored;
			}
		}
		Plan plan = (request != null) ? planFor(request, next) : null;
		this.plans.keySet()
			.removeIf((millis) -> millis < now.minus(PLANS_KEPT_FOR).toEpochMilli()
					|| this.plans.keySet().stream().filter((other) -> other > millis).count() >= MAX_PLANS);
		Stream.concat(this.plans.values().stream(), Stream.ofNullable(next).map((each) -> each.plan))
			.forEach((each) -> each.reset.addAll(reset));
		this.asked = plan;
		this.part = next;
		return plan != askedBefore || next != before;
	}

	private Plan planFor(Command request, @Nullable Part running) {
		return this.plans.computeIfAbsent(request.since().toEpochMilli(), (millis) -> new Plan(request,
				failingKeys(request), (running != null) ? List.copyOf(running.open) : List.of()));
	}

	private List<Key> failingKeys(Command request) {
		boolean needsLetters = request.action().keyOutcome() == KeyOutcome.DEAD_LETTER;
		return this.queue.records()
			.stream()
			.flatMap((records) -> records.failingKeys().stream())
			.filter((first) -> !needsLetters || this.queue.lanes().admission().deadLetterOf(first) != null)
			.map((first) -> new Key(first.source(), Objects.requireNonNull(first.orderKey()), first.context().lane(),
					first.offset()))
			.toList();
	}

	/** A plan that was never counted is not executed. */
	private @Nullable Part begin(Command stored, FailingKeysCommand command) {
		Plan plan = this.plans.remove(command.planMillis());
		Ends ends = (plan != null) ? plan.ends : null;
		if (plan == null || ends == null || plan.size() == 0) {
			return null;
		}
		String why = Text.oneLine(
				"all failing keys " + command.outcome().pastTense() + " by " + stored.by() + ": " + stored.reason());
		OperatorAction action = new OperatorAction(stored.since(), stored.by(), stored.reason(), null, null);
		Part begun = new Part(stored, plan,
				Integer.toUnsignedString(this.queue.randomness().generator().nextInt(), Character.MAX_RADIX));
		// What was cancelled or reset since the plan stays so.
		Set<KeyDirective> inForce = directives().collect(Collectors.toSet());
		for (KeyEnding ending : plan.takenOver) {
			if (inForce.contains(ending.directive())) {
				begun.endings.add(ending);
			}
			else if (ending.state() == KeyEnding.State.DONE) {
				begun.spared++;
			}
		}
		Map<TopicPartition, List<Key>> byPartition = plan.keys.stream()
			.collect(Collectors.groupingBy(Key::partition, LinkedHashMap::new, Collectors.toList()));
		byPartition.forEach((partition, keys) -> {
			OpenRecords records = this.queue.recordsOf(partition);
			// Only the owner can tell whether a key has recovered since the plan.
			if (records != null && !records.isRevoked() && !plan.reset.contains(partition)) {
				Set<Long> failing = records.failingKeys().stream().map(Delivery::offset).collect(Collectors.toSet());
				for (Key key : keys) {
					if (failing.contains(key.failedOffset())) {
						begun.endings.add(new KeyEnding(
								new KeyDirective(partition, key.orderKey(), key.lane(), 0,
										ends.offsets().getOrDefault(partition, 0L) - 1, ends.latestMillis(),
										ends.nowMillis(), command.outcome(), action, why),
								this.queue.time().nanoTime()));
					}
					else if (records.hasRead(key.failedOffset()) && records.find(key.failedOffset()) == null) {
						begun.spared++;
					}
				}
			}
		});
		begun.open.addAll(begun.endings);
		begun.progressNanos = this.queue.time().nanoTime();
		LOGGER.warn("Queue '{}': {}. This instance has {} of them", this.queue.id(), why, begun.endings.size());
		return begun;
	}

	Stream<KeyDirective> directives() {
		return Stream.ofNullable(this.part)
			.filter((each) -> !each.isOver)
			.flatMap((each) -> each.endings.stream()
				.map(KeyEnding::directive)
				.filter((directive) -> !each.plan.reset.contains(directive.partition())));
	}

	/** Adds the number of planned keys, and that of finished keys. */
	void addResults(Map<String, Integer> results) {
		Plan plan = this.asked;
		if (plan != null && plan.ends != null) {
			results.put(plan.request.id(), plan.size());
		}
		Part current = this.part;
		if (current != null) {
			results.put(current.stored.id() + current.name, current.finished);
		}
	}

	/**
	 * Completes a plan, and ends records. Waits for the broker.
	 * @param commitTime how long the directives stay after the last record has ended
	 * @return when it last made progress, or {@code null} if it has no work
	 */
	@Nullable Long proceed(Duration commitTime) {
		Plan plan = this.asked;
		if (plan != null && plan.ends == null) {
			plan.ends = readEnds(plan);
			this.commands.changed();
		}
		Part current = this.part;
		if (current == null) {
			return null;
		}
		current.open.removeIf((ending) -> current.plan.reset.contains(ending.directive().partition()));
		KeyEnding.proceed(this.queue, current.open);
		int before = current.open.size();
		current.open.removeIf((ending) -> ending.state() == KeyEnding.State.DONE);
		current.done += before - current.open.size();
		long now = this.queue.time().nanoTime();
		if (current.finished != current.spared + current.done) {
			current.finished = current.spared + current.done;
			current.progressNanos = now;
			this.commands.changed();
		}
		current.open
			.forEach((ending) -> current.progressNanos = Math.max(current.progressNanos, ending.progressNanos()));
		if (current.open.stream().allMatch((ending) -> ending.state() == KeyEnding.State.ELSEWHERE)
				&& now - current.progressNanos >= commitTime.toNanos()) {
			end(current);
		}
		return current.progressNanos;
	}

	private Ends readEnds(Plan plan) {
		List<TopicPartition> partitions = plan.keys.stream().map(Key::partition).distinct().toList();
		if (partitions.isEmpty()) {
			return new Ends(Map.of(), 0, 0);
		}
		TopicAdmin topics = this.queue.cluster().topics();
		Map<TopicPartition, Long> offsets = topics.offsets(partitions, OffsetSpec.latest());
		// The clocks of producers may be ahead.
		Instant now = this.queue.time().brokerNow();
		return new Ends(offsets, topics.latestTimestamp(partitions).filter(now::isBefore).orElse(now).toEpochMilli(),
				now.toEpochMilli());
	}

	/** Stores the result, and does so again if another instance has overwritten it. */
	private void end(Part ended) {
		if (!ended.isOver) {
			ended.isOver = true;
			ended.open.clear();
			LOGGER.warn("Queue '{}' has finished {} of the {} failing keys that this instance had", this.queue.id(),
					ended.finished, ended.plan.size());
		}
		this.commands.amend(ended.stored, (stored) -> {
			FailingKeysCommand command = Objects.requireNonNull(FailingKeysCommand.of(stored));
			return command.finished().containsKey(ended.name) ? stored
					: command.withPart(stored, ended.name, ended.finished, this.queue.time().brokerNow());
		});
	}

	/** It does not refer to the record, which may end long before the plan. */
	private record Key(TopicPartition partition, Object orderKey, String lane, long failedOffset) {
	}

	private record Ends(Map<TopicPartition, Long> offsets, long latestMillis, long nowMillis) {
	}

	/** The keys that failed here when an operator asked for a plan. */
	private static final class Plan {

		private final Command request;

		private final List<Key> keys;

		/** The unfinished keys of the action that was running. */
		private final List<KeyEnding> takenOver;

		private final Set<TopicPartition> reset = ConcurrentHashMap.newKeySet();

		/** Volatile; null until the broker has answered. */
		private volatile @Nullable Ends ends;

		Plan(Command request, List<Key> keys, List<KeyEnding> takenOver) {
			this.request = request;
			this.keys = keys;
			this.takenOver = takenOver;
		}

		int size() {
			return this.keys.size() + this.takenOver.size();
		}

	}

	/** Once it is published, only the thread that calls {@link #proceed} changes it. */
	private static final class Part {

		private final Command stored;

		private final Plan plan;

		private final String name;

		private final List<KeyEnding> endings = new ArrayList<>();

		private final List<KeyEnding> open = new CopyOnWriteArrayList<>();

		/** Number of keys whose failing record had ended before the command came. */
		private int spared;

		private int done;

		private long progressNanos;

		/** Volatile; for reports. */
		private volatile int finished;

		/** Volatile; whether its directives have ended. */
		private volatile boolean isOver;

		Part(Command stored, Plan plan, String name) {
			this.stored = stored;
			this.plan = plan;
			this.name = name;
		}

	}

}
