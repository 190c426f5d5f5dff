package io.queuestarter.internal.control.jobs.run;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.WakeupException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.browse.resolved.ListenerProgress;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.lock.JobGuard;
import io.queuestarter.internal.control.jobs.lock.JobLock;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobFailedException;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobStatus;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.MergeRules;
import io.queuestarter.internal.control.jobs.move.HandlerMover;
import io.queuestarter.internal.control.jobs.move.Mover;
import io.queuestarter.internal.control.jobs.move.ResolveOnlyMover;
import io.queuestarter.internal.control.jobs.move.TicketMover;
import io.queuestarter.internal.control.jobs.move.TopicMover;
import io.queuestarter.internal.control.jobs.order.LaterRecords;
import io.queuestarter.internal.control.jobs.order.OwnerAnswers;
import io.queuestarter.internal.control.jobs.resolved.ResolvedLog;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Runs one job on its own thread. It joins the consumer group that serves as the lock
 * against other jobs, reads which dead letters are already resolved, and runs a
 * {@link LetterLoop} over the others. A "purge of all", which covers whole topics,
 * finally deletes the records.
 */
public final class JobRun implements Runnable {

	private static final Logger LOGGER = LoggerFactory.getLogger(JobRun.class);

	/**
	 * Maximum number of dead letters in flight or uncommitted, in a merge to the handler.
	 * Limits duplicates after a crash and the time a cancelled job needs to end.
	 */
	static final int BATCH = 500;

	/**
	 * The maximum for writes to topics is higher, because they are faster than handlers.
	 */
	static final int TOPIC_BATCH = 5_000;

	/**
	 * The maximum for a purge is the highest, because repeating a purge does no harm.
	 */
	private static final int PURGE_BATCH = 100_000;

	private final Job job;

	private final Queue queue;

	private final JobClients clients;

	private final KafkaCluster cluster;

	private final LetterSource source;

	private final String instance;

	private final MergeRules rules;

	private final MergeResults results;

	public JobRun(Job job, Queue queue, JobClients clients, String instance, MergeRules rules, MergeResults results) {
		this.results = results;
		this.job = job;
		this.queue = queue;
		this.clients = clients;
		this.source = LetterSource.of(queue);
		this.cluster = this.source.cluster();
		this.instance = instance;
		this.rules = rules;
	}

	@Override
	public void run() {
		LOGGER.info("{} starts, requested by {}: {}", this.job, this.job.request().by(), describe(this.job.request()));
		try {
			JobLock.withAcceptedSession(this.queue, this::work);
			boolean isCancelled = this.job.isCancelled();
			this.job.end(isCancelled ? JobStatus.CANCELLED : JobStatus.COMPLETED, null);
			LOGGER.info("{} {}: {}", this.job, isCancelled ? "was cancelled" : "completed", this.job.summary());
		}
		catch (Throwable ex) {
			this.job.end(JobStatus.FAILED, describe(ex));
			LOGGER.error("{} failed: {}", this.job, this.job.summary(), ex);
		}
	}

	/** Filter values and the reason may contain record data, so they are left out. */
	private static String describe(JobRequest request) {
		Set<String> filters = request.filter().parsedValues().keySet();
		return (filters.isEmpty() ? "all dead letters" : "dead letters filtered by " + String.join(", ", filters))
				+ ((request.action() != JobAction.PURGE) ? ", to " + request.target() : "")
				+ ((request.rate() > 0) ? ", at most " + request.rate() + " per second" : "");
	}

	private void work(Duration session) {
		checkTarget();
		Collection<String> topics = topics();
		JobGuard guard = new JobGuard(this.job, group(), topics, this.cluster);
		Map<String, Object> settings = JobLock.settings(group(), this.job.id(), this.instance,
				this.job.created().toEpochMilli(), session);
		settings.put(ConsumerConfig.ISOLATION_LEVEL_CONFIG, this.queue.isolation().toString());
		try (Consumer<byte[], byte[]> consumer = this.clients.consumer(this.cluster, settings)) {
			consumer.subscribe(JobLock.subscription(this.cluster, group(), this.queue.topics().deadLetters()), guard);
			if (!guard.await(consumer, session)) {
				return;
			}
			guard.checkAll();
			Map<TopicPartition, Long> begins = consumer.beginningOffsets(guard.partitions());
			try (ResolvedLog resolved = new ResolvedLog(this.source.only(topics), consumer, begins, guard::checkAll)) {
				PrefixPurge purge = this.job.request().isPurgeOfAll() ? new PrefixPurge(this.cluster.topics()) : null;
				if (purge != null) {
					purge.check(begins.keySet());
				}
				Map<TopicPartition, Long> deletable = move(guard, consumer, begins, resolved);
				if (purge != null && !this.job.isCancelled()) {
					guard.checkAll();
					purge.run(begins, deletable);
				}
			}
			if (this.job.request().action() == JobAction.REPLAY && !this.job.isCancelled() && !this.job.hasFound()) {
				throw new JobFailedException("Dead letter not found or already resolved; nothing was replayed", null);
			}
		}
	}

	/** Fails if the target topic was deleted since the job's dry run. */
	private void checkTarget() {
		String topic = this.job.request().target().topic();
		if (topic != null && !this.cluster.writtenTopics().state(topic).exists()) {
			throw new JobFailedException("Topic '" + topic + "', the target of the job, no longer exists", null);
		}
	}

	private void warnOfUnseen(long unseen) {
		if (unseen > 0 && !this.job.isCancelled()) {
			LOGGER.warn(
					"{} deletes letters that the dead-letter listener has not finished, and may never get: up to {}",
					this.job, unseen);
		}
	}

	private static String describe(Throwable error) {
		// When the clock is set back, all Kafka clients are replaced, which wakes up the
		// job's consumer.
		if (NestedExceptionUtils.getMostSpecificCause(error) instanceof WakeupException) {
			return "The clock of its instance was set back. Start the job again.";
		}
		return (error instanceof QueueException) ? String.valueOf(error.getMessage()) : error.toString();
	}

	private String group() {
		return Resolved.group(this.queue.group());
	}

	private Collection<String> topics() {
		String topic = this.job.request().filter().topic();
		return this.queue.topics()
			.deadLetters()
			.stream()
			.filter((candidate) -> topic == null || topic.equals(candidate))
			.toList();
	}

	/**
	 * Moves or purges the selected dead letters. Returns the offsets below which a purge
	 * of all may delete.
	 */
	private Map<TopicPartition, Long> move(JobGuard guard, Consumer<byte[], byte[]> consumer,
			Map<TopicPartition, Long> begins, ResolvedLog resolved) {
		Map<TopicPartition, Long> ends = this.job.request().bounds(begins, consumer.endOffsets(begins.keySet()));
		// A purge of all reads from the start, because letters of other queues, which it
		// must not delete, may also lie below the watermark.
		LetterFeed feed = new LetterFeed(consumer,
				this.job.request().isPurgeOfAll() ? begins : starts(consumer, ends, resolved), ends,
				this.job.request().action() != JobAction.PURGE || this.job.request().max() < Long.MAX_VALUE,
				this.queue.lanes().heapShare().job());
		LetterSelector selector = new LetterSelector(this.queue, this.job.request(), this.rules);
		ListenerWait listener = new ListenerWait(this.job, new ListenerProgress(this.queue), ends,
				this.queue.configuredSession());
		this.job.running(feed.positions(), ends);
		HandlerMover handler = new HandlerMover(this.queue, this.job.request().edit(),
				this.job.request().options().beforeWaiting());
		// The scanner connects when it is first used.
		try (LetterScanner scanner = LetterScanner.open(this.source.access(), this.job.time()::nanoTime)) {
			SupersededLetters order = LaterRecords.areChecked(this.queue, this.job.request()) ? new SupersededLetters(
					this.queue, this.job, scanner, feed::positions, ends,
					(letter) -> !resolved.of(letter.partition()).contains(letter.offset()) && this.source.owns(letter)
							&& this.job.request().filter().mayMatch(letter) && selector.skipReason(letter) == null,
					(letter) -> selector.leavesBehind(letter,
							letter.offset() < ends.getOrDefault(letter.partition(), 0L)))
					: null;
			try (Mover mover = mover(handler, order)) {
				new LetterLoop(this.job, batch(order != null), guard::check, feed, resolved, mover, selector,
						new JobSelection(this.job, selector, resolved, feed, scanner, ends), listener,
						new JobJournal(this.job, this.queue, this.results),
						new FirstLetters(this.job, this.queue, this.results, handler::stores), order)
					.run();
			}
		}
		if (this.job.request().options().beforeWaiting()) {
			// Other instances must know of the side topic's first records before the
			// operator resumes.
			QueueControl.of(this.queue).commands().refresh();
		}
		warnOfUnseen(listener.ignored());
		this.job.keptFrom(selector.keptFrom());
		return selector.deletable(feed.positions());
	}

	/** Start offsets, limited to what the filter can match. */
	private Map<TopicPartition, Long> starts(Consumer<?, ?> consumer, Map<TopicPartition, Long> ends,
			ResolvedLog resolved) {
		LetterFilter filter = this.job.request().filter();
		Map<TopicPartition, Long> starts = new HashMap<>();
		ends.forEach((partition, end) -> {
			LogSpan unresolved = new LogSpan(resolved.of(partition).watermark(), end);
			starts.put(partition, filter.admits(partition) ? filter.narrow(partition, unresolved).start() : end);
		});
		Instant from = filter.from();
		if (from != null) {
			Map<TopicPartition, Long> times = new HashMap<>();
			starts.keySet().forEach((partition) -> times.put(partition, from.toEpochMilli()));
			consumer.offsetsForTimes(times).forEach((partition, first) -> {
				if (first != null) {
					starts.merge(partition, first.offset(), Math::max);
				}
			});
		}
		return starts;
	}

	private Mover mover(HandlerMover handler, @Nullable SupersededLetters order) {
		JobRequest request = this.job.request();
		if (request.action() == JobAction.PURGE) {
			return new ResolveOnlyMover();
		}
		boolean isForHandler = request.target().kind() == JobTarget.Kind.HANDLER;
		Mover mover = isForHandler ? handler
				: new TopicMover(this.cluster.newJobProducers(), request.target(), request.edit(), this.queue.time());
		String topic = request.target().topic();
		// In a topic that the queue does not read, the record stays a failure for it.
		if (topic == null || this.queue.topics().consumes(topic)) {
			mover = new AnnouncingMover(mover, this.job, this.source, new ListenerProgress(this.queue));
		}
		// A ticket says how far its letter was checked, so no wait may lie between both.
		return (isForHandler && order != null) ? new TicketMover(mover, order::ticketFor, order::storedCopyOf,
				new OwnerAnswers(this.queue), handler::stores, this.job.time()) : mover;
	}

	/**
	 * Maximum number of dead letters in flight or uncommitted. With a rate, it is at most
	 * the letters of one second, or of four if the job waits for their owners.
	 */
	private int batch(boolean isChecked) {
		JobRequest request = this.job.request();
		int max = (request.action() == JobAction.PURGE) ? PURGE_BATCH
				: (request.action() == JobAction.MERGE && request.target().kind() == JobTarget.Kind.HANDLER) ? BATCH
						: TOPIC_BATCH;
		return (request.rate() > 0) ? Math.min(max, request.rate() * (isChecked ? 4 : 1)) : max;
	}

}
