package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.PauseMark;
import io.queuestarter.internal.engine.queue.Directives;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueTopics;

/**
 * Stores the commands of operators for one queue, and applies them on this instance:
 * pauses, limits, and {@link OneTimeCommands}.
 * <p>
 * The instance that receives a command writes it to the {@link CommandStore}, which keeps
 * it as commit metadata in Kafka. All instances read the store every few seconds. No
 * record starts before the stored commands are read, because they may contain a pause. If
 * the broker denies that read or does not support it, only the {@link MarkedPauses}
 * apply. <em>Thread-safe.</em>
 */
public final class Commands {

	private static final Logger LOGGER = LoggerFactory.getLogger(Commands.class);

	/** Usual time in which another instance completes a write that it has begun. */
	private static final long CONFIRM_MILLIS = 150;

	private static final int MAX_CONFIRMATIONS = 10;

	private final Queue queue;

	private final TimeSource time;

	/**
	 * Also serves as a lock, which is held during requests to the broker. Take it before
	 * the lock of this object.
	 */
	private final CommandStore store;

	/** Used under the lock of the store. */
	private final SideTopicAnnouncer announcer;

	/** Used under the lock of the store. */
	private final CommandMigration migration;

	/** Used under the lock of the store. */
	private final MarkNotes markNotes;

	private final BooleanSupplier isIdle;

	/** Volatile; the last known commands. Some may have expired. */
	private volatile List<Command> known = List.of();

	/** Whether a command that cannot be read may be a pause. */
	@GuardedBy("this")
	private boolean mayHidePause;

	/**
	 * The queue raises a request number whenever it needs the commands to be read again,
	 * and starts no new record until it gets that number back. This was the number when
	 * the last successful read began.
	 */
	@GuardedBy("this")
	private int answeredRequest;

	/** Volatile; whether the last {@link #refresh()} could read the commands. */
	private volatile boolean isReadable;

	/**
	 * Volatile; whether a newly assigned partition had the mark of a pause, and the
	 * commands have not been read since.
	 */
	private volatile boolean expectsPause;

	/** The pauses and limits that were last passed to the queue. */
	@GuardedBy("this")
	private List<Command> followed = List.of();

	private final OneTimeCommands oneTimeCommands;

	private final KeyCommands keyCommands;

	/** Volatile; called after the stored commands have changed. */
	private volatile Runnable listener = () -> {
	};

	public Commands(Queue queue, BooleanSupplier isIdle) {
		QueueTopics topics = queue.topics();
		this.queue = queue;
		this.time = queue.time();
		this.isIdle = isIdle;
		this.oneTimeCommands = new OneTimeCommands(queue);
		this.keyCommands = new KeyCommands(queue, this);
		CommandPartitions commandPartitions = new CommandPartitions(queue.id(), topics::consumes, topics.sideTopics(),
				this::partitionOfTarget, queue::cluster);
		this.store = new CommandStore(queue.group(), commandPartitions, this.time, queue.randomness());
		this.announcer = new SideTopicAnnouncer(topics, commandPartitions);
		this.markNotes = new MarkNotes(queue, commandPartitions);
		this.migration = new CommandMigration(this.store, commandPartitions, this.time);
	}

	public boolean isReadable() {
		return this.isReadable;
	}

	/**
	 * Notes the commits of newly assigned partitions. If one has the mark of a pause, no
	 * new record starts until the next {@link #refresh()}.
	 * @return whether that is so
	 */
	public boolean startsFrom(Collection<OffsetAndMetadata> commits) {
		boolean isMarked = commits.stream()
			.anyMatch(
					(commit) -> commit != null && !AckedSetText.pausesIn(commit.offset(), commit.metadata()).isEmpty());
		if (isMarked) {
			this.expectsPause = true;
			this.queue.pausesAndLimits().requestAgain();
		}
		return isMarked;
	}

	/** The pauses in force, for the queue, its lanes and its partitions. */
	public List<Command> pauses() {
		return inForce(Command.Action.PAUSE);
	}

	/** The changes of {@link LiveSetting settings} that are in force. */
	public List<Command> limits() {
		return inForce(Command.Action.LIMIT);
	}

	/** The pauses and rates of tenants that are in force, as {@link TenantCommand}. */
	public List<Command> ofTenants() {
		return Stream.of(Command.Action.PAUSE_TENANT, Command.Action.LIMIT_TENANT)
			.flatMap((action) -> inForce(action).stream())
			.toList();
	}

	/** The stored notes on topics whose copies are missing. */
	public List<MissingTopic> missingTopics() {
		return this.known.stream().flatMap(MissingTopic::in).toList();
	}

	private List<Command> inForce(Command.Action action) {
		Instant now = this.time.brokerNow();
		return this.known.stream().filter((command) -> command.action() == action && !command.isOver(now)).toList();
	}

	/** The pauses and limits that this instance has applied to its lanes. */
	public synchronized List<Command> followed() {
		return this.followed;
	}

	public OneTimeCommands oneTimeCommands() {
		return this.oneTimeCommands;
	}

	public KeyCommands keyCommands() {
		return this.keyCommands;
	}

	/** What has come of the commands that this instance carries out, by id. */
	public Map<String, Integer> results() {
		Map<String, Integer> results = new LinkedHashMap<>(this.oneTimeCommands.results());
		results.putAll(this.keyCommands.results());
		return results;
	}

	/**
	 * Reads the commands if other instances work on an action on keys or on a tenant that
	 * this instance has not read yet.
	 * @param resultIds the ids of their {@link #results()}
	 */
	public void refreshIfBehind(Stream<String> resultIds) {
		Set<String> ids = this.known.stream().map(Command::id).collect(Collectors.toSet());
		if (resultIds.filter((id) -> !ids.contains(id))
			.map(Command::targetOf)
			.anyMatch((target) -> KeysCommand.partitionOf(target) != null
					|| target.endsWith("/" + Command.Action.END_TENANT.id()))) {
			refresh();
		}
	}

	/**
	 * The short id of the source topic for which a command is stored, or empty if the
	 * command has ended.
	 */
	String topicIdOf(Command command) {
		synchronized (this.store) {
			return this.store.metadataByPartition()
				.values()
				.stream()
				.filter((metadata) -> metadata.has(command.target(), this.time.brokerNow()))
				.flatMap((metadata) -> Stream.ofNullable(metadata.source()))
				.map((source) -> Origin.shortId(source.identity()))
				.findFirst()
				.orElse("");
		}
	}

	/** Tells the listener of a new result. */
	void changed() {
		this.listener.run();
	}

	/**
	 * Sets the listener that is called after this instance has applied changed commands,
	 * so that it can send its report at once. The listener must not block.
	 */
	public void onChange(Runnable changed) {
		this.listener = changed;
	}

	/**
	 * Gives a command to all instances. It replaces an earlier command with the same
	 * target.
	 * @throws QueueException if the broker did not accept or confirm it
	 */
	public void give(Command command) {
		replace(List.of(), List.of(command));
	}

	/**
	 * Ends a pause or another command on all instances.
	 * @throws QueueException if the broker did not accept or confirm the change
	 */
	public void end(String target) {
		replace(List.of(target), List.of());
	}

	/**
	 * Ends and gives several commands, and reads them back after a moment, because
	 * another instance may have overwritten them. If a slower instance overwrites them
	 * even later, the next {@link #refresh()} repairs that.
	 * @param ended the targets of the commands to end
	 * @throws QueueException if the broker did not accept or confirm a change
	 */
	public void replace(List<String> ended, List<Command> added) {
		synchronized (this.store) {
			ended.forEach((target) -> this.store.change(target, List.of()));
			for (int stored = 0; stored < added.size(); stored++) {
				try {
					store(added.get(stored));
				}
				catch (QueueException ex) {
					if (stored == 0) {
						throw ex;
					}
					throw new UnconfirmedException("Only " + stored + " of the " + added.size()
							+ " parts of the command are stored, and are carried out. " + ex.getMessage(), ex);
				}
			}
			applyStored();
		}
		for (int round = 0; round < MAX_CONFIRMATIONS; round++) {
			if (isConfirmed()) {
				return;
			}
		}
		throw new UnconfirmedException("Other instances keep changing the commands of queue '" + this.queue.id()
				+ "'; this command may not be in force", null);
	}

	private void store(Command command) {
		this.store.change(command.target(), List.of(command));
		if (!this.store.commands().contains(command)) {
			LOGGER.info("Queue '{}' stores this command with a shorter text: {}", this.queue.id(), command);
		}
	}

	/**
	 * Waits a moment, and reads the commands back. Returns false if something was
	 * overwritten and had to be written again, because that write needs a confirmation
	 * too.
	 */
	private boolean isConfirmed() {
		// The wait is random, so that two instances do not repair at the same time.
		this.time.sleep(this.queue.randomness().millisBetween(CONFIRM_MILLIS, 2 * CONFIRM_MILLIS));
		if (Thread.currentThread().isInterrupted()) {
			throw new UnconfirmedException("The command was stored, but the wait for other instances was interrupted",
					null);
		}
		try {
			synchronized (this.store) {
				this.store.read();
				applyStored();
				return !this.store.repair();
			}
		}
		catch (ClusterException ex) {
			throw new UnconfirmedException("The command was stored, but may not hold. " + ex.getMessage(), ex);
		}
	}

	private void applyStored() {
		this.announcer.learn(this.store);
		applyCommands(this.store.commands(), this.store.mayHidePause());
		this.queue.findings()
			.report("missing topics", missingTopics().stream().map((note) -> note.finding(this.queue)).toList());
		this.queue.findings()
			.report("unreadable commands", Finding.Kind.STATE_UNREADABLE, this.store.unreadable().stream());
	}

	/**
	 * Reads the stored commands, applies them, and writes overwritten changes again.
	 * Waits for the broker.
	 */
	public void refresh() {
		synchronized (this.store) {
			int request = this.queue.pausesAndLimits().request();
			try {
				if (!followStore(request) && !this.queue.pausesAndLimits().areKnown()) {
					addPauses(new MarkedPauses(this.queue).withoutControlGroup());
					markRequestAnswered(request);
				}
				this.queue.findings().report("commands", List.of());
			}
			catch (QueueException ex) {
				this.queue.findings()
					.reportFailedCheck("commands",
							this.queue.pausesAndLimits().areKnown() ? "commands of operators do not reach this instance"
									: "no new record starts until the stored commands of operators are read",
							ex);
			}
		}
	}

	/**
	 * Returns false if the broker denies a request or does not support it. That is no
	 * failure, because the permissions of a plain listener must be enough. TopicSurvey
	 * reports the missing permission.
	 */
	private boolean followStore(int request) {
		try {
			Map<TopicPartition, Long> ends = ownEnds();
			this.store.read();
			advance(ends);
			storeHiddenPauses();
			this.isReadable = true;
			applyStored();
			markRequestAnswered(request);
			this.store.repair();
			this.announcer.announceNew(this.store);
			this.markNotes.addOwn(this.store);
			return true;
		}
		catch (QueueException ex) {
			this.isReadable = false;
			if (ex instanceof ClusterException cause && (cause.isDenied() || cause.isUnsupported())) {
				return false;
			}
			throw ex;
		}
	}

	/**
	 * Stores the marked pauses again if no commit of the control group is visible. A
	 * pause that was ended leaves an empty commit.
	 */
	private void storeHiddenPauses() {
		if (!this.expectsPause) {
			return;
		}
		if (this.store.metadataByPartition().isEmpty()) {
			new MarkedPauses(this.queue).behindDeniedSideTopic()
				.forEach((pause) -> this.store.change(pause.target(), List.of(pause)));
		}
		this.expectsPause = false;
	}

	/** Adds pauses for targets that have none, until the store can be read. */
	private synchronized void addPauses(List<Command> marked) {
		Set<String> paused = pauses().stream().map(Command::target).collect(Collectors.toSet());
		this.known = Stream
			.concat(this.known.stream(), marked.stream().filter((pause) -> !paused.contains(pause.target())))
			.toList();
	}

	private synchronized void markRequestAnswered(int request) {
		if (this.answeredRequest != request) {
			this.answeredRequest = request;
			apply();
		}
	}

	/**
	 * The end offsets of this instance's partitions that store commands. Their commits
	 * are moved there, so that they show no lag. Between renewals, only the owner of a
	 * partition does that. An idle queue, or a queue that cannot read its commands, saves
	 * the request.
	 */
	private Map<TopicPartition, Long> ownEnds() {
		return (this.isIdle.getAsBoolean() || !this.isReadable) ? Map.of()
				: this.store.commits().ends((partition) -> this.queue.recordsOf(partition) != null);
	}

	private void advance(Map<TopicPartition, Long> ends) {
		try {
			this.store.commits().advance(ends);
		}
		catch (ClusterException ex) {
			LOGGER.debug("The commands of queue '{}' show lag; the next renewal reports why", this.queue.id(), ex);
		}
	}

	/**
	 * Keeps the stored commands from expiring, and continues to move them from source
	 * topics to side topics. Does nothing if the queue is known to have no such commits.
	 * Waits for the broker.
	 */
	public void renew() {
		synchronized (this.store) {
			if (!this.isReadable || !this.store.metadataByPartition().isEmpty()) {
				this.store.renew();
				this.migration.proceed();
			}
		}
	}

	/**
	 * The partition that a target names. For other targets, such as a lane, it is any
	 * source partition, or null if none is known.
	 */
	private @Nullable TopicPartition partitionOfTarget(String target) {
		TopicPartition ofKey = KeysCommand.partitionOf(target);
		TopicPartition partition = (ofKey != null) ? ofKey : Command.partitionOf(target);
		// The name of a lane, such as eu-1, can look like a partition.
		if (partition != null && this.queue.engines().stream().noneMatch((engine) -> engine.lane().equals(target))) {
			return partition;
		}
		String any = this.queue.topics().anySource();
		return (any != null) ? new TopicPartition(any, 0) : null;
	}

	/** Applies the stored commands. */
	private synchronized void applyCommands(List<Command> found, boolean mayBePaused) {
		this.mayHidePause = mayBePaused;
		boolean isNew = !OrderedCopy.of(found).equals(OrderedCopy.of(this.known));
		this.known = found;
		apply();
		this.oneTimeCommands.carryOutNew(found);
		if (isNew) {
			this.listener.run();
		}
	}

	/**
	 * Passes the pauses and limits in force to the queue. Call it regularly, so that they
	 * expire on time.
	 */
	public synchronized void apply() {
		List<Command> pauses = pauses();
		List<Command> limits = limits();
		List<Command> ofTenants = ofTenants();
		List<Command> inForce = Stream.of(pauses, limits, ofTenants).flatMap(List::stream).toList();
		Set<String> paused = pauses.stream().map(Command::target).collect(Collectors.toCollection(HashSet::new));
		Map<String, PauseMark> marks = new LinkedHashMap<>();
		pauses.forEach((pause) -> marks.put(pause.target(), PauseMark.of(pause.target(), pause.until())));
		// A mark cannot name a tenant. An instance that has only the marks must not run
		// a paused tenant, so it pauses the whole queue.
		ofTenants.stream()
			.filter((command) -> command.action() == Command.Action.PAUSE_TENANT)
			.forEach((pause) -> marks.merge("", PauseMark.of("", pause.until()), PauseMark::longer));
		// The empty target pauses the whole queue.
		if (this.mayHidePause) {
			paused.add("");
		}
		this.keyCommands.follow(this.known, this.time.brokerNow());
		// The pauses first, because a key becomes known before its pause ends.
		this.keyCommands.partitionsToPause().forEach(paused::add);
		this.queue.pausesAndLimits()
			.applyDirectives(new Directives(this.answeredRequest, paused, marks,
					this.queue.engines()
						.stream()
						.collect(Collectors.toMap(LaneEngine::lane, (engine) -> LiveSetting.limitsOf(engine, limits))),
					this.keyCommands.directives(), TenantCommand.directives(ofTenants)));
		List<Command> before = this.followed;
		this.followed = inForce;
		inForce.stream()
			.filter((added) -> before.stream().noneMatch(added::isSame))
			.forEach((added) -> LOGGER.warn("Queue '{}': {}", this.queue.id(), added));
		before.stream()
			.filter((ended) -> inForce.stream().noneMatch(ended::isSame))
			.forEach((ended) -> LOGGER.info("Queue '{}': {} ended ({})", this.queue.id(), ended.action().id(), ended));
	}

}
