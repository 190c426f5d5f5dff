package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.delivery.range.LostRecords;
import io.queuestarter.internal.engine.journal.JournalBlock;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Watches how the records of one queue end on this instance, and reports a finding if a
 * quarter or more of the latest records fail. Each topic and lane is judged separately,
 * so that a busy topic does not hide the failures of a quiet one. The input is the events
 * of the queue's journal. Each second, the watch also produces the {@link RecentOutcomes}
 * for the queue's verdict. <em>Thread-safe.</em>
 */
public final class OutcomeWatch {

	/** The finding ends only below this lower share, so that it does not flap. */
	private static final double RECOVERED_SHARE = 0.8 * OutcomeCounts.BAD_SHARE;

	/** Expired records are reported until this long after the last of them. */
	private static final int EXPIRED_SECONDS = 600;

	/** An unusual number of retries is reported once it has lasted this long. */
	private static final int RETRYING_SECONDS = 20;

	/** More retries than this for each record that ends are unusual. */
	private static final int MAX_RETRIES_PER_RECORD = 3;

	/** Minimum time before new dead letters cause another count. */
	private static final int RECOUNT_SECONDS = 5;

	/**
	 * An unacknowledged record is reported once it has held back the commit this long.
	 */
	private static final int UNACKNOWLEDGED_SECONDS = 60;

	private final Queue queue;

	private final DeadLetterWatch deadLetters;

	private final Map<TopicLane, OutcomeWindow> windows = new HashMap<>();

	private final CountSince expired = new CountSince();

	private final CountSince expiredInDoubt = new CountSince();

	private final CountSince retried = new CountSince();

	/**
	 * For each unacknowledged record that holds back a commit, the second since which it
	 * does.
	 */
	private Map<String, Long> unacknowledged = Map.of();

	/** Number of records that have ended since the count of retries was reset. */
	private double endedSinceRetryReset;

	/** When a record last succeeded, or the watch began. */
	private long successSecond;

	private boolean isFailing;

	/** Whether a job has resolved dead letters since the last count was asked for. */
	private boolean hasResolved;

	private long resolvedSecond;

	/**
	 * Whether this instance has written dead letters since the last count was asked for.
	 */
	private boolean hasNewLetters;

	private long nextCountSecond = Long.MIN_VALUE;

	/** Volatile; the result of the last refresh. */
	private volatile RecentOutcomes recent = RecentOutcomes.NONE;

	public OutcomeWatch(Queue queue, DeadLetterWatch deadLetters) {
		this.queue = queue;
		this.deadLetters = deadLetters;
		this.successSecond = second();
	}

	public RecentOutcomes recent() {
		return this.recent;
	}

	public synchronized void add(List<JournalBlock> blocks) {
		long now = second();
		for (JournalBlock block : blocks) {
			JournalBlock.Key key = block.key();
			OutcomeCounts counts = OutcomeCounts.of(block);
			if (counts.total() > 0) {
				this.windows
					.computeIfAbsent(new TopicLane(key.source().topic(), key.lane()), (part) -> new OutcomeWindow())
					.add(now, key.source().partition(), block.offsets(), counts);
				this.endedSinceRetryReset += counts.total();
			}
			this.successSecond = (counts.processed() > 0) ? now : this.successSecond;
			this.hasNewLetters |= key.kind() == RecordEvent.Kind.DEAD_LETTERED;
			if (key.action() != null && key.action().job() != null) {
				this.hasResolved = true;
				this.resolvedSecond = now;
			}
		}
	}

	/**
	 * Updates the finding and the recent outcomes. Call it every second, unless the queue
	 * is idle.
	 */
	public synchronized void refresh() {
		long now = second();
		followDeadLetters(now);
		Map<TopicLane, OutcomeCounts> parts = new HashMap<>();
		this.windows.forEach((part, window) -> parts.put(part, window.latest(now)));
		parts.values().removeIf((counts) -> counts.total() == 0);
		this.windows.keySet().retainAll(parts.keySet());
		OutcomeCounts all = parts.values().stream().reduce(OutcomeCounts.NONE, OutcomeCounts::plus);
		report(all, parts);
		OutcomeCounts lastMinute = this.windows.values()
			.stream()
			.map((window) -> window.lastMinute(now))
			.reduce(OutcomeCounts.NONE, OutcomeCounts::plus);
		countExpired(now);
		this.recent = new RecentOutcomes(all, lastMinute, this.expired.count() + this.expiredInDoubt.count(),
				this.expiredInDoubt.count(), retriedInVain(now), unacknowledged(now),
				this.queue.topics().writesDeadLetters() && this.deadLetters.depth(this.queue) == null, outageCause(),
				Standstill.of(this.queue, Duration.ofSeconds(now - this.successSecond)));
	}

	/**
	 * Asks for a new count of the dead letters in two cases:
	 * <ul>
	 * <li>New letters were written, and the queue is failing or has no count above 0.
	 * This happens at most every five seconds.</li>
	 * <li>A job has resolved letters, the last of them two seconds ago. The job has
	 * committed by then, because it commits every second.</li>
	 * </ul>
	 * If a count finds no letters, earlier dead letters no longer count as failures.
	 */
	private void followDeadLetters(long now) {
		boolean isTooLow = this.hasNewLetters && now >= this.nextCountSecond
				&& (this.isFailing || Objects.requireNonNullElse(this.deadLetters.depth(this.queue), 0L) == 0);
		if (isTooLow || (this.hasResolved && now - this.resolvedSecond >= 2)) {
			this.hasResolved &= now - this.resolvedSecond < 2;
			this.hasNewLetters = false;
			this.nextCountSecond = now + RECOUNT_SECONDS;
			this.deadLetters.countSoon();
		}
		this.deadLetters.countIfNew(this.queue);
		Duration empty = this.deadLetters.sinceEmpty(this.queue);
		if (empty != null) {
			this.windows.values().forEach((window) -> window.forgetDeadLetters(now - empty.toSeconds() - 1));
		}
	}

	/**
	 * Sets or clears the finding. If the queue has lanes or several topics, it names the
	 * failing topic and lane with the most failures. If there is no such part, all
	 * records are judged together.
	 */
	private void report(OutcomeCounts all, Map<TopicLane, OutcomeCounts> parts) {
		double share = this.isFailing ? RECOVERED_SHARE : OutcomeCounts.BAD_SHARE;
		Optional<String> text = parts.entrySet()
			.stream()
			// Records without a lane always fail, so they are judged only as a share of
			// all records.
			.filter((part) -> (this.queue.topics().sources().size() > 1 || !this.queue.servedLanes().isEmpty())
					&& part.getValue().fails(share) && !part.getKey().lane().equals(ContextRules.UNKNOWN_LANE))
			.max(Comparator.comparingDouble((part) -> part.getValue().failed()))
			.map((part) -> part.getValue()
				.failureText(" of " + part.getKey().topic()
						+ (this.queue.servedLanes().isEmpty() ? "" : " in lane " + part.getKey().lane())))
			.or(() -> all.fails(share) ? Optional.of(all.failureText("")) : Optional.empty());
		this.isFailing = text.isPresent();
		this.queue.findings().report("outcomes", Finding.Kind.RECORDS_FAILING, text.stream());
	}

	private void countExpired(long now) {
		LostRecords.Count count = this.queue.lanes().intakeCounts().lost().expired();
		this.expired.update(count.sure(), now);
		this.expiredInDoubt.update(count.inDoubt(), now);
		boolean isOld = now - Math.max(this.expired.lastSecond, this.expiredInDoubt.lastSecond) > EXPIRED_SECONDS;
		if (isOld) {
			this.expired.reset(count.sure());
		}
		// A doubt may end long after it was last reported.
		if (isOld || this.expiredInDoubt.count() < 0) {
			this.expiredInDoubt.reset(count.inDoubt());
		}
	}

	/**
	 * The number of retries if, for 20 seconds, there have been more than three for each
	 * record that has ended; otherwise 0. The count restarts when that ratio no longer
	 * holds, or no record is unfinished.
	 */
	private long retriedInVain(long now) {
		this.retried.update(this.queue.outcomes().retriedCount(), now);
		if (this.retried.count() <= MAX_RETRIES_PER_RECORD * this.endedSinceRetryReset
				|| this.queue.partitions().stream().allMatch((view) -> view.unfinished() == 0)) {
			this.retried.reset(this.retried.value);
			this.endedSinceRetryReset = 0;
		}
		return (now - this.retried.firstSecond >= RETRYING_SECONDS) ? this.retried.count() : 0;
	}

	/**
	 * The position of a record that an adopted listener has left unacknowledged for a
	 * minute, such as {@code trips-0@42}, or null.
	 */
	private @Nullable String unacknowledged(long now) {
		Map<String, Long> current = new TreeMap<>();
		for (OpenRecords records : (this.queue.settings().adopted() != null) ? this.queue.records()
				: List.<OpenRecords>of()) {
			long offset = records.firstUnacknowledged();
			if (offset != Long.MAX_VALUE) {
				String name = records.partition() + "@" + offset;
				current.put(name, this.unacknowledged.getOrDefault(name, now));
			}
		}
		this.unacknowledged = current;
		return current.entrySet()
			.stream()
			.filter((held) -> now - held.getValue() >= UNACKNOWLEDGED_SECONDS)
			.map(Map.Entry::getKey)
			.findFirst()
			.orElse(null);
	}

	/**
	 * The exception class that has opened a circuit breaker: the first word of its
	 * reason.
	 */
	private @Nullable String outageCause() {
		for (CircuitState circuit : this.queue.figures().circuitStates()) {
			if (circuit.reason() != null) {
				return circuit.reason().split("[ ,:]", 2)[0];
			}
		}
		return null;
	}

	private long second() {
		return TimeUnit.NANOSECONDS.toSeconds(this.queue.time().nanoTime());
	}

	private record TopicLane(String topic, String lane) {

	}

	/** By how much a counter has risen since a reset, and when. */
	private static final class CountSince {

		private long start;

		private long value;

		private long firstSecond;

		private long lastSecond = Long.MIN_VALUE / 2;

		void reset(long current) {
			this.start = current;
			this.value = current;
		}

		void update(long current, long now) {
			this.firstSecond = (count() > 0) ? this.firstSecond : now;
			this.lastSecond = (current > this.value) ? now : this.lastSecond;
			this.value = current;
		}

		long count() {
			return this.value - this.start;
		}

	}

}
