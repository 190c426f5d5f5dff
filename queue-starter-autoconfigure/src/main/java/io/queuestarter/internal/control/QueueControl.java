package io.queuestarter.internal.control;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.commands.MarkNotes;
import io.queuestarter.internal.control.jobs.order.OwnerCheck;
import io.queuestarter.internal.control.retention.RetentionWatch;
import io.queuestarter.internal.control.topics.OldCopies;
import io.queuestarter.internal.control.topics.RepeatedMerges;
import io.queuestarter.internal.control.topics.SidePlacement;
import io.queuestarter.internal.control.topics.TopicCatalog;
import io.queuestarter.internal.control.topics.TopicMonitor;
import io.queuestarter.internal.engine.admission.LetterTurn;
import io.queuestarter.internal.engine.consumer.host.ResetPartitions;
import io.queuestarter.internal.engine.consumer.host.SkippedCopies;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueEvents;

/**
 * The background work of one queue. Three recurring tasks read the commands of operators,
 * check the topics and permissions (the "survey"), and decide with which source partition
 * each side and schedule partition is read (the "placement").
 * <p>
 * The queue knows this class only as its event listener. An event wakes the tasks that it
 * concerns, and the tasks pass their results, such as pauses and limits, to the queue.
 * <em>Thread-safe.</em>
 */
public final class QueueControl implements QueueEvents {

	private static final Duration COMMAND_READ_INTERVAL = Duration.ofSeconds(2);

	private static final Duration IDLE_COMMAND_READ_INTERVAL = Duration.ofSeconds(6);

	private final Queue queue;

	private final TopicCatalog catalog;

	private final Commands commands;

	private final IdleTracker idle;

	private final TopicMonitor topicMonitor;

	private final RepeatedMerges repeatedMerges;

	private final RetentionWatch retention;

	private final OwnerCheck ownerCheck;

	private final RecurringTask readCommands;

	private final RecurringTask surveyTopics;

	private final RecurringTask placeSidePartitions;

	QueueControl(Queue queue, TopicCatalog catalog) {
		this.queue = queue;
		this.catalog = catalog;
		this.idle = new IdleTracker(queue);
		this.repeatedMerges = new RepeatedMerges(queue);
		this.retention = new RetentionWatch(queue);
		this.ownerCheck = new OwnerCheck(queue);
		this.commands = new Commands(queue, this.idle::isLongIdle);
		this.readCommands = new RecurringTask(this::refreshCommands, queue::isClosed);

		this.surveyTopics = new RecurringTask(this::survey, queue::isClosed);
		SidePlacement placement = new SidePlacement(queue, queue.topics().sideTopics(), this.surveyTopics::wake);
		this.placeSidePartitions = new RecurringTask(placement::refresh, queue::isClosed);
		this.topicMonitor = new TopicMonitor(queue, catalog, this.commands, () -> {
			// The placement does nothing before the first survey, so it can begin now.
			if (placement.markSurveyed()) {
				this.placeSidePartitions.wake();
			}
		});
		queue.topics().sideTopics().onChange(() -> {
			this.placeSidePartitions.wake();
			this.readCommands.wake();
		});
	}

	/** Returns the control of a queue, even if the queue has been removed. */
	public static QueueControl of(Queue queue) {
		if (queue.events() instanceof QueueControl control) {
			return control;
		}
		throw new IllegalStateException("Queue '" + queue.id() + "' has no control; pass it to Queues.prepare");
	}

	/**
	 * Whether a recurring check that covers several queues may skip its current run. It
	 * may skip every other run while all of them are idle.
	 */
	public static boolean skips(Collection<Queue> queues, String check) {
		return !queues.isEmpty() && queues.stream().allMatch((queue) -> of(queue).idle.isLongIdle())
				&& of(queues.iterator().next()).idle.skips(check);
	}

	@Override
	public void topicsChanged() {
		this.idle.markBusy();
		this.topicMonitor.searchSoon();
		Stream.of(this.readCommands, this.surveyTopics, this.placeSidePartitions).forEach(RecurringTask::wake);
	}

	@Override
	public void startsFrom(Collection<TopicPartition> partitions, Map<TopicPartition, OffsetAndMetadata> commits) {
		Set<TopicPartition> resets = MarkNotes.resets(this.queue, partitions, commits);
		this.commands.keyCommands().counts().assigned(partitions);
		this.commands.keyCommands().offsetsWereReset(resets);
		if (this.commands.startsFrom(commits.values())) {
			this.readCommands.wake();
		}
		if (this.topicMonitor.startsFrom(commits, resets)) {
			this.surveyTopics.wake();
		}
	}

	@Override
	public List<SkippedCopies> copiesToSkip(Set<String> sources, boolean skipsBacklog) {
		return OldCopies.find(this.queue, sources, skipsBacklog);
	}

	@Override
	public Map<TopicPartition, OffsetAndMetadata> skipMergedCopies(ResetPartitions reset) {
		return this.repeatedMerges.skip(reset);
	}

	@Override
	public void checkLetters(List<LetterTurn> turns) {
		this.ownerCheck.add(turns);
	}

	@Override
	public void firstRecordOf(String source) {
		// With a topic pattern, the side and dead-letter topics of some sources are
		// created only after their first record. The survey creates them.
		if (!this.queue.topics().isPrepared(source)) {
			this.idle.markBusy();
			this.surveyTopics.wake();
		}
	}

	private Duration refreshCommands() {
		this.commands.refresh();
		return this.idle.isLongIdle() ? IDLE_COMMAND_READ_INTERVAL : COMMAND_READ_INTERVAL;
	}

	/**
	 * Checks whether the queue is idle, and returns whether it needs frequent background
	 * work: it is not idle, or follows a command that may expire. Call it every second.
	 */
	public boolean checkActivity() {
		if (isRunning() && this.idle.refresh(this.commands)) {
			this.readCommands.wake();
		}
		return !this.idle.isLongIdle() || !this.commands.followed().isEmpty();
	}

	/**
	 * Ends the pauses and limits that have expired. This never waits for the broker, so
	 * commands also expire while the broker is down.
	 */
	public void expireCommands() {
		if (isRunning()) {
			this.commands.apply();
		}
	}

	private boolean isRunning() {
		return this.queue.isStarted() && !this.queue.isClosed();
	}

	private Duration survey() {
		this.repeatedMerges.expire();
		return this.topicMonitor.survey(() -> this.idle.skips("survey"), this.commands.isReadable());
	}

	/**
	 * Commits offsets and commands again, so that they do not expire. Waits for the
	 * broker.
	 */
	public void renewCommits() {
		this.queue.consumers().renewCommits();
		this.commands.renew();
	}

	/**
	 * Closes a queue that has stopped or never started, while the application keeps
	 * running.
	 */
	public void discard() {
		this.queue.close();
		this.catalog.remove(this.queue);
		this.queue.releaseBreakers(this.catalog.breakers());
	}

	public Commands commands() {
		return this.commands;
	}

	public RetentionWatch retention() {
		return this.retention;
	}

	public IdleTracker idle() {
		return this.idle;
	}

	public RecurringTask readCommands() {
		return this.readCommands;
	}

	public RecurringTask checkMergedLetters() {
		return this.ownerCheck.task();
	}

	public RecurringTask surveyTopics() {
		return this.surveyTopics;
	}

	public RecurringTask placeSidePartitions() {
		return this.placeSidePartitions;
	}

}
