package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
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
	 * {@code acked}, {@code dlq}, {@code side_topic}, {@code forwarded},
	 * {@code superseded} or {@code skipped}. {@code reason} says why a record was
	 * dead-lettered, is {@code too_old} for one that {@code max-age} has skipped, and
	 * otherwise {@code none}.
	 */
	public static final String RECORDS = "kafka.queue.records";

	/**
	 * The records that the verdict judges, usually those of the last minute.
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
		bindRecords(queue, tags, registry);
		ScrapedCounts<WaitReason> waiting = new ScrapedCounts<>((scraped) -> scraped.figures().waiting());
		for (WaitReason reason : EnumSet.complementOf(EnumSet.of(WaitReason.UNKNOWN))) {
			gauge(WAITING, (current) -> waiting.of(current, reason)).register(queue,
					tags.and("reason", reason.name().toLowerCase(Locale.ROOT)), registry);
		}
		gauge(WANTED_CONCURRENCY, this.doctor::wantedConcurrency).register(queue, tags, registry);
		gauge(WANTED_INSTANCES, this.doctor::wantedInstances).register(queue, tags, registry);
		gauge(DLQ_DEPTH, this::depth).register(queue, tags, registry);
		new Measure<>(DLQ_OLDEST_AGE, Measure.Kind.GAUGE, "seconds", this::oldestAge).register(queue, tags, registry);
		ScrapedCounts<Finding.Kind> findings = new ScrapedCounts<>(this::countFindings);
		for (Finding.Kind kind : Finding.Kind.values()) {
			gauge(FINDINGS, (current) -> findings.of(current, kind)).register(queue, tags.and("kind", kind.tag()),
					registry);
		}
		gauge(LATEST_RECORDS, (current) -> this.latest.apply(current).processed()).register(queue,
				tags.and("outcome", "processed"), registry);
		gauge(LATEST_RECORDS, (current) -> this.latest.apply(current).failed()).register(queue,
				tags.and("outcome", "failed"), registry);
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

	private static void bindRecords(Queue queue, Tags tags, MeterRegistry registry) {
		BiConsumer<Tags, ToDoubleFunction<Queue>> bind = (outcome,
				count) -> FunctionCounter.builder(RECORDS, queue, count).tags(tags.and(outcome)).register(registry);
		bind.accept(outcome("acked", "none"), (current) -> current.outcomes().acknowledgedCount());
		bind.accept(outcome("side_topic", "none"), (current) -> current.copyWriter().counts().copied(Kind.SIDE));
		bind.accept(outcome("forwarded", "none"), (current) -> current.copyWriter().counts().copied(Kind.FORWARD));
		bind.accept(outcome("superseded", "none"), (current) -> current.outcomes().supersededCount());
		bind.accept(outcome("skipped", "none"), (current) -> current.lanes().admission().skipped());
		bind.accept(outcome("skipped", DeadLetterReason.TOO_OLD.tag()),
				(current) -> current.figures().skippedAsTooOld());
		for (DeadLetterReason reason : DeadLetterReason.values()) {
			bind.accept(outcome("dlq", reason.tag()), (current) -> current.copyWriter().counts().published(reason));
		}
	}

	private static Tags outcome(String outcome, String reason) {
		return Tags.of("outcome", outcome, "reason", reason);
	}

	private static Measure<Queue> gauge(String name, ToDoubleFunction<Queue> value) {
		return new Measure<>(name, Measure.Kind.GAUGE, null, value);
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
