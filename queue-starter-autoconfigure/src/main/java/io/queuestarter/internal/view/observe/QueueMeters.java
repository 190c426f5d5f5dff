package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tags;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.binder.MeterBinder;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTotals;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.copies.Destination.Kind;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueLane;

/**
 * Registers the meters of every queue: those of {@link QueueMeter} and {@link LaneMeter},
 * and those named here. The manual's table of meters is generated from the comments on
 * all these names. Links are relative to {@code src/docs}.
 */
public final class QueueMeters implements MeterBinder {

	/**
	 * Settled records, without those that an operator skipped. {@code outcome} is
	 * {@code acked}, {@code dlq}, {@code side_topic}, {@code forwarded} or
	 * {@code skipped}. {@code reason} says why a record was dead-lettered, is
	 * {@code too_old} for one that {@code max-age} has skipped, and otherwise
	 * {@code none}.
	 */
	public static final String RECORDS = "kafka.queue.records";

	/**
	 * The records that the <a href="maintainers/verdict.md">verdict</a> judges.
	 * {@code outcome} is {@code processed} or {@code failed}.
	 */
	public static final String LATEST_RECORDS = "kafka.queue.latest.records";

	/**
	 * Polled records that wait. {@code reason} is their
	 * <a href="operate/troubleshooting.md#why-is-it-stuck">{@code waitsFor}</a> in lower
	 * case, such as {@code slot}, {@code rate} or {@code outage}.
	 */
	public static final String WAITING = "kafka.queue.waiting";

	/**
	 * Current <a href="reference/findings.md">findings</a>.
	 */
	public static final String FINDINGS = "kafka.queue.findings";

	/**
	 * How many concurrent calls would finish the backlog within a minute.
	 */
	public static final String WANTED_CONCURRENCY = "kafka.queue.wanted.concurrency";

	/**
	 * How many instances would finish the backlog within a minute. Use it for
	 * <a href="recipes/keda.md">scaling</a>.
	 */
	public static final String WANTED_INSTANCES = "kafka.queue.wanted.instances";

	/**
	 * Unresolved dead letters; {@code NaN} until a count is complete. All instances
	 * report the same value, so use the maximum, not the sum.
	 */
	public static final String DLQ_DEPTH = "kafka.queue.dlq.depth";

	/**
	 * Age of the oldest unresolved dead letter; {@code NaN} until a count is complete.
	 */
	public static final String DLQ_OLDEST_AGE = "kafka.queue.dlq.oldest.age";

	/**
	 * <a href="operate/dead-letters.md#jobs">Jobs</a> that run on this instance.
	 */
	public static final String JOBS_ACTIVE = "kafka.queue.jobs.active";

	/**
	 * Dead letters that jobs on this instance have worked on. {@code result} is
	 * {@code moved}, {@code failed_again}, {@code skipped} or {@code failed}.
	 */
	public static final String JOB_RECORDS = "kafka.queue.job.records";

	/**
	 * Time from when a record is due until its first attempt starts.
	 */
	public static final String WAIT = "kafka.queue.wait";

	/**
	 * The bounds of the buckets from which Prometheus estimates percentiles. Micrometer's
	 * own histogram would have over a hundred for this range.
	 */
	private static final Duration[] WAIT_BUCKETS = LongStream
		.of(10, 25, 50, 100, 250, 500, 1_000, 2_500, 5_000, 10_000, 30_000, 60_000, 120_000, 300_000, 900_000,
				3_600_000, 21_600_000, 86_400_000)
		.mapToObj(Duration::ofMillis)
		.toArray(Duration[]::new);

	private final Queues queues;

	private final Doctor doctor;

	private final DeadLetterWatch deadLetters;

	private final DeadLetterJobs jobs;

	private final Function<Queue, OutcomeCounts> latest;

	/**
	 * Creates a binder.
	 * @param latest provides the outcomes of a queue's latest records
	 */
	public QueueMeters(Queues queues, Doctor doctor, DeadLetterWatch deadLetters, DeadLetterJobs jobs,
			Function<Queue, OutcomeCounts> latest) {
		this.latest = latest;
		this.queues = queues;
		this.doctor = doctor;
		this.deadLetters = deadLetters;
		this.jobs = jobs;
	}

	@Override
	public void bindTo(MeterRegistry registry) {
		this.queues.forEachPresentAndFuture((queue) -> bind(queue, registry));
		this.queues.onRemoval((queue) -> registry.getMeters()
			.stream()
			.filter((meter) -> meter.getId().getName().startsWith("kafka.queue.")
					&& queue.id().equals(meter.getId().getTag("queue")))
			.forEach(registry::remove));
	}

	private void bind(Queue queue, MeterRegistry registry) {
		Tags tags = Tags.of("queue", queue.id());
		for (QueueMeter meter : QueueMeter.values()) {
			meter.measure().register(queue, tags, registry);
		}
		FunctionCounter.builder(RECORDS, queue, (current) -> current.outcomes().acknowledgedCount())
			.tags("queue", queue.id(), "outcome", "acked", "reason", "none")
			.register(registry);
		bindCopied(queue, Kind.SIDE, "side_topic", registry);
		bindCopied(queue, Kind.FORWARD, "forwarded", registry);
		FunctionCounter.builder(RECORDS, queue, (current) -> current.admission().skipped())
			.tags("queue", queue.id(), "outcome", "skipped", "reason", "none")
			.register(registry);
		FunctionCounter.builder(RECORDS, queue, (current) -> current.figures().skippedAsTooOld())
			.tags("queue", queue.id(), "outcome", "skipped", "reason", DeadLetterReason.TOO_OLD.tag())
			.register(registry);
		for (DeadLetterReason reason : DeadLetterReason.values()) {
			FunctionCounter.builder(RECORDS, queue, (current) -> current.copyWriter().counts().published(reason))
				.tags("queue", queue.id(), "outcome", "dlq", "reason", reason.tag())
				.register(registry);
		}
		ScrapedCounts<WaitReason> waiting = new ScrapedCounts<>((scraped) -> scraped.figures().waiting());
		for (WaitReason reason : EnumSet.complementOf(EnumSet.of(WaitReason.UNKNOWN))) {
			Gauge.builder(WAITING, queue, (current) -> waiting.of(current, reason))
				.tags("queue", queue.id(), "reason", reason.name().toLowerCase(Locale.ROOT))
				.register(registry);
		}
		Gauge.builder(WANTED_CONCURRENCY, queue, this.doctor::wantedConcurrency)
			.tag("queue", queue.id())
			.register(registry);
		Gauge.builder(WANTED_INSTANCES, queue, this.doctor::wantedInstances)
			.tag("queue", queue.id())
			.register(registry);
		Gauge.builder(DLQ_DEPTH, queue, this::depth).tag("queue", queue.id()).register(registry);
		Gauge.builder(DLQ_OLDEST_AGE, queue, this::oldestAge)
			.baseUnit("seconds")
			.tag("queue", queue.id())
			.register(registry);
		ScrapedCounts<Finding.Kind> findings = new ScrapedCounts<>(this::countFindings);
		for (Finding.Kind kind : Finding.Kind.values()) {
			Gauge.builder(FINDINGS, queue, (current) -> findings.of(current, kind))
				.tags("queue", queue.id(), "kind", kind.tag())
				.register(registry);
		}
		bindLatest(queue, "processed", OutcomeCounts::processed, registry);
		bindLatest(queue, "failed", OutcomeCounts::failed, registry);
		bindJobs(queue.id(), registry);
		queue.engines().forEach((engine) -> bindWait(engine, tags, registry));
		queue.servedLanes().forEach((lane) -> bind(lane, tags.and("lane", lane.name()), registry));
	}

	private static void bindWait(LaneEngine engine, Tags tags, MeterRegistry registry) {
		Timer timer = Timer.builder(WAIT)
			.tags(tags.and("lane", engine.lane()))
			.serviceLevelObjectives(WAIT_BUCKETS)
			.register(registry);
		engine.waitTimes().addListener((millis) -> timer.record(millis, TimeUnit.MILLISECONDS));
	}

	private static void bind(QueueLane lane, Tags tags, MeterRegistry registry) {
		for (LaneMeter meter : LaneMeter.values()) {
			meter.measure().register(lane, tags, registry);
		}
	}

	private void bindLatest(Queue queue, String outcome, ToDoubleFunction<OutcomeCounts> count,
			MeterRegistry registry) {
		Gauge.builder(LATEST_RECORDS, queue, (current) -> count.applyAsDouble(this.latest.apply(current)))
			.tags("queue", queue.id(), "outcome", outcome)
			.register(registry);
	}

	private void bindJobs(String queue, MeterRegistry registry) {
		Gauge.builder(JOBS_ACTIVE, this.jobs, (current) -> current.active(queue))
			.tag("queue", queue)
			.register(registry);
		for (JobAction action : JobAction.values()) {
			for (JobTotals.Result result : JobTotals.Result.values()) {
				FunctionCounter
					.builder(JOB_RECORDS, this.jobs, (current) -> current.totals().count(queue, action, result))
					.tags("queue", queue, "action", action.name().toLowerCase(Locale.ROOT), "result", result.tag())
					.register(registry);
			}
		}
	}

	private static void bindCopied(Queue queue, Kind kind, String outcome, MeterRegistry registry) {
		FunctionCounter.builder(RECORDS, queue, (current) -> current.copyWriter().counts().copied(kind))
			.tags("queue", queue.id(), "outcome", outcome, "reason", "none")
			.register(registry);
	}

	private double depth(Queue queue) {
		Long depth = this.deadLetters.depth(queue);
		return (depth != null) ? depth : Double.NaN;
	}

	private double oldestAge(Queue queue) {
		Duration age = this.deadLetters.oldestAge(queue);
		return (age != null) ? age.toMillis() / 1000.0 : Double.NaN;
	}

	private Map<Finding.Kind, Long> countFindings(Queue queue) {
		return this.doctor.findings(queue)
			.stream()
			.collect(Collectors.groupingBy(Finding::kind, Collectors.counting()));
	}

}
