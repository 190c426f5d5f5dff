package io.queuestarter.internal.control.jobs;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.SmartLifecycle;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.ResolvedBackup;
import io.queuestarter.internal.control.browse.resolved.UnreadableCommits;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.jobs.lock.JobLock;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobFailedException;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTotals;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.control.jobs.model.MergeRules;
import io.queuestarter.internal.control.jobs.run.JobClients;
import io.queuestarter.internal.control.jobs.run.JobRun;
import io.queuestarter.internal.control.jobs.run.MergeResults;
import io.queuestarter.internal.engine.ledger.PartitionStamp;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Starts, pauses, cancels and lists the jobs of this instance. A job merges, replays or
 * purges dead letters. <em>Thread-safe.</em>
 * <p>
 * Only one job at a time can run per consumer group, across all instances. Each job has
 * its own thread. At shutdown, jobs are cancelled before the queues stop.
 */
public final class DeadLetterJobs implements SmartLifecycle {

	private static final Logger LOGGER = LoggerFactory.getLogger(DeadLetterJobs.class);

	/** Number of ended jobs to keep. */
	private static final int MAX_ENDED_JOBS = 100;

	private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

	private static final Duration SEARCH_TIMEOUT = Duration.ofSeconds(10);

	private final JobClients clients;

	private final String instance;

	private final MergeRules rules;

	private final List<JobListener> listeners;

	private final JobTotals totals = new JobTotals();

	/** Oldest first. Guarded by this. */
	private final Map<String, Job> jobs = new LinkedHashMap<>();

	/** Guarded by this. */
	private final Map<String, Thread> threads = new LinkedHashMap<>();

	private volatile boolean running;

	/** Volatile; set once, at startup. */
	private volatile MergeResults mergeResults = MergeResults.UNKNOWN;

	private final TimeSource time;

	public DeadLetterJobs(JobClients clients, String instance, MergeRules rules, List<JobListener> listeners,
			TimeSource time) {
		this.time = time;
		this.clients = clients;
		this.instance = instance;
		this.rules = rules;
		this.listeners = List.copyOf(listeners);
	}

	/** Lets merges see the results of letters that other instances run. */
	public void setMergeResults(MergeResults results) {
		this.mergeResults = results;
	}

	/** Name of this instance. */
	public String instance() {
		return this.instance;
	}

	/** Which dead letters can be merged. */
	public MergeRules rules() {
		return this.rules;
	}

	/** Results of all jobs since startup. */
	public JobTotals totals() {
		return this.totals;
	}

	/** Number of active jobs of a queue on this instance. */
	public synchronized long active(String queue) {
		return activeJobs(queue).count();
	}

	private Stream<Job> activeJobs(String queue) {
		return this.jobs.values().stream().filter((job) -> job.queue().equals(queue) && !job.status().isEnded());
	}

	/**
	 * The active jobs of a queue on this instance that have made no progress for a time.
	 */
	public synchronized List<JobView> stalled(String queue, Duration time) {
		return activeJobs(queue).filter((job) -> job.withoutProgress().compareTo(time) >= 0).map(Job::view).toList();
	}

	/**
	 * Starts a job in the background. First asks the broker whether another instance runs
	 * a job for the same consumer group, which can take seconds. If this method throws,
	 * there is no job.
	 * @throws JobRunningException if another job is running
	 */
	public JobView start(Queue queue, JobRequest request) {
		requireFree(queue);
		JobLock.Owner owner = JobLock.owner(queue.cluster().groups(), Resolved.group(queue.group()), null);
		if (owner != null) {
			throw new JobRunningException(owner.job(), owner.instance(), owner.host());
		}
		refuseUnreadable(queue);
		Job job = new Job(newId(), queue.id(), this.instance, request, this.totals, this.time);
		begin(job, queue);
		return job.view();
	}

	private synchronized void requireFree(Queue queue) {
		activeJobs(queue.id()).findFirst().ifPresent((other) -> {
			throw new JobRunningException(other.id(), this.instance, null);
		});
		if (!this.running) {
			throw new JobFailedException("The application is shutting down", null);
		}
	}

	/**
	 * Throws if it is unknown which dead letters are resolved. A long search for their
	 * backup must end before a job takes the lock.
	 */
	private static void refuseUnreadable(Queue queue) {
		KafkaCluster cluster = queue.cluster();
		LetterSource source = LetterSource.of(queue);
		Collection<TopicState> topics = cluster.topics().states(source.topics()).values();
		Map<TopicPartition, OffsetAndMetadata> commits = cluster.groups().commits(Resolved.group(queue.group()));
		UnreadableCommits.requireReadable(source, topics, commits);
		Deadline deadline = new Deadline(SEARCH_TIMEOUT, queue.time()::nanoTime);
		for (TopicState topic : topics.stream().filter((each) -> each.allows(AclOperation.READ)).toList()) {
			cluster.topics()
				.spans(topic.partitions().stream().filter((partition) -> commits.get(partition) == null).toList())
				.forEach((partition, log) -> ResolvedBackup.of(source)
					.restore(source, partition, PartitionStamp.of(topic.identity(), partition.partition()), log,
							deadline.remaining()));
		}
	}

	/**
	 * A job is listed only when nothing can refuse it any more, because its report would
	 * outlive a refusal.
	 */
	private void begin(Job job, Queue queue) {
		JobRun run = new JobRun(job, queue, this.clients, this.instance, this.rules, this.mergeResults);
		CompletableFuture<Job> announced = new CompletableFuture<>();
		Thread thread = queue.cluster().threads().create("queue-job-" + job.id(), () -> {
			announced.join();
			run.run();
			ended(job);
		});
		synchronized (this) {
			requireFree(queue);
			thread.start();
			this.jobs.put(job.id(), job);
			this.threads.put(job.id(), thread);
		}
		try {
			notifyListeners((listener) -> listener.started(job.view(), job.request()));
		}
		finally {
			announced.complete(job);
		}
	}

	private void ended(Job job) {
		synchronized (this) {
			this.threads.remove(job.id());
			List<String> over = new ArrayList<>();
			this.jobs.values().stream().filter((other) -> other.status().isEnded()).map(Job::id).forEach(over::add);
			over.stream().limit(Math.max(0, over.size() - MAX_ENDED_JOBS)).forEach(this.jobs::remove);
		}
		notifyListeners((listener) -> listener.ended(job.view()));
	}

	/** An exception of a listener is only logged, so that it does not affect the job. */
	private void notifyListeners(Consumer<JobListener> event) {
		for (JobListener listener : this.listeners) {
			try {
				event.accept(listener);
			}
			catch (RuntimeException ex) {
				LOGGER.warn("Job listener {} failed; the job continues", listener.getClass().getName(), ex);
			}
		}
	}

	private static String newId() {
		return "j" + UUID.randomUUID().toString().substring(0, 8);
	}

	/**
	 * Cancels a job. The job first waits for dead letters in flight. This takes seconds,
	 * or up to a minute if the broker does not respond.
	 * @return {@code false} if the job is unknown or has already ended
	 */
	public boolean cancel(String id, String by) {
		Job job = job(id);
		if (job == null || !job.cancel()) {
			return false;
		}
		notifyListeners((listener) -> listener.cancelled(job.view(), by));
		return true;
	}

	/**
	 * Pauses or resumes a job. A paused job finishes the dead letters in flight and keeps
	 * other jobs from starting.
	 * @return {@code false} if the job is unknown or not in a status that allows it
	 */
	public boolean pause(String id, boolean paused, String by) {
		Job job = job(id);
		if (job == null || !job.pause(paused)) {
			return false;
		}
		LOGGER.info("{} {} by {}", job, paused ? "paused" : "resumed", by);
		return true;
	}

	private synchronized @Nullable Job job(String id) {
		return this.jobs.get(id);
	}

	public Optional<JobView> find(String id) {
		return Optional.ofNullable(job(id)).map(Job::view);
	}

	/** Active and recently ended jobs of this instance, newest first. */
	public List<JobView> all() {
		List<Job> known;
		synchronized (this) {
			known = new ArrayList<>(this.jobs.values());
		}
		return known.reversed().stream().map(Job::view).toList();
	}

	@Override
	public void start() {
		this.running = true;
	}

	/** Cancels all jobs and waits until they end. */
	@Override
	public void stop() {
		List<Thread> left;
		synchronized (this) {
			this.running = false;
			this.threads.keySet().forEach((id) -> Optional.ofNullable(this.jobs.get(id)).ifPresent(Job::cancel));
			left = new ArrayList<>(this.threads.values());
		}
		long deadlineNanos = this.time.nanoTime() + STOP_TIMEOUT.toNanos();
		for (Thread thread : left) {
			try {
				thread.join(Math.max(1, (deadlineNanos - this.time.nanoTime()) / 1_000_000));
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
				return;
			}
			if (thread.isAlive()) {
				LOGGER.warn("Job thread '{}' did not end within {}; shutdown continues", thread.getName(),
						STOP_TIMEOUT);
			}
		}
	}

	@Override
	public boolean isRunning() {
		return this.running;
	}

	/** Starts last and stops first, before the consumers. */
	@Override
	public int getPhase() {
		return Integer.MAX_VALUE;
	}

}
