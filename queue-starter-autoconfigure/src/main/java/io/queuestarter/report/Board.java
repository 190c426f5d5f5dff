package io.queuestarter.report;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.jspecify.annotations.Nullable;

import io.queuestarter.jobs.JobView;

/**
 * What this instance knows of one queue, from its own reports and from those of the
 * others. <em>Thread-safe.</em>
 */
final class Board {

	/** By then the group has given the partitions of a dead instance to others. */
	private static final Duration FORGET = Duration.ofMinutes(1);

	/** Time in which all instances write a sample. */
	private static final Duration LATE = Duration.ofSeconds(5);

	private static final int MOST_JOBS = 200;

	/** By run. */
	@GuardedBy("this")
	private final Map<String, Dated<Status>> statuses = new HashMap<>();

	/** By time and run. */
	@GuardedBy("this")
	private final NavigableMap<Instant, Map<String, Sample>> samples = new TreeMap<>();

	/** By id. */
	@GuardedBy("this")
	private final Map<String, Dated<JobView>> jobs = new HashMap<>();

	/**
	 * Notes a record of the report topic.
	 * @param written when it was written, by the clock of this instance
	 * @throws IllegalArgumentException if it cannot be read
	 */
	synchronized void add(ReportKey key, byte @Nullable [] value, Instant written) {
		if (value == null) {
			this.statuses.remove(key.run());
			return;
		}
		switch (key.kind()) {
			case STATUS -> this.statuses.put(key.run(), new Dated<>(ReportText.read(value, Status.class), written));
			case SAMPLE -> add(key.run(), ReportText.read(value, Sample.class));
			case JOB -> add(new Dated<>(ReportText.read(value, JobView.class), written));
		}
	}

	synchronized void add(String run, Sample sample) {
		this.samples.computeIfAbsent(sample.time(), (time) -> new HashMap<>()).put(run, sample);
		this.samples.headMap(Instant.now().minus(Sample.HISTORY)).clear();
	}

	@GuardedBy("this")
	private void add(Dated<JobView> job) {
		this.jobs.put(job.value().id(), job);
		if (this.jobs.size() > MOST_JOBS) {
			this.jobs.values().remove(Collections.min(this.jobs.values(), Comparator.comparing(Dated::written)));
		}
	}

	/** The last reports of the other instances. */
	synchronized List<Report> reports() {
		Instant now = Instant.now();
		this.statuses.values().removeIf((status) -> status.age(now).compareTo(FORGET) > 0);
		return this.statuses.entrySet()
			.stream()
			.map((last) -> new Report(last.getKey(), last.getValue().age(now), last.getValue().value()))
			.toList();
	}

	/**
	 * The samples of all instances together, the oldest first.
	 * @param isAlone whether no other instance may still add one
	 */
	synchronized List<Sample> history(boolean isAlone) {
		return this.samples.headMap(Instant.now().minus(isAlone ? Duration.ZERO : LATE))
			.values()
			.stream()
			.flatMap((byRun) -> byRun.values().stream().reduce(Sample::plus).stream())
			.toList();
	}

	synchronized List<Dated<JobView>> jobs() {
		return List.copyOf(this.jobs.values());
	}

	record Dated<T>(T value, Instant written) {

		Duration age(Instant now) {
			return now.isAfter(this.written) ? Duration.between(this.written, now).truncatedTo(ChronoUnit.MILLIS)
					: Duration.ZERO;
		}

	}

}
