package io.queuestarter.internal.view.report.status;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * One point of the charts, for one instance or for all.
 *
 * @param time end of the ten seconds that it covers
 * @param processed records processed per second
 * @param failed failed attempts per second that are retried
 * @param deadLettered records dead-lettered per second
 * @param backlog records that are due and not settled
 * @param waitingSeconds longest time for which a record has been due without running
 * @param share part of the source partitions that it covers, from 0 to 1
 * @param starts the starts of the instances for which this is one of the first samples
 */
public record Sample(Instant time, double processed, double failed, double deadLettered, long backlog,
		double waitingSeconds, double share, List<Start> starts) {

	/** Time between two samples. */
	public static final Duration STEP = Duration.ofSeconds(10);

	/** Time for which samples are kept. */
	public static final Duration HISTORY = Duration.ofHours(1);

	public Sample plus(Sample other) {
		return new Sample(this.time, this.processed + other.processed, this.failed + other.failed,
				this.deadLettered + other.deadLettered, this.backlog + other.backlog,
				Math.max(this.waitingSeconds, other.waitingSeconds), this.share + other.share,
				Stream.concat(this.starts.stream(), other.starts.stream()).toList());
	}

	/** Returns a copy that names the start of an application, if that is known. */
	public Sample withStart(Application application) {
		Instant started = application.started();
		return new Sample(this.time, this.processed, this.failed, this.deadLettered, this.backlog, this.waitingSeconds,
				this.share, (started != null) ? List.of(new Start(started, application.version())) : List.of());
	}

	/**
	 * Whether the time is a multiple of ten seconds, as that of every valid sample is.
	 */
	public boolean fallsOnStep() {
		return this.time.getNano() == 0 && this.time.getEpochSecond() % STEP.toSeconds() == 0;
	}

	/**
	 * The number of this sample within its hour, from 0 to 359. It is part of the record
	 * key, so compaction keeps one hour of samples.
	 */
	public long indexInHour() {
		return this.time.getEpochSecond() % HISTORY.toSeconds() / STEP.toSeconds();
	}

	/**
	 * The start of an instance, as in a deployment.
	 *
	 * @param version version of its application, or {@code null} if unknown
	 */
	public record Start(Instant time, @Nullable String version) {

	}

}
