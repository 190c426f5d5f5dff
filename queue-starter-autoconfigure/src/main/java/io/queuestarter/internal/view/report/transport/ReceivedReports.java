package io.queuestarter.internal.view.report.transport;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.Sample;
import io.queuestarter.internal.view.report.status.Status;

/**
 * Keeps the reports on one queue in limited memory: the latest status of each other
 * instance, the reported jobs, and an hour of chart samples, including those of this
 * instance. An instance is identified by its "run", an id that changes with each restart.
 * <em>Thread-safe.</em>
 */
public final class ReceivedReports {

	/**
	 * An older status is dropped. By then the group has given the partitions of a dead
	 * instance to others.
	 */
	private static final Duration MAX_STATUS_AGE = Duration.ofMinutes(1);

	/**
	 * Time in which all instances write their sample for a step. It is also how far the
	 * time of a status may lie in the future.
	 */
	private static final Duration WRITE_DELAY = Duration.ofSeconds(5);

	private static final int MAX_JOBS = 200;

	private static final int MAX_INSTANCES = 1_000;

	/**
	 * Enough for an hour with 250 instances. With more instances, the history is shorter.
	 */
	private static final int MAX_SAMPLES = 90_000;

	/** By how much the clock of another instance may be ahead. */
	private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);

	@GuardedBy("this")
	private int sampleCount;

	/** By run. */
	@GuardedBy("this")
	private final LatestReports<Dated<Status>> statuses = new LatestReports<>(MAX_INSTANCES);

	/** By time and run. */
	@GuardedBy("this")
	private final NavigableMap<Instant, Map<String, Sample>> samples = new TreeMap<>();

	/** By id. */
	@GuardedBy("this")
	private final LatestReports<Dated<JobView>> jobs = new LatestReports<>(MAX_JOBS);

	private final TimeSource time;

	public ReceivedReports(TimeSource time) {
		this.time = time;
	}

	/**
	 * Notes a record of the report topic.
	 * @param value the report, or {@code null} if its instance has left
	 * @param timestamp when it was written, by {@link TimeSource#brokerNow()}
	 * @throws IllegalArgumentException if it cannot be read
	 */
	public synchronized void add(ReportKey key, byte @Nullable [] value, Instant timestamp) {
		// A report with a timestamp in the future would not age.
		Instant written = Collections.min(List.of(timestamp, this.time.brokerNow()));
		if (value == null) {
			this.statuses.remove(key.run());
			return;
		}
		switch (key.kind()) {
			case STATUS ->
				this.statuses.put(key.run(), new Dated<>(ReportText.read(value, Status.class), written), value.length);
			case SAMPLE -> add(key.run(), ReportText.read(value, Sample.class));
			case JOB -> {
				JobView job = ReportText.read(value, JobView.class);
				this.jobs.put(job.id(), new Dated<>(job, written), value.length);
			}
		}
	}

	/**
	 * Keeps the sample of an instance, unless its time is no multiple of ten seconds or
	 * is too far in the future. Drops the samples that are over an hour old, and the
	 * oldest samples beyond the limit.
	 */
	public synchronized void add(String run, Sample sample) {
		Instant now = this.time.brokerNow();
		Instant first = now.minus(Sample.HISTORY);
		if (!sample.fallsOnStep() || sample.time().isAfter(now.plus(MAX_CLOCK_SKEW))) {
			return;
		}
		Map<String, Sample> byRun = this.samples.computeIfAbsent(sample.time(), (time) -> new HashMap<>());
		if (byRun.size() < MAX_INSTANCES && byRun.put(run, sample) == null) {
			this.sampleCount++;
		}
		while (this.sampleCount > MAX_SAMPLES || !this.samples.headMap(first).isEmpty()) {
			this.sampleCount -= this.samples.pollFirstEntry().getValue().size();
		}
	}

	/** The last reports of the other instances. */
	public synchronized List<Report> reports() {
		Instant now = this.time.brokerNow();
		this.statuses.all().forEach((run, status) -> {
			if (status.age(now).compareTo(MAX_STATUS_AGE) > 0 || status.written().isAfter(now.plus(WRITE_DELAY))) {
				this.statuses.remove(run);
			}
		});
		return this.statuses.all()
			.entrySet()
			.stream()
			.map((last) -> new Report(last.getKey(), last.getValue().age(now), last.getValue().value()))
			.toList();
	}

	/**
	 * The samples, summed over all instances, the oldest first.
	 * @param isAlone whether this is the only instance; otherwise the last few seconds
	 * are left out, because samples of others may still arrive
	 */
	public synchronized List<Sample> history(boolean isAlone) {
		return this.samples.headMap(this.time.brokerNow().minus(isAlone ? Duration.ZERO : WRITE_DELAY))
			.values()
			.stream()
			.flatMap((byRun) -> byRun.values().stream().reduce(Sample::plus).stream())
			.toList();
	}

	/**
	 * The latest report on each job. Its time is converted from the brokers' clock to
	 * this host's, because jobs of all clusters are listed together.
	 */
	public synchronized List<Dated<JobView>> jobs() {
		Duration skew = this.time.skew();
		return this.jobs.all()
			.values()
			.stream()
			.map((job) -> new Dated<>(job.value(), job.written().plus(skew)))
			.toList();
	}

	public record Dated<T>(T value, Instant written) {

		public Duration age(Instant now) {
			return now.isAfter(this.written) ? Duration.between(this.written, now).truncatedTo(ChronoUnit.MILLIS)
					: Duration.ZERO;
		}

	}

}
