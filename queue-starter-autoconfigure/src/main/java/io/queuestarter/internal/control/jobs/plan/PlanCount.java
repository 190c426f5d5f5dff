package io.queuestarter.internal.control.jobs.plan;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.control.browse.count.CountedNames;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.search.LetterPass;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.PlanEnds;
import io.queuestarter.internal.control.jobs.model.SkipReason;
import io.queuestarter.internal.control.jobs.order.KeyedLetter;
import io.queuestarter.internal.control.jobs.order.LaterRecords;
import io.queuestarter.internal.control.jobs.order.OwnerAnswers.Position;
import io.queuestarter.internal.control.jobs.run.LetterSelector;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Counts what a job would do, for its {@link Plan} (dry run). The count can continue over
 * several requests, because one request may be too short to read all dead letters. A
 * "purge of all" covers whole topics, and is the only job that deletes records. <em>Not
 * thread-safe.</em>
 */
final class PlanCount {

	private static final int MAX_NAMED = 100;

	private final JobRequest request;

	private final LetterSelector selector;

	private final LetterPass pass;

	private final Predicate<DeadLetter> awaitsListener;

	private final Map<String, Long> perException = new HashMap<>();

	private final Map<String, Long> perTarget = new HashMap<>();

	private final Map<String, Long> skipped = new HashMap<>();

	/**
	 * For each partition, the offset after the last letter that the job would move. The
	 * job ends there if the request's maximum is reached.
	 */
	private final Map<TopicPartition, Long> reached = new HashMap<>();

	private final CountedNames exceptions = new CountedNames();

	private long matched;

	private long toMove;

	/**
	 * Letters that a purge of all could only mark as resolved, because letters of other
	 * queues come before them.
	 */
	private long notDeleted;

	/**
	 * Letters to move that are so old that services may have forgotten their idempotency
	 * keys.
	 */
	private long old;

	/**
	 * Letters that a purge of all would wait for, because the dead-letter listener has
	 * not finished them.
	 */
	private long unseenByListener;

	private final Queue queue;

	/** Null unless the job leaves out superseded letters. */
	private @Nullable LaterRecords later;

	/** The letters that are counted when their check is complete. */
	private final List<Match> unchecked = new ArrayList<>();

	private final Set<String> earlierLetters = new LinkedHashSet<>();

	/** The letters that are left out for the earlier ones. */
	private final List<String> laterLetters = new ArrayList<>();

	private boolean isChecking;

	private long scannedByChecks;

	/** The offsets up to which all letters are counted. */
	private Map<TopicPartition, Long> counted = Map.of();

	PlanCount(Queue queue, JobRequest request, LetterSelector selector, Predicate<DeadLetter> awaitsListener) {
		this.queue = queue;
		this.later = LaterRecords.areChecked(queue, request) ? newCheck(queue, request, selector) : null;
		this.awaitsListener = awaitsListener;
		this.request = request;
		this.selector = selector;
		this.pass = new LetterPass(request.filter(), request.isPurgeOfAll(), this::add, this::isFull);
	}

	private static LaterRecords newCheck(Queue queue, JobRequest request, LetterSelector selector) {
		return new LaterRecords(queue, request, (letter) -> selector.leavesBehind(letter, true));
	}

	LetterPass pass() {
		return this.pass;
	}

	private void add(DeadLetter letter, boolean isResolved) {
		boolean isKept = this.selector.keeps(letter);
		// Resolved letters count here too, because a purge of all also deletes them.
		this.unseenByListener += (!isKept && this.awaitsListener.test(letter)) ? 1 : 0;
		if (isResolved || !this.selector.selects(letter)) {
			return;
		}
		SkipReason reason = this.selector.skipReason(letter);
		if (reason != null || this.selector.refusal(letter) != null) {
			this.matched++;
			this.skipped.merge((reason != null) ? reason.tag() : "refused", 1L, Long::sum);
			return;
		}
		Match match = new Match(Position.of(letter), this.exceptions.of(letter.kind()), target(letter), isKept,
				this.selector.isOld(letter), (this.later != null) ? this.later.describe(letter) : null);
		if (this.later == null) {
			count(match);
			return;
		}
		this.unchecked.add(match);
		if (match.keyed() != null) {
			this.later.add(match.keyed());
		}
	}

	private void count(Match letter) {
		this.matched++;
		SkipReason reason = (this.later != null && letter.keyed() != null)
				? this.later.skipReason(letter.position(), letter.keyed()) : null;
		if (reason != null) {
			this.skipped.merge(reason.tag(), 1L, Long::sum);
			if (reason == SkipReason.EARLIER_LETTER) {
				name(letter);
			}
		}
		else if (this.toMove < this.request.max()) {
			this.toMove++;
			this.notDeleted += letter.isKept() ? 1 : 0;
			this.old += letter.isOld() ? 1 : 0;
			this.reached.put(letter.position().partition(), letter.position().offset() + 1);
			this.perException.merge(letter.exception(), 1L, Long::sum);
			this.perTarget.merge(letter.target(), 1L, Long::sum);
		}
	}

	private void name(Match letter) {
		if (this.laterLetters.size() < MAX_NAMED && this.earlierLetters.size() < MAX_NAMED) {
			this.laterLetters.add(letter.position().toString());
			Objects.requireNonNull(this.later)
				.earlierThan(Objects.requireNonNull(letter.keyed()))
				.takeWhile((earlier) -> this.earlierLetters.size() < MAX_NAMED)
				.forEach((earlier) -> this.earlierLetters.add(earlier.toString()));
		}
	}

	private boolean isFull() {
		return this.isChecking || this.unchecked.size() >= LaterRecords.MAX_LETTERS;
	}

	/** Whether the letters that the pass has read must be checked now. */
	boolean needsCheck() {
		return !this.unchecked.isEmpty() && (isFull() || this.pass.left() == 0);
	}

	/**
	 * Continues the search for later records, and counts the letters once it is complete.
	 * @return whether it is complete
	 */
	boolean check(LetterScanner scanner, Deadline deadline) {
		LaterRecords records = Objects.requireNonNull(this.later);
		this.isChecking = !records.advance(scanner, deadline);
		if (!this.isChecking) {
			this.unchecked.forEach(this::count);
			this.unchecked.clear();
			this.scannedByChecks += records.scanned();
			this.later = newCheck(this.queue, this.request, this.selector);
		}
		return !this.isChecking;
	}

	private String target(DeadLetter letter) {
		if (this.request.action() == JobAction.PURGE) {
			return letter.partition().topic();
		}
		return (this.request.target().kind() == JobTarget.Kind.SOURCE) ? String.valueOf(letter.originTopic())
				: this.request.target().toString();
	}

	/**
	 * The plan for the letters counted so far. Its request has their end offsets, so the
	 * job affects no later letters, even if somebody repeats it.
	 * @param obstacles why records cannot be deleted, by partition
	 */
	Plan plan(Map<String, String> obstacles) {
		this.counted = this.unchecked.isEmpty() ? this.pass.positions() : this.counted;
		long scanned = this.pass.scanned();
		long left = this.pass.left();
		if (this.later != null && (left > 0 || !this.unchecked.isEmpty())) {
			// An incomplete plan shows the progress of its checks, too.
			scanned += this.scannedByChecks + this.later.scanned();
			left += this.later.left();
		}
		PlanEnds ends = new PlanEnds((this.toMove == this.request.max()) ? OrderedCopy.of(this.reached) : this.counted,
				this.pass.topics(), null, this.toMove);
		return new Plan(this.request.until(ends), this.matched, this.toMove, this.notDeleted, this.selector.keptFrom(),
				scanned, scanned + left, this.pass.left() == 0 && this.unchecked.isEmpty(),
				new TreeMap<>(this.perException), new TreeMap<>(this.perTarget), this.old,
				this.request.filter().withUncompared(this.skipped),
				(this.request.rate() > 0) ? Duration.ofSeconds(-Math.floorDiv(-this.toMove, this.request.rate()))
						: null,
				obstacles, this.unseenByListener, List.copyOf(this.earlierLetters), List.copyOf(this.laterLetters));
	}

	/** What the counts need of a letter that the job may move. */
	private record Match(Position position, String exception, String target, boolean isKept, boolean isOld,
			@Nullable KeyedLetter keyed) {
	}

}
