package io.queuestarter.internal.view.report;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.JobCommands;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.control.topics.LogBoundsReader;
import io.queuestarter.internal.engine.consumer.snapshot.KeyQuestion;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.internal.view.observe.JobCheck;
import io.queuestarter.internal.view.observe.OutcomeCounts;
import io.queuestarter.internal.view.report.exchange.ReportChannel;
import io.queuestarter.internal.view.report.exchange.ReportedHandovers;
import io.queuestarter.internal.view.report.exchange.Reporter;
import io.queuestarter.internal.view.report.journal.JournalLookup;
import io.queuestarter.internal.view.report.status.Application;
import io.queuestarter.internal.view.report.status.MessagePolicy;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.Status;
import io.queuestarter.internal.view.report.transport.ReceivedReports;
import io.queuestarter.internal.view.report.transport.ReportKey.Kind;
import io.queuestarter.internal.view.report.verdict.Forecast;
import io.queuestarter.internal.view.report.verdict.Group;
import io.queuestarter.internal.view.report.verdict.LastHour;

/**
 * Exchanges reports with the other instances of each consumer group, through a Kafka
 * topic. Behind a load balancer, an operator cannot choose the instance that answers, so
 * each instance must know the status, history and jobs of all (ADR 7). Reports are
 * written every few seconds, and read on demand. Processing never waits for them.
 * <em>Thread-safe.</em>
 * <p>
 * Methods that read wait up to two seconds for the broker.
 */
public final class Reports implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(Reports.class);

	/** Longer than an idle instance needs to find a command and to report on it. */
	private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(10);

	private static final Duration AWAIT_INTERVAL = Duration.ofMillis(200);

	/**
	 * After this time without a report on an active job, its instance counts as silent.
	 * Such a job is reported every second.
	 */
	private static final Duration JOB_SILENT_AFTER = Duration.ofSeconds(4);

	private final Queues queues;

	private final DeadLetterJobs jobs;

	private final TimeSource time;

	private final Reporter.Instance instance;

	private final Map<Queue, Reporter> reporters = new ConcurrentHashMap<>();

	private final Map<KafkaCluster, Link> links = new ConcurrentHashMap<>();

	/** Volatile; set once, before any queue starts. */
	private volatile BiConsumer<KafkaCluster, RecurringTask> onCluster = (cluster, writer) -> {
	};

	/** Volatile; set once, before any queue starts. */
	private volatile @Nullable MessagePolicy messagePolicy;

	/** Creates the reports; {@link #start()} starts them. */
	public Reports(Queues queues, Doctor doctor, DeadLetterWatch deadLetters, DeadLetterJobs jobs, QueueRuntime runtime,
			Application application) {
		this.queues = queues;

		this.jobs = jobs;
		this.time = runtime.time();
		this.instance = new Reporter.Instance(jobs.instance(), runtime.randomness().newId().substring(0, 8),
				application, doctor, deadLetters, () -> this.messagePolicy);
	}

	/** Until this call, reports hold no exception messages. */
	public void setMessagePolicy(MessagePolicy policy) {
		this.messagePolicy = policy;
	}

	/**
	 * Connects the commands of all present and future queues to the jobs and reports.
	 */
	public void start() {
		this.queues.forEachPresentAndFuture((queue) -> {
			QueueControl.of(queue).commands().oneTimeCommands().setJobHandler(new JobCommands(this.jobs)::carryOut);
			QueueControl.of(queue).commands().onChange(() -> reportNow(queue));
			if (queue.hasMaxAge() && reporter(queue).topic() != null) {
				queue.expireOnlyByBrokerClock(() -> link(queue.cluster()).channel().mayWrite(reporter(queue)));
			}
		});
		this.queues.onRemoval(this::removed);
	}

	/**
	 * Gives the listener the task that writes the reports of each cluster, now and for
	 * later clusters. Call it once.
	 */
	public void forEachCluster(BiConsumer<KafkaCluster, RecurringTask> listener) {
		this.onCluster = listener;
		this.links.forEach((cluster, link) -> listener.accept(cluster, link.writer()));
	}

	/**
	 * Gives the listener a task for each queue with a report topic. The task exchanges
	 * handover notices: the results of calls that continue after their partition has
	 * moved. Call it once.
	 */
	public void forEachHandoverTask(Consumer<RecurringTask> listener) {
		this.queues.forEachPresentAndFuture((queue) -> {
			if (queue.settings().reportTopicOf(queue.group()) != null) {
				listener.accept(queue.consumers()
					.shared()
					.handovers()
					.connect(new ReportedHandovers(() -> reporter(queue), () -> link(queue.cluster()).channel()),
							queue::isClosed));
			}
		});
	}

	Collection<Queue> queues() {
		return this.queues.all();
	}

	public TimeSource time() {
		return this.time;
	}

	/**
	 * Writes the last reports of a removed queue. Its job is cancelled, because it would
	 * use topics that the queue no longer has.
	 */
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

	/** Updates the outcomes, samples and findings on jobs. Never waits for the broker. */
	public void sample(List<Queue> visited) {
		this.reporters.keySet().removeIf((queue) -> queue.isClosed() && !this.queues.all().contains(queue));
		for (Queue queue : this.queues.all()) {
			// A queue with a running job is not idle, so it keeps reading commands, such
			// as a cancellation, at the short interval.
			if (this.jobs.active(queue.id()) > 0) {
				QueueControl.of(queue).idle().markBusy();
			}
		}
		for (Queue queue : visited) {
			JobCheck.report(queue, this.jobs);
			if (queue.isStarted()) {
				reporter(queue).sampleIfDue(queue.time().brokerNow());
				link(queue.cluster());
			}
		}
	}

	private Reporter reporter(Queue queue) {
		return this.reporters.computeIfAbsent(queue, (added) -> new Reporter(queue, this.instance));
	}

	/**
	 * The queues of a cluster that exchange reports. That includes a queue that was not
	 * started here but was asked for, so that it can show the other instances.
	 */
	private List<Queue> queuesOf(KafkaCluster cluster) {
		return this.queues.all()
			.stream()
			.filter((queue) -> (queue.isStarted() || this.reporters.containsKey(queue))
					&& queue.cluster().equals(cluster))
			.toList();
	}

	/**
	 * The channel and the writing task of a cluster; the first call creates them. The
	 * writer runs every second, 50 ms after the samples are taken.
	 */
	private Link link(KafkaCluster cluster) {
		return this.links.computeIfAbsent(cluster, (added) -> {
			ReportChannel channel = new ReportChannel(cluster,
					() -> queuesOf(cluster).stream().map(this::reporter).toList());
			RecurringTask writer = new RecurringTask(() -> {
				channel.write(this.jobs::all);
				return Duration.ofMillis(1060 - this.time.now().toEpochMilli() % 1000);
			}, () -> false);
			this.onCluster.accept(cluster, writer);
			writer.wake();
			return new Link(channel, writer);
		});
	}

	/**
	 * Reads the end offsets of the partitions that are not fetched, so that their
	 * reported lag still grows.
	 */
	public void readPausedEnds(KafkaCluster cluster) {
		try {
			LogBoundsReader.refreshPausedEnds(cluster, queuesOf(cluster));
		}
		catch (ClusterException ex) {
			LOGGER.debug("Ends of paused partitions stay as they are; the queues report a missing broker", ex);
		}
	}

	/** Writes the next report of a queue now. Never blocks. */
	public void reportNow(Queue queue) {
		reporter(queue).requestReport();
		link(queue.cluster()).writer().wake();
	}

	/** Reads the status of one queue on all instances. */
	public Group of(Queue queue) {
		return of(List.of(queue)).get(0);
	}

	/** Reads the status of several queues at once. The results have the same order. */
	public List<Group> of(List<Queue> wanted) {
		Map<Queue, String> problems = read(wanted, Kind.STATUS);
		return wanted.stream().map((queue) -> new Group(reporter(queue).reports(), problems.get(queue))).toList();
	}

	/**
	 * Waits up to ten seconds until the reports meet a condition, and returns the last
	 * reports even if they do not. It returns at once if the reports of others cannot be
	 * read.
	 */
	public Group await(Queue queue, Predicate<Group> isReported) {
		Deadline deadline = new Deadline(AWAIT_TIMEOUT, this.time::nanoTime);
		Group group = of(queue);
		while (!isReported.test(group) && group.problem() == null && !deadline.isOver()
				&& !Thread.currentThread().isInterrupted()) {
			this.time.sleep(AWAIT_INTERVAL);
			group = of(queue);
		}
		return group;
	}

	/**
	 * Reads the status of a queue on all instances, with all that they know of one
	 * tenant. If some do not list it, this asks them, and waits up to ten seconds.
	 */
	public Group withTenant(Queue queue, String tenantId) {
		reporter(queue).want(tenantId);
		return withAnswers(queue, (status) -> status.tenants().covers(tenantId));
	}

	/** Asks all instances for certain keys, and waits for their reports. */
	public Group withKeys(Queue queue, KeyQuestion question) {
		reporter(queue).want(question);
		return withAnswers(queue, (status) -> status.keys().covers(question));
	}

	private Group withAnswers(Queue queue, Predicate<Status> needsNoWait) {
		Predicate<Group> isAnswered = (group) -> group.fresh().stream().map(Report::status).allMatch(needsNoWait);
		Group group = of(queue);
		if (isAnswered.test(group)) {
			return group;
		}
		reportNow(queue);
		return await(queue, isAnswered);
	}

	/** Reads the last hour of a queue, summed over all instances. */
	public LastHour history(Queue queue) {
		String problem = read(List.of(queue), Kind.SAMPLE).get(queue);
		ReceivedReports receivedReports = reporter(queue).receivedReports();
		Forecast.Present present = Forecast.Present.of(of(queue), reporter(queue).unchangedSince(),
				queue.time().brokerNow());
		return LastHour.of(receivedReports.history(receivedReports.reports().isEmpty()), problem, present);
	}

	/**
	 * Reads the jobs of all queues on all instances, including instances that have
	 * stopped.
	 */
	public GroupJobs jobs() {
		List<Queue> all = this.queues.all().stream().filter((queue) -> queue.topics().writesDeadLetters()).toList();
		String problem = read(all, Kind.JOB).values().stream().findFirst().orElse(null);
		return GroupJobs.of(this.jobs.all(),
				all.stream().flatMap((queue) -> reporter(queue).receivedReports().jobs().stream()).toList(), problem,
				this.time.now());
	}

	/** How the latest records of a queue have ended on this instance. Never blocks. */
	public OutcomeCounts latestOutcomes(Queue queue) {
		Reporter reporter = this.reporters.get(queue);
		return (reporter != null) ? reporter.latestOutcomes() : OutcomeCounts.NONE;
	}

	/**
	 * Reads the unfinished merges and replays of a queue that ran on an instance which
	 * has stopped reporting.
	 */
	public List<JobView> silentMerges(Queue queue) {
		read(List.of(queue), Kind.JOB);
		Instant now = this.time.now();
		return reporter(queue).receivedReports()
			.jobs()
			.stream()
			.filter((report) -> report.age(now).compareTo(JOB_SILENT_AFTER) > 0)
			.map(ReceivedReports.Dated::value)
			.filter((job) -> job.target() != null && !job.status().isEnded() && this.jobs.find(job.id()).isEmpty())
			.toList();
	}

	/** Prepares to look up what has happened to records. */
	public JournalLookup journal(Queue queue, Collection<Origin> records) {
		Reporter reporter = reporter(queue);
		return new JournalLookup(queue, reporter::pagesInMemory,
				() -> link(queue.cluster()).channel().topicProblem(reporter), records);
	}

	/**
	 * Reads the new reports of one kind. Returns why reports may be missing, by queue.
	 */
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
		this.links.values().forEach((link) -> link.channel().close(this.jobs.all()));
	}

	private record Link(ReportChannel channel, RecurringTask writer) {
	}

}
