package io.queuestarter.internal.engine.copies;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.Compression;
import io.queuestarter.internal.base.cluster.CopyProducers;
import io.queuestarter.internal.base.cluster.WriteWindow;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.setting.TooLarge;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.copies.PendingCopy.Form;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.CopyRecord;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.journal.RecordJournal;

/**
 * Writes the copies of one queue to its dead-letter, side and schedule topics, and to the
 * topics of other lanes. A record is settled only when the broker has acknowledged its
 * copy. Queues of one cluster share the producers.
 * <p>
 * Each topic has a {@link TopicBacklog}. There, a copy is "queued" while the "window" of
 * unacknowledged bytes is full, and "held" while the topic fails. A "pause" is the
 * topic's retry delay. <em>Thread-safe.</em>
 */
/*
 * Threads: one writer thread does all writes, retries and topic checks. It may block in
 * the producer or in a topic check, so workers, timer and consumer threads never do.
 * Writes are asynchronous. The producer's callback settles acknowledged records and
 * returns failed ones to the writer thread. State that both threads change, or that
 * operators read, is atomic or volatile.
 *
 * Failed writes: most failures concern the topic, for example a missing topic, a missing
 * permission or too few replicas. So all records for that topic wait for one retry delay.
 * Other topics are not affected. A write without an answer has not failed; see
 * UnansweredWrites.
 *
 * Records that are too large, or that the broker refuses, concern only themselves. A
 * record that is too large is written again compressed, and then without exception
 * message and stack trace. If that fails too, it waits alone, as a refused record does.
 * Other records of a refused batch are written again.
 *
 * A failed move to a side or schedule topic never makes a dead letter. The record runs
 * from its own partition once it is due, unless it must run on another instance.
 */
public final class KafkaCopyWriter implements CopyWriter, AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(KafkaCopyWriter.class);

	/** A copy relies on a check of its topic for at most this long. */
	private static final long RECHECK_NANOS = TimeUnit.SECONDS.toNanos(2);

	private final CopySettings settings;

	private final Supplier<CopyProducers> producers;

	private final CopyTopics topics;

	private final ScheduledExecutorService thread;

	/** Stops the thread if it is the writer's own. */
	private final Runnable stop;

	private final LogLimit movedLogLimit;

	private final RefusedCopies oversized = new RefusedCopies("too large for");

	private final RefusedCopies refused = new RefusedCopies("refused by");

	private final RefusedMoves refusedMoves;

	private final LogLimit refusalLogLimit;

	private final TimeSource time;

	/** By topic; only the writer thread adds entries. */
	private final Map<String, TopicBacklog> backlogs = new ConcurrentHashMap<>();

	/**
	 * When each topic was last checked or created, unless it has failed since. Writer
	 * thread only.
	 */
	private final Map<String, Long> ensured = new HashMap<>();

	private final ProducerRenewal renewal;

	private final RecordJournal journal = new RecordJournal();

	private final CopyCounts counts = new CopyCounts(this.journal);

	/** Volatile; set before the queue starts. */
	private volatile @Nullable String listenerGroup;

	/**
	 * Creates a writer that may share its thread.
	 * @param timer runs its tasks one after the other; if it is {@code null}, the writer
	 * creates a thread of its own
	 */
	public KafkaCopyWriter(CopySettings settings, Supplier<CopyProducers> producers, CopyTopics topics, TimeSource time,
			QueueThreads threads, @Nullable ScheduledExecutorService timer) {
		this.settings = settings;
		this.producers = producers;
		this.renewal = new ProducerRenewal(settings.queueId(), producers);
		this.topics = topics;
		this.time = time;
		this.refusedMoves = new RefusedMoves(time, settings.maxPause(), (task, delay) -> schedule(task, delay, null));
		this.movedLogLimit = new LogLimit(time::nanoTime);
		this.refusalLogLimit = new LogLimit(time::nanoTime);
		this.thread = (timer != null) ? timer
				: newThread(threads.named("queue-" + settings.queueId() + "-dead-letters"));
		this.stop = (timer != null) ? () -> {
		} : this.thread::shutdownNow;
	}

	private static ScheduledExecutorService newThread(ThreadFactory factory) {
		ScheduledThreadPoolExecutor executor = new ScheduledThreadPoolExecutor(1, factory);
		executor.setKeepAliveTime(30, TimeUnit.SECONDS);
		executor.allowCoreThreadTimeOut(true);
		return executor;
	}

	@Override
	public void publish(Delivery delivery, Failure failure, Destination destination) {
		if (!destination.kind().isRead) {
			delivery.waits().noteWait(WaitReason.DEAD_LETTER, Delivery.NOT_KNOWN);
		}
		publish(PendingCopy.of(delivery, failure, destination, null));
	}

	@Override
	public void offer(Delivery delivery, Failure failure, Destination destination, Runnable otherwise) {
		publish(PendingCopy.of(delivery, failure, destination, otherwise));
	}

	private void publish(PendingCopy copy) {
		Delivery delivery = copy.delivery();
		// The position of the copy will not show this doubt.
		if (copy.destination().kind().isRead && delivery.offset() < delivery.range().ranges().possiblyRunEnd()) {
			journal().add(delivery, RecordEvent.Kind.MAY_HAVE_RUN);
		}
		Runnable uncount = this.counts.countPending(copy);
		delivery.onRelease(() -> {
			copy.withdrawn().set(true);
			this.oversized.remove(delivery);
			this.refused.remove(delivery);
			uncount.run();
		});
		execute(() -> {
			if (!backlog(copy).queue(copy)) {
				send(copy);
			}
		}, copy);
	}

	private void sendQueued(TopicBacklog backlog) {
		try {
			for (PendingCopy next = backlog.next(); next != null; next = backlog.next()) {
				send(next);
			}
		}
		catch (RuntimeException | Error ex) {
			// Nothing else would send the remaining copies.
			execute(() -> sendQueued(backlog), null);
			throw ex;
		}
	}

	private void send(PendingCopy copy) {
		send(copy, Form.FULL, Compression.CONFIGURED);
	}

	private void send(PendingCopy copy, Form form, Compression compression) {
		Delivery delivery = copy.delivery();
		// The record was only moving in order to wait, and that wait is over. So it runs
		// on this instance instead of waiting for a failing topic.
		if (isFailing(copy.destination().topic()) && copy.isDue(this.time)) {
			copy.runHereInstead(this.time.nanoTime());
			return;
		}
		if (backlog(copy).holdsBack(copy)) {
			hold(copy);
			return;
		}
		ConsumerRecord<byte[], byte[]> record = copy.beginWrite();
		if (record == null) {
			this.oversized.remove(delivery);
			this.refused.remove(delivery);
			return;
		}
		String topic = copy.destination().topic();
		try {
			ensure(delivery.range().role().source(), topic, copy.destination().kind());
			Producer<byte[], byte[]> producer = this.producers.get().of(topic, compression);
			ProducerRecord<byte[], byte[]> written = copy.toProducerRecord(record, form, this.settings,
					() -> producer.partitionsFor(topic).size(), backlog(copy).timestamps().next(), this.time);
			addListenerHeader(copy, written.headers());
			write(producer, written, copy, form, compression);
		}
		catch (Throwable ex) {
			failed(copy, form, compression, ex);
		}
	}

	private void write(Producer<byte[], byte[]> producer, ProducerRecord<byte[], byte[]> record, PendingCopy copy,
			Form form, Compression compression) {
		TopicBacklog backlog = backlog(copy);
		long bytes = WriteWindow.sizeOf(record);
		// The producer may accept the record, throw, and still run the callback later.
		AtomicBoolean isAnswered = new AtomicBoolean();
		backlog.window().sent(bytes);
		if (backlog.unanswered().isEmpty()) {
			String source = copy.delivery().range().role().source();
			Destination.Kind kind = copy.destination().kind();
			schedule(() -> checkUnanswered(backlog, source, kind), UnansweredWrites.INTERVAL, null);
		}
		Runnable uncount = backlog.unanswered().add(this.time.nanoTime());
		try {
			producer.send(new CopyRecord(record), (metadata, error) -> {
				if (!isAnswered.getAndSet(true)) {
					if (error != null) {
						execute(() -> failed(copy, form, compression, error), copy);
					}
					uncount.run();
					answered(backlog, bytes, error == null);
				}
				if (error == null) {
					acknowledged(copy, form);
				}
			});
		}
		catch (Throwable ex) {
			if (!isAnswered.getAndSet(true)) {
				uncount.run();
				answered(backlog, bytes, false);
				throw ex;
			}
		}
	}

	private void answered(TopicBacklog backlog, long bytes, boolean isWritten) {
		if (backlog.window().answered(bytes, isWritten)) {
			execute(() -> sendQueued(backlog), null);
		}
	}

	/**
	 * Checks every second whether a topic's writes are overdue, which they are after 15
	 * seconds without an answer. It repeats itself while there are unanswered writes.
	 */
	private void checkUnanswered(TopicBacklog backlog, String source, Destination.Kind kind) {
		UnansweredWrites writes = backlog.unanswered();
		boolean wasOverdue = writes.isOverdue();
		if (writes.refresh(this.time.nanoTime())) {
			reportOverdue(source, backlog.topic(), kind);
		}
		if (!writes.isEmpty()) {
			schedule(() -> checkUnanswered(backlog, source, kind), UnansweredWrites.INTERVAL, null);
		}
		// Copies that are held because of overdue writes have no retry delay whose end
		// would send them, so they are checked here.
		if ((wasOverdue || writes.isOverdue()) && !backlog.isPausing()) {
			resume(backlog);
		}
		this.renewal.renewIfStuck(backlog, this.time.nanoTime());
	}

	/** The topic may have been deleted, so it is checked and created again. */
	private void reportOverdue(String source, String topic, Destination.Kind kind) {
		this.counts.countFailedWrite();
		LOGGER.error(
				"Records of queue '{}' could not be written to '{}' for {} s; {} wait in memory, and the producer keeps trying",
				this.settings.queueId(), topic, UnansweredWrites.OVERDUE.toSeconds(),
				this.counts.waiting() + this.counts.moving());
		try {
			this.ensured.remove(topic);
			ensure(source, topic, kind);
		}
		catch (Exception ex) {
			LOGGER.debug("'{}' could not be checked; the survey and the next write report why", topic, ex);
		}
	}

	/** Keeps a copy until the retry delay of its topic ends. */
	private void hold(PendingCopy copy) {
		backlog(copy).hold(copy);
		copy.hold();
	}

	private TopicBacklog backlog(PendingCopy copy) {
		return this.backlogs.computeIfAbsent(copy.destination().topic(), (topic) -> new TopicBacklog(topic, this.time));
	}

	/** Settles the record whose copy the broker has stored. Producer thread. */
	private void acknowledged(PendingCopy copy, Form form) {
		if (copy.destination().kind().isRead) {
			this.settings.onWritten().accept(copy.destination().topic());
		}
		if (!copy.settle()) {
			return;
		}
		// Runs the action that publish() has set, so that the copy no longer counts as
		// pending.
		copy.delivery().runReleaseAction();
		backlog(copy).written();
		this.counts.countWritten(copy);
		if (copy.destination().kind().isRead) {
			return;
		}
		copy.log()
			.run(() -> this.movedLogLimit.warn(LOGGER, "Queue '{}': {} moved to '{}'{} after {} {}: {}, {}",
					this.settings.queueId(), copy.delivery().toString(), copy.destination().topic(), form.text,
					copy.failure().attempts(), (copy.failure().attempts() == 1) ? "attempt" : "attempts",
					copy.failure().reason().tag(), Errors.describe(copy.failure().error())));
	}

	/**
	 * Decides what follows a failed write. The first case that applies decides:
	 * <ol>
	 * <li>If another compression may help, it is tried at once.</li>
	 * <li>If the copy is too large or refused, an optional copy (see {@link #offer}) is
	 * withdrawn. For other copies, see {@link #tooLarge} and
	 * {@link #refused(PendingCopy, Throwable)}.</li>
	 * <li>If another record of its batch was refused, the copy is repeated after the
	 * shortest delay.</li>
	 * <li>Otherwise all copies for the topic wait for its retry delay. The topic is
	 * reported as failing, unless the producers can avoid the cause in the next
	 * write.</li>
	 * </ol>
	 */
	private void failed(PendingCopy copy, Form form, Compression compression, Throwable error) {
		Compression next = compression.after(error);
		if (next != null) {
			send(copy, form, next);
			return;
		}
		this.counts.countFailedWrite();
		String topic = copy.destination().topic();
		if (copy.onNotWritten() != null && (compression.isInsufficient(error) || WriteErrors.isRecordRefused(error))) {
			copy.hold();
			this.refusalLogLimit.warn(LOGGER, "{} was refused by '{}': {}; it waits in memory",
					copy.delivery().toString(), topic, error.getMessage());
			return;
		}
		if (compression.isInsufficient(error)) {
			tooLarge(copy, form, error);
			return;
		}
		if (WriteErrors.isRecordRefused(error)) {
			refused(copy, error);
			return;
		}
		if (WriteErrors.isOtherRecordRefused(error)) {
			copy.hold();
			schedule(() -> send(copy, form, Compression.CONFIGURED), this.settings.firstPause(), copy);
			return;
		}
		hold(copy);
		if (WriteErrors.isTimestampRefused(error)) {
			backlog(copy).timestamps().refused();
			topicFailed(copy, new QueueException("'" + topic
					+ "' refuses the timestamps of copies, because the clocks of this host and the broker differ; synchronize them",
					error));
		}
		else if (!this.producers.get().onWriteFailure(topic, error)) {
			topicFailed(copy, error);
		}
		else if (!backlog(copy).isPausing()) {
			pause(backlog(copy));
		}
	}

	private void topicFailed(PendingCopy copy, Throwable error) {
		String topic = copy.destination().topic();
		TopicBacklog backlog = backlog(copy);

		this.renewal.failed(error);
		Throwable cause = (error.getClass() == KafkaException.class) ? NestedExceptionUtils.getMostSpecificCause(error)
				: error;
		String message = (error instanceof QueueException) ? error.getMessage() : null;
		backlog.failed((message != null) ? message : cause.getClass().getSimpleName() + " for '" + topic + "'");
		// A record that can run here does not wait for the topic's retry delay.
		if (copy.isDue(this.time)) {
			copy.runHereInstead(this.time.nanoTime());
		}
		if (!backlog.isPausing()) {
			this.ensured.remove(topic);
			Duration pause = pause(backlog);
			// Log last, because the error's getMessage() may throw.
			boolean isExplained = error instanceof QueueException || error instanceof AuthorizationException;
			copy.log()
				.run(() -> LOGGER.error(
						"{} could not be written to '{}'; {} records wait in memory, next write in {}{}",
						copy.delivery(), topic, this.counts.waiting() + this.counts.moving(), pause,
						isExplained ? ": " + error.getMessage() : "", isExplained ? null : error));
		}
	}

	/**
	 * Writes a copy that is too large with less content. If a record for another lane is
	 * still too large, it is dead-lettered, provided that the queue has a dead-letter
	 * topic. A dead letter may be written as a stub without its value. A merged dead
	 * letter never becomes a stub, because the full dead letter would then count as
	 * resolved. If nothing helps, the record waits in memory.
	 */
	private void tooLarge(PendingCopy copy, Form form, Throwable error) {
		String topic = copy.destination().topic();
		boolean dead = copy.isDeadLetter();
		Destination fallback = fallbackOf(copy);
		if (form == Form.FULL) {
			send(copy, Form.BRIEF, Compression.CONFIGURED);
			return;
		}
		if (fallback != null) {
			send(copy.redirectTo(fallback, DeadLetterReason.TOO_LARGE));
			return;
		}
		boolean merged = copy.delivery().range().role().isMerge();
		if (form == Form.BRIEF && dead && !merged && this.settings.onTooLarge() == TooLarge.STUB) {
			send(copy, Form.STUB, Compression.CONFIGURED);
			return;
		}
		String limit = Compression.clientLimit(error);
		String advice = (limit != null) ? "raise " + limit + " under spring.kafka.producer.properties"
				: "raise max.message.bytes of the topic";
		Duration pause = holdAlone(copy, this.oversized, advice);
		if (copy.destination().kind().isRead) {
			logRefusal(copy, "it is too large; " + advice, pause);
			return;
		}
		copy.log()
			.run(() -> LOGGER.error("{} is too large for '{}', even{}; {}, next write in {}", copy.delivery(), topic,
					form.text, advice, pause, error));
	}

	/**
	 * Dead-letters a record that the topic of another lane has refused. Any other record
	 * waits in memory.
	 */
	private void refused(PendingCopy copy, Throwable error) {
		Destination fallback = fallbackOf(copy);
		if (fallback != null) {
			send(copy.redirectTo(fallback, DeadLetterReason.REFUSED));
			return;
		}
		logRefusal(copy, error.getMessage(), holdAlone(copy, this.refused, "see the log for the cause"));
	}

	/** Only a record of another lane is dead-lettered, because it can never run here. */
	private @Nullable Destination fallbackOf(PendingCopy copy) {
		return (copy.destination().kind() == Destination.Kind.FORWARD) ? this.settings.fallback().apply(copy.delivery())
				: null;
	}

	private void logRefusal(PendingCopy copy, @Nullable String cause, Duration pause) {
		String next = copy.mayRunHere() ? "and runs from there when it is due" : "next write in " + pause;
		copy.log()
			.run(() -> this.refusalLogLimit.warn(LOGGER,
					"Queue '{}': {} was refused by '{}': {}; it waits in memory, {}", this.settings.queueId(),
					copy.delivery().toString(), copy.destination().topic(), cause, next));
	}

	/**
	 * Repeats one copy after the maximum retry delay, which it returns, unless its record
	 * runs here soon. Other copies for the topic do not wait.
	 */
	private Duration holdAlone(PendingCopy copy, RefusedCopies held, String advice) {
		Duration pause = this.settings.maxPause();
		held.add(copy.delivery(), copy.destination().topic(), advice);
		copy.hold();
		this.refusedMoves.add(copy);
		// A record whose write is open at its due time would be overtaken by others.
		if (!copy.isDueWithin(pause.multipliedBy(2), this.time)) {
			schedule(() -> send(copy), pause, copy);
		}
		return pause;
	}

	private Duration pause(TopicBacklog backlog) {
		Duration pause = this.settings.pauseAfter(backlog.pause());
		schedule(() -> resume(backlog), pause, null);
		return pause;
	}

	/**
	 * Ends a topic's retry delay and tries each held copy once, until a failure starts
	 * the next delay.
	 */
	private void resume(TopicBacklog backlog) {
		backlog.resume();
		try {
			this.renewal.renewIfFailed(backlog.topic());
			for (int count = backlog.heldCount(); count > 0 && !backlog.isPausing(); count--) {
				send(backlog.removeHeld());
			}
		}
		finally {
			// Schedule the remaining copies even after an exception.
			if (backlog.heldCount() > 0 && !backlog.isPausing() && !backlog.unanswered().isOverdue()) {
				pause(backlog);
			}
		}
	}

	private void ensure(String source, String topic, Destination.Kind kind) throws Exception {
		Long checkedNanos = this.ensured.get(topic);
		if (checkedNanos != null && this.time.nanoTime() - checkedNanos < RECHECK_NANOS) {
			return;
		}
		if (checkedNanos == null || this.topics.hasChanged(topic)) {
			this.ensured.remove(topic);
			this.topics.ensure(source, topic, kind);
		}
		this.ensured.put(topic, this.time.nanoTime());
	}

	private void execute(Runnable task, @Nullable PendingCopy copy) {
		schedule(task, Duration.ZERO, copy);
	}

	private void schedule(Runnable task, Duration delay, @Nullable PendingCopy copy) {
		try {
			this.thread.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
		}
		catch (RejectedExecutionException ex) {
			// The application is closing. The record stays unsettled and is delivered
			// again.
			if (copy != null) {
				copy.delivery().release();
			}
		}
	}

	/**
	 * Whether the last write to a topic has failed because of the topic, or its writes
	 * have been unanswered for 15 seconds. A failure is forgotten once no record waits
	 * for the topic.
	 */
	public boolean isFailing(String topic) {
		TopicBacklog backlog = this.backlogs.get(topic);
		return backlog != null && backlog.problem() != null;
	}

	/**
	 * Describes the error of one failing topic, and the number of records that are held
	 * because they are too large or refused.
	 * @return the description, or {@code null} if there is no problem
	 */
	public @Nullable String problem() {
		Stream<@Nullable String> last = this.backlogs.values().stream().map(TopicBacklog::problem);
		String problems = Stream
			.concat(last.filter(Objects::nonNull).limit(1), Stream.of(this.oversized.problem(), this.refused.problem()))
			.filter(Objects::nonNull)
			.collect(Collectors.joining("\n"));
		return problems.isEmpty() ? null : problems;
	}

	public CopyCounts counts() {
		return this.counts;
	}

	/** Notes that the queue has a dead-letter listener. */
	public void setListenerGroup(String group) {
		this.listenerGroup = group;
	}

	/** The group of the dead-letter listener, or null if there is none. */
	public @Nullable String listenerGroup() {
		return this.listenerGroup;
	}

	/**
	 * Adds the group of the dead-letter listener to a dead letter. The listener can then
	 * distinguish it from the letters that were written before its first deployment.
	 */
	void addListenerHeader(PendingCopy copy, Headers headers) {
		String group = this.listenerGroup;
		if (group != null && copy.isDeadLetter()) {
			headers.remove(DeadLetterHeaders.NOTIFY)
				.add(DeadLetterHeaders.NOTIFY, group.getBytes(StandardCharsets.UTF_8));
		}
	}

	/** The journal of the queue, which its lanes share. */
	public RecordJournal journal() {
		return this.journal;
	}

	/**
	 * Stops the writer without writing the remaining copies. Call it after the consumers
	 * have stopped.
	 * <p>
	 * Unsettled records are delivered again after a restart. If a write that is already
	 * in progress succeeds later, its record is still settled.
	 */
	@Override
	public void close() {
		this.stop.run();
	}

}
