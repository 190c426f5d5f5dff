package io.queuestarter.internal.control.jobs.model;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.atomic.LongAdder;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.control.browse.scan.DeadLetter;

/**
 * The status and counters of a job that merges, replays or purges dead letters. The job's
 * thread updates them, and other threads pause or cancel the job and take {@link #view()
 * snapshots}. <em>Thread-safe.</em>
 */
public final class Job {

	/**
	 * Maximum number of skipped and failed dead letters to list; others are only counted.
	 */
	private static final int MAX_LISTED = 100;

	private final String id;

	private final String queue;

	private final String instance;

	private final JobRequest request;

	private final Map<String, Object> shownFilter;

	private final Instant created;

	private final Map<JobTotals.Result, LongAdder> totals = new EnumMap<>(JobTotals.Result.class);

	private JobStatus status = JobStatus.PENDING;

	private @Nullable Instant started;

	private @Nullable Instant ended;

	private @Nullable String waitsFor;

	private @Nullable String lastError;

	private Map<TopicPartition, Long> ends = Map.of();

	private Map<TopicPartition, Long> positions = Map.of();

	private long toScan;

	private long scanned;

	private @Nullable Long planned;

	private long finished;

	/** Whether something keeps all letters from starting. */
	private boolean isBlocked;

	/**
	 * The time since the first letter began, without pauses of the job, and when that was
	 * measured; null before the first letter.
	 */
	private @Nullable WorkTime workTime;

	private long moved;

	private long notDeleted;

	private Map<String, Long> keptFrom = Map.of();

	private long failedAgain;

	private long failed;

	private int inFlight;

	private final Map<String, Long> skipped = new HashMap<>();

	private final List<JobView.Skipped> listed = new ArrayList<>();

	/** When the job last read or finished a letter, or changed its status. */
	private long progressNanos;

	private final TimeSource time;

	public Job(String id, String queue, String instance, JobRequest request, JobTotals totals, TimeSource time) {
		this.time = time;
		this.id = id;
		this.queue = queue;
		this.instance = instance;
		this.request = request;
		this.shownFilter = JobView.shortened(request.filter().parsedValues());
		this.planned = request.plannedLetters();
		this.created = time.now();
		this.progressNanos = time.nanoTime();
		for (JobTotals.Result result : JobTotals.Result.values()) {
			this.totals.put(result, totals.counter(queue, request.action(), result));
		}
	}

	public TimeSource time() {
		return this.time;
	}

	public String id() {
		return this.id;
	}

	public String queue() {
		return this.queue;
	}

	public JobRequest request() {
		return this.request;
	}

	public Instant created() {
		return this.created;
	}

	public synchronized JobStatus status() {
		return this.status;
	}

	/** Returns false if the job has already ended. */
	public synchronized boolean cancel() {
		if (this.status.isEnded()) {
			return false;
		}
		this.status = JobStatus.CANCELLING;
		return true;
	}

	/** Returns false if the job cannot be paused or resumed now. */
	public synchronized boolean pause(boolean paused) {
		if (this.status != (paused ? JobStatus.RUNNING : JobStatus.PAUSED)) {
			return false;
		}
		if (this.workTime != null) {
			this.workTime = new WorkTime(workedNanos(this.workTime), this.time.nanoTime());
		}
		this.status = paused ? JobStatus.PAUSED : JobStatus.RUNNING;
		noteProgress();
		return true;
	}

	public synchronized boolean isPaused() {
		return this.status == JobStatus.PAUSED;
	}

	public synchronized boolean isCancelled() {
		return this.status == JobStatus.CANCELLING;
	}

	/** Notes that the job has begun to read, and between which offsets. */
	public synchronized void running(Map<TopicPartition, Long> starts, Map<TopicPartition, Long> ends) {
		if (this.status == JobStatus.PENDING) {
			this.status = JobStatus.RUNNING;
		}
		this.started = this.time.now();
		noteProgress();
		this.ends = OrderedCopy.of(ends);
		this.positions = OrderedCopy.of(starts);
		ends.forEach((partition, end) -> this.toScan += Math.max(0, end - starts.getOrDefault(partition, 0L)));
	}

	/**
	 * Notes the current progress.
	 * @param obstacle what keeps all letters from starting, or {@code null}
	 * @param stallReason what else the job waits for, or {@code null}
	 */
	public synchronized void progress(Map<TopicPartition, Long> positions, int inFlight, @Nullable String obstacle,
			@Nullable String stallReason) {
		this.positions = OrderedCopy.of(positions);
		this.inFlight = inFlight;
		this.isBlocked = obstacle != null;
		this.waitsFor = (obstacle != null) ? obstacle : stallReason;
	}

	/** Sets the number of letters to move, for a job that has no plan. */
	public synchronized void planned(long letters) {
		this.planned = letters;
	}

	/** Notes that the move of a letter begins. */
	public synchronized void began() {
		if (this.workTime == null) {
			this.workTime = new WorkTime(0, this.time.nanoTime());
		}
	}

	/** Counts a move that has ended, with any result. */
	public synchronized void finished() {
		this.finished++;
	}

	/**
	 * Counts a record that was read.
	 * @param isPurgedButKept whether a purge of whole topics cannot delete the letter,
	 * but only mark it as resolved, because letters of other queues come before it
	 */
	public synchronized void scanned(boolean isPurgedButKept) {
		this.scanned++;
		noteProgress();
		this.notDeleted += isPurgedButKept ? 1 : 0;
	}

	/** Notes where a purge of whole topics stops deleting, by partition. */
	public synchronized void keptFrom(Map<String, Long> offsets) {
		this.keptFrom = offsets;
	}

	/**
	 * Counts a resolved dead letter.
	 * @param hasFailedAgain whether the handler failed again, so that a new dead letter
	 * replaces it
	 */
	public synchronized void moved(boolean hasFailedAgain) {
		this.moved++;
		this.failedAgain += hasFailedAgain ? 1 : 0;
		count(hasFailedAgain ? JobTotals.Result.FAILED_AGAIN : JobTotals.Result.MOVED);
	}

	public synchronized void failed(DeadLetter letter, String reason, String error) {
		this.failed++;
		count(JobTotals.Result.FAILED);
		this.lastError = letter.partition() + "@" + letter.offset() + ": " + error;
		list(letter, reason);
	}

	public synchronized void skipped(DeadLetter letter, SkipReason reason) {
		this.skipped.merge(reason.tag(), 1L, Long::sum);
		count(JobTotals.Result.SKIPPED);
		list(letter, reason.tag());
	}

	private void list(DeadLetter letter, String reason) {
		if (this.listed.size() < MAX_LISTED) {
			this.listed.add(new JobView.Skipped(letter.partition() + "@" + letter.offset(), reason));
		}
	}

	private void count(JobTotals.Result result) {
		Objects.requireNonNull(this.totals.get(result)).increment();
		noteProgress();
	}

	/** Notes that the job is not stalled. */
	public synchronized void noteProgress() {
		this.progressNanos = this.time.nanoTime();
	}

	/** Time since the job has read or finished a letter, or was paused or resumed. */
	public synchronized Duration withoutProgress() {
		return Duration.ofNanos(this.time.nanoTime() - this.progressNanos);
	}

	/** Whether any unresolved dead letter matched the filter. */
	public synchronized boolean hasFound() {
		return this.moved > 0 || this.failed > 0 || !this.skipped.isEmpty();
	}

	public synchronized void end(JobStatus end, @Nullable String error) {
		this.status = end;
		this.ended = this.time.now();
		this.waitsFor = null;
		this.inFlight = 0;
		if (error != null) {
			this.lastError = error;
		}
	}

	public synchronized JobView view() {
		Instant now = this.time.now();
		boolean merges = this.request.action() != JobAction.PURGE;
		return new JobView(this.id, this.queue, this.request.action(), this.status, this.request.by(),
				this.request.reason(), this.shownFilter, merges ? this.request.target().toString() : null,
				(this.request.edit() != null) ? this.request.edit().parts() : null, this.request.rate(),
				(this.request.max() < Long.MAX_VALUE) ? this.request.max() : null, this.instance, this.created,
				this.started, this.ended, text(this.ends), text(this.positions), this.toScan, this.scanned,
				(this.planned != null) ? Long.valueOf(Math.max(this.planned, this.finished)) : null, this.finished,
				this.moved, this.notDeleted, this.keptFrom, this.failedAgain,
				this.request.filter().withUncompared(this.skipped), List.copyOf(this.listed), this.failed,
				this.inFlight, rate(now), eta(), this.waitsFor, this.lastError);
	}

	/** Progress for the log, without the counts that are 0. */
	public String summary() {
		JobView view = view();
		StringJoiner text = new StringJoiner(", ");
		text.add(view.moved()
				+ ((this.request.action() == JobAction.PURGE) ? " dead letters purged" : " dead letters moved"));
		if (view.failedAgain() > 0) {
			text.add(view.failedAgain() + " of them failed again");
		}
		if (view.failed() > 0) {
			text.add(view.failed() + " failed");
		}
		view.keptFrom()
			.forEach((partition, offset) -> text
				.add("nothing deleted from " + partition + "@" + offset + " on, which is not a letter of this queue"));
		view.skipped().forEach((reason, count) -> text.add(count + " skipped (" + reason + ")"));
		return String.format(Locale.ROOT, "%s; %d%s finished, %.1f dead letters per second", text, view.finished(),
				(view.planned() != null) ? " of " + view.planned() : "", view.ratePerSecond());
	}

	/** Resolved dead letters per second, rounded to one decimal place. */
	private double rate(Instant now) {
		Instant begin = this.started;
		if (begin == null || this.moved == 0) {
			return 0;
		}
		Instant until = (this.ended != null) ? this.ended : now;
		long millis = Math.max(1, Duration.between(begin, until).toMillis());
		return Math.round(this.moved * 10_000.0 / millis) / 10.0;
	}

	/**
	 * The time for the remaining letters at the pace of the finished ones, and at least
	 * what the rate needs. Offsets say nothing about it, because the job passes resolved
	 * letters and those outside its filter at once.
	 */
	private @Nullable Duration eta() {
		if (this.planned == null || this.workTime == null || this.finished == 0 || this.isBlocked
				|| this.status != JobStatus.RUNNING) {
			return null;
		}
		double millisEach = Math.max(workedNanos(this.workTime) / 1e6 / this.finished,
				(this.request.rate() > 0) ? 1_000.0 / this.request.rate() : 0);
		return Duration.ofMillis(Math.round(millisEach * Math.max(0, this.planned - this.finished)));
	}

	private long workedNanos(WorkTime last) {
		return last.nanos() + ((this.status != JobStatus.PAUSED) ? this.time.nanoTime() - last.measuredNanos() : 0);
	}

	private static Map<String, Long> text(Map<TopicPartition, Long> offsets) {
		Map<String, Long> text = new TreeMap<>();
		offsets.forEach((partition, offset) -> text.put(partition.toString(), offset));
		return text;
	}

	@Override
	public String toString() {
		return this.request.action().name().toLowerCase(Locale.ROOT) + " job '" + this.id + "' of queue '" + this.queue
				+ "'";
	}

	private record WorkTime(long nanos, long measuredNanos) {

	}

}
