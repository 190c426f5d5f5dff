package io.queuestarter.internal.control.commands;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.admission.EndedRecords;
import io.queuestarter.internal.engine.admission.TenantEndDirective;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.TenantEnding;

/**
 * Carries out the commands that skip or dead-letter the records of a tenant. Each
 * instance gives its engine a directive, and adds its partitions to the
 * {@link TenantProgress} when they are done. The owner of the first source partition
 * begins the next round, and in the end removes the command. <em>Thread-safe</em>; one
 * thread calls {@link #proceed()}.
 */
public final class TenantEndings {

	/** The result of an instance that knows that an action is done. */
	public static final int DONE = TenantProgress.OVER;

	private static final Logger LOGGER = LoggerFactory.getLogger(TenantEndings.class);

	/** Time between two checks of the progress, which may ask the broker. */
	private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	private final Queue queue;

	private final Commands commands;

	private final ActionCounts counts;

	private final Runnable wake;

	/** Volatile; by tenant. */
	private volatile Map<String, Run> runs = Map.of();

	/** Volatile; the stored notes of progress, by tenant. */
	private volatile Map<String, Command> notes = Map.of();

	TenantEndings(Queue queue, Commands commands, ActionCounts counts, Runnable wake) {
		this.queue = queue;
		this.commands = commands;
		this.counts = counts;
		this.wake = wake;
	}

	/** The stored action on a tenant, which may be done, or null. */
	public @Nullable Command on(String tenant) {
		Run run = this.runs.get(tenant);
		return (run != null) ? run.stored : null;
	}

	/** The stored actions, which may be done, the oldest first. */
	public List<Command> all() {
		return this.runs.values().stream().map((run) -> run.stored).toList();
	}

	/** The number of stored actions that are not done. */
	public long running() {
		return this.runs.values().stream().filter((run) -> !isDone(run.stored)).count();
	}

	/** Whether all records of a stored action have ended, on all instances. */
	public boolean isDone(Command stored) {
		return progressOf(stored).round() == TenantProgress.OVER;
	}

	private TenantProgress progressOf(Command stored) {
		Command note = this.notes.get(TenantCommand.required(stored).tenant());
		TenantProgress progress = (note != null) ? TenantProgress.parse(TenantCommand.required(note).argument()) : null;
		long since = stored.since().toEpochMilli();
		return (progress != null && progress.sinceMillis() == since) ? progress
				: new TenantProgress(since, TenantProgress.FIRST_ROUND, Set.of());
	}

	/**
	 * Takes over the commands in force. One thread at a time.
	 * @param reset partitions whose records are meant to run again
	 */
	void follow(List<Command> inForce, Set<TopicPartition> reset) {
		Map<String, Run> next = new LinkedHashMap<>();
		byTenant(inForce, Command.Action.END_TENANT).forEach((tenant, stored) -> {
			Run run = this.runs.get(tenant);
			next.put(tenant, (run != null && run.stored.isSame(stored)) ? run
					: new Run(this.queue, stored, this.counts.of(stored)));
		});
		next.values()
			.stream()
			.filter((run) -> reset.stream().anyMatch(run.plan.ends()::containsKey))
			.forEach((run) -> run.isReset = true);
		Map<String, Command> nextNotes = byTenant(inForce, Command.Action.TENANT_PROGRESS);
		if (!next.equals(this.runs) || !nextNotes.equals(this.notes)) {
			this.runs = next;
			this.notes = nextNotes;
			this.wake.run();
		}
	}

	private static Map<String, Command> byTenant(List<Command> inForce, Command.Action action) {
		Map<String, Command> found = new LinkedHashMap<>();
		inForce.stream()
			.filter((command) -> command.action() == action)
			.forEach((command) -> found.put(TenantCommand.required(command).tenant(), command));
		return found;
	}

	Stream<TenantEndDirective> directives() {
		return this.runs.values().stream().filter((run) -> !run.isReset).map((run) -> run.directive);
	}

	/**
	 * Waits for the broker.
	 * @return for each action, when it last ended a record here
	 */
	List<Long> proceed() {
		Collection<Run> current = this.runs.values();
		QueueException failure = null;
		for (Run run : current) {
			try {
				proceed(run);
			}
			catch (QueueException ex) {
				failure = ex;
			}
		}
		if (failure == null) {
			this.queue.findings().report("actions on tenants", List.of());
		}
		else {
			this.queue.findings()
				.reportFailedCheck("actions on tenants",
						"an action on a tenant stays in force, because its progress is unknown or cannot be stored",
						failure);
		}
		for (String tenant : this.notes.keySet()) {
			if (on(tenant) == null) {
				this.commands.end(TenantCommand.target(Command.Action.TENANT_PROGRESS, tenant));
			}
		}
		return current.stream().map(Run::progressNanos).toList();
	}

	private void proceed(Run run) {
		if (run.isReset) {
			LOGGER.warn("Queue '{}' drops a command, because offsets were reset: {}", this.queue.id(),
					run.directive.why());
			remove(run);
			return;
		}
		if (!run.isLogged) {
			run.isLogged = true;
			LOGGER.warn("Queue '{}', tenant '{}': {}", this.queue.id(), Text.oneLine(run.plan.tenant()),
					run.directive.why());
		}
		this.queue.records().forEach((records) -> endInMemory(run, records));
		long now = this.queue.time().nanoTime();
		if (now - run.checkedNanos < CHECK_NANOS) {
			return;
		}
		run.checkedNanos = now;
		TenantProgress before = progressOf(run.stored);
		List<String> sources = run.plan.sources(this.queue);
		boolean leads = sources.isEmpty() || this.queue.recordsOf(new TopicPartition(sources.getFirst(), 0)) != null;
		if (before.round() == TenantProgress.OVER) {
			noteEnd(run);
			removeWhenShown(run, leads);
			return;
		}
		TenantProgress progress = before.with(doneHere(run, before));
		progress = (leads && isComplete(run, progress)) ? progress.nextRound() : progress;
		if (!progress.equals(before)) {
			store(run, progress);
		}
	}

	private boolean endInMemory(Run run, OpenRecords records) {
		return run.endings
			.computeIfAbsent(records.partition(),
					(partition) -> new TenantEnding(run.directive, this.queue.time().nanoTime()))
			.proceed(this.queue, records);
	}

	private List<TopicPartition> doneHere(Run run, TenantProgress progress) {
		if (run.round != progress.round()) {
			run.round = progress.round();
			run.searches.clear();
		}
		run.searches.values().removeIf(TenantSearch::isOutdated);
		List<String> topics = new ArrayList<>(run.plan.copyTopics(this.queue));
		topics.addAll(sourcesIn(run, progress));
		List<TopicPartition> done = new ArrayList<>();
		for (PartitionView view : this.queue.partitions()) {
			TopicPartition partition = view.partition();
			OpenRecords records = this.queue.recordsOf(partition);
			if (records != null && topics.contains(partition.topic()) && !progress.done().contains(partition)
					&& run.searches
						.computeIfAbsent(partition, (same) -> new TenantSearch(this.queue, run.directive, records))
						.isDone(view, records, () -> endInMemory(run, records))) {
				done.add(partition);
			}
		}
		return done;
	}

	private List<String> sourcesIn(Run run, TenantProgress progress) {
		return (progress.round() == TenantProgress.FIRST_ROUND) ? run.plan.sources(this.queue) : List.of();
	}

	/** Nobody may read a side or schedule partition that has no unfinished copy. */
	private boolean isComplete(Run run, TenantProgress progress) {
		TopicAdmin topics = this.queue.cluster().topics();
		if (!progress.done().containsAll(topics.partitions(sourcesIn(run, progress)))) {
			return false;
		}
		List<TopicPartition> open = new ArrayList<>(topics.partitions(run.plan.copyTopics(this.queue)));
		open.removeAll(progress.done());
		if (open.isEmpty()) {
			return true;
		}
		Map<TopicPartition, OffsetAndMetadata> commits = this.queue.cluster().groups().commits(this.queue.group());
		return topics.spans(open)
			.entrySet()
			.stream()
			.allMatch((log) -> log.getValue()
				.from(commits.getOrDefault(log.getKey(), new OffsetAndMetadata(0)).offset())
				.size() == 0);
	}

	/** Reads first, to keep what other instances have added meanwhile. */
	private void store(Run run, TenantProgress progress) {
		if (!isStillStored(run)) {
			return;
		}
		TenantProgress stored = progressOf(run.stored);
		if (stored.round() <= progress.round()) {
			TenantProgress next = (stored.round() == progress.round()) ? progress.with(stored.done()) : progress;
			this.commands.give(next.note(run.plan.tenant(), this.queue.time().brokerNow()));
		}
	}

	private void noteEnd(Run run) {
		if (!run.isEndLogged) {
			run.isEndLogged = true;
			this.counts.setDone(run.stored, true);
			LOGGER.warn("Queue '{}' has {} all planned records of tenant '{}', {} of them on this instance",
					this.queue.id(), run.plan.outcome().pastTense(), Text.oneLine(run.plan.tenant()),
					run.directive.ended().count());
		}
	}

	private void removeWhenShown(Run run, boolean leads) {
		Command note = this.notes.get(run.plan.tenant());
		if (leads && note != null && this.queue.time().brokerNow().isAfter(note.since().plus(KeyCommands.SHOWN_FOR))) {
			remove(run);
		}
	}

	private void remove(Run run) {
		if (isStillStored(run)) {
			end(run.plan.tenant());
		}
	}

	/** An operator may have cancelled or replaced it. */
	private boolean isStillStored(Run run) {
		this.commands.refresh();
		return this.runs.containsValue(run);
	}

	/** Ends the action on a tenant, on all instances. Its remaining records run. */
	public void end(String tenant) {
		this.commands.replace(Stream.of(Command.Action.END_TENANT, Command.Action.TENANT_PROGRESS)
			.map((action) -> TenantCommand.target(action, tenant))
			.toList(), List.of());
	}

	/** The ids of the actions that this instance follows, for its report. */
	Map<String, Integer> results() {
		Map<String, Integer> results = new LinkedHashMap<>();
		this.runs.values().forEach((run) -> results.put(run.stored.id(), progressOf(run.stored).round()));
		return results;
	}

	/** The state of one action on this instance. */
	private static final class Run {

		private final Command stored;

		private final TenantPlan plan;

		private final TenantEndDirective directive;

		private final Map<TopicPartition, TenantEnding> endings = new HashMap<>();

		private final Map<TopicPartition, TenantSearch> searches = new HashMap<>();

		private final long begunNanos;

		/** Volatile; whether the offsets were reset after the command. */
		private volatile boolean isReset;

		private boolean isLogged;

		private boolean isEndLogged;

		/** The round of the searches. */
		private int round;

		private long checkedNanos;

		Run(Queue queue, Command stored, EndedRecords ended) {
			this.stored = stored;
			this.plan = TenantPlan.required(stored);
			this.directive = this.plan.directive(queue, stored, ended);
			this.begunNanos = queue.time().nanoTime();
			this.checkedNanos = this.begunNanos - CHECK_NANOS;
		}

		long progressNanos() {
			return this.endings.values()
				.stream()
				.mapToLong(TenantEnding::progressNanos)
				.reduce(this.begunNanos, Math::max);
		}

	}

}
