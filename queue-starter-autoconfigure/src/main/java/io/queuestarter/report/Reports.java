package io.queuestarter.report;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.browse.Deadline;
import io.queuestarter.cluster.ClusterException;
import io.queuestarter.cluster.KafkaCluster;
import io.queuestarter.jobs.DeadLetterJobs;
import io.queuestarter.jobs.JobCommands;
import io.queuestarter.observe.DeadLetterWatch;
import io.queuestarter.observe.Doctor;
import io.queuestarter.queue.LogWatch;
import io.queuestarter.queue.Queue;
import io.queuestarter.queue.QueueRuntime;
import io.queuestarter.queue.Queues;
import io.queuestarter.report.ReportKey.Kind;

/**
 * Exchanges the reports of this instance with the others of each consumer group.
 * Processing never waits for it. <em>Thread-safe.</em>
 * <p>
 * Methods that read wait up to two seconds for the broker.
 */
public final class Reports implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(Reports.class);

	/** Longer than an idle instance needs to find a command and to report on it. */
	private static final Duration ANSWER = Duration.ofSeconds(10);

	private static final Duration ANSWER_PAUSE = Duration.ofMillis(200);

	private static final Duration ENDS = Duration.ofSeconds(2);

	private final Queues queues;

	private final DeadLetterJobs jobs;

	private final QueueRuntime runtime;

	private final Reporter.Instance instance;

	private final Map<Queue, Reporter> reporters = new ConcurrentHashMap<>();

	private final Map<KafkaCluster, Link> links = new ConcurrentHashMap<>();

	/**
	 * Creates the reports; {@link #start()} starts them.
	 * @param queues the queues
	 * @param doctor provides the findings
	 * @param deadLetters provides the counts of dead letters
	 * @param jobs the jobs of this instance
	 * @param runtime provides the threads
	 */
	public Reports(Queues queues, Doctor doctor, DeadLetterWatch deadLetters, DeadLetterJobs jobs,
			QueueRuntime runtime) {
		this.queues = queues;

		this.jobs = jobs;
		this.runtime = runtime;
		this.instance = new Reporter.Instance(jobs.instance(), UUID.randomUUID().toString().substring(0, 8), doctor,
				deadLetters);
	}

	/** Starts to sample and to write. */
	public void start() {
		this.queues.forEach((queue) -> {
			queue.commands().errands().jobs(new JobCommands(this.jobs)::carryOut);
			queue.commands().onChange(() -> hurry(queue));
		});
		this.queues.onRemoval(this::removed);
		if (this.runtime.hasBroker()) {
			this.runtime.chores("reports").add(this::sample).run();
		}
	}

	/** Its job would use topics that the queue no longer has. */
	private void removed(Queue queue) {
		this.jobs.all()
			.stream()
			.filter((job) -> job.queue().equals(queue.id()))
			.forEach((job) -> this.jobs.cancel(job.id(), "a change of the configuration"));
		Reporter reporter = this.reporters.remove(queue);
		Link link = this.links.get(queue.cluster());
		if (reporter != null && link != null) {
			link.channel().leave(reporter, this.jobs.all());
		}
	}

	private Duration sample() {
		Instant now = Instant.now();
		this.reporters.keySet().removeIf((queue) -> queue.isClosed() && !this.queues.all().contains(queue));
		for (Queue queue : this.queues.all()) {
			if (queue.isStarted()) {
				if (this.jobs.active(queue.id()) > 0) {
					queue.rest().end();
				}
				reporter(queue).sampleIfDue(now);
				link(queue.cluster());
			}
		}
		return untilNextSecond(0);
	}

	private static Duration untilNextSecond(long laterMillis) {
		return Duration.ofMillis(1010 - System.currentTimeMillis() % 1000 + laterMillis);
	}

	private Reporter reporter(Queue queue) {
		return this.reporters.computeIfAbsent(queue, (added) -> new Reporter(queue, this.instance));
	}

	/** Also queues that were not started here show the other instances. */
	private List<Queue> queuesOf(KafkaCluster cluster) {
		return this.queues.all()
			.stream()
			.filter((queue) -> (queue.isStarted() || this.reporters.containsKey(queue))
					&& queue.cluster().equals(cluster))
			.toList();
	}

	private Link link(KafkaCluster cluster) {
		return this.links.computeIfAbsent(cluster, (added) -> {
			ReportChannel channel = new ReportChannel(cluster,
					() -> queuesOf(cluster).stream().map(this::reporter).toList());
			Runnable wake = this.runtime.chores("reports").add(() -> {
				channel.write(this.jobs::all);
				return untilNextSecond(50);
			});
			this.runtime.chores("reports").repeat(ENDS, () -> lookAtPaused(cluster));
			if (this.runtime.hasBroker()) {
				wake.run();
			}
			return new Link(channel, wake);
		});
	}

	private void lookAtPaused(KafkaCluster cluster) {
		try {
			LogWatch.lookAtPaused(cluster, queuesOf(cluster));
		}
		catch (ClusterException ex) {
			LOGGER.debug("Ends of paused partitions stay as they are; the queues report a missing broker", ex);
		}
	}

	/**
	 * Writes the next report of a queue now. Never blocks.
	 * @param queue the queue
	 */
	public void hurry(Queue queue) {
		if (this.runtime.hasBroker()) {
			reporter(queue).hurry();
			link(queue.cluster()).wake().run();
		}
	}

	/**
	 * Reads the reports on one queue.
	 * @param queue the queue
	 * @return its instances
	 */
	public Group of(Queue queue) {
		return of(List.of(queue)).get(0);
	}

	/**
	 * Reads the reports on several queues at once.
	 * @param wanted the queues
	 * @return the instances of each, in the same order
	 */
	public List<Group> of(List<Queue> wanted) {
		Map<Queue, String> problems = read(wanted, Kind.STATUS);
		return wanted.stream().map((queue) -> new Group(reporter(queue).reports(), problems.get(queue))).toList();
	}

	/**
	 * Waits some seconds for the instances to report something.
	 * @param queue the queue
	 * @param isReported whether they have
	 * @return the last reports; at once if the others' cannot be read
	 */
	public Group await(Queue queue, Predicate<Group> isReported) {
		Deadline deadline = new Deadline(ANSWER, System::nanoTime);
		Group group = of(queue);
		while (!isReported.test(group) && group.problem() == null && !deadline.isOver()
				&& !Thread.currentThread().isInterrupted()) {
			LockSupport.parkNanos(ANSWER_PAUSE.toNanos());
			group = of(queue);
		}
		return group;
	}

	/**
	 * Reads the last hour of a queue.
	 * @param queue the queue
	 * @return the sums over all instances
	 */
	public LastHour history(Queue queue) {
		String problem = read(List.of(queue), Kind.SAMPLE).get(queue);
		Board board = reporter(queue).board();
		return LastHour.of(board.history(board.reports().isEmpty()), problem);
	}

	/**
	 * Reads the jobs of all queues.
	 * @return the jobs of all instances, also of those that have stopped
	 */
	public GroupJobs jobs() {
		List<Queue> all = this.queues.all().stream().filter((queue) -> queue.topics().writesDeadLetters()).toList();
		String problem = read(all, Kind.JOB).values().stream().findFirst().orElse(null);
		return GroupJobs.of(this.jobs.all(),
				all.stream().flatMap((queue) -> reporter(queue).board().jobs().stream()).toList(), problem);
	}

	/** Returns why reports may be missing, by queue. */
	private Map<Queue, String> read(List<Queue> wanted, Kind kind) {
		Map<Queue, String> problems = new HashMap<>();
		wanted.stream()
			.map(this::reporter)
			.collect(Collectors.groupingBy((reporter) -> reporter.queue().cluster()))
			.forEach((cluster, own) -> {
				ReportChannel channel = link(cluster).channel();
				String failure = channel.read(own, kind);
				own.forEach((reporter) -> Stream.of(channel.problem(reporter), failure)
					.filter(Objects::nonNull)
					.findFirst()
					.ifPresent((problem) -> problems.put(reporter.queue(), problem)));
			});
		return problems;
	}

	/** Writes the last reports. Call it after the jobs have ended. */
	@Override
	public void close() {
		this.runtime.chores("reports").close();
		this.links.values().forEach((link) -> link.channel().close(this.jobs.all()));
	}

	private record Link(ReportChannel channel, Runnable wake) {
	}

}
