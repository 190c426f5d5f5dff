package io.queuestarter.internal.control.jobs.plan;

import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.control.browse.count.CountedNames;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.search.LetterPass;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.PlanEnds;
import io.queuestarter.internal.control.jobs.model.SkipReason;
import io.queuestarter.internal.control.jobs.run.LetterSelector;

/**
 * Counts what a job would do, for its {@link Plan} (dry run). The count can continue over
 * several requests, because one request may be too short to read all dead letters. A
 * "purge of all" covers whole topics, and is the only job that deletes records. <em>Not
 * thread-safe.</em>
 */
final class PlanCount {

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

	PlanCount(JobRequest request, LetterSelector selector, Predicate<DeadLetter> awaitsListener) {
		this.awaitsListener = awaitsListener;
		this.request = request;
		this.selector = selector;
		this.pass = new LetterPass(request.filter(), request.isPurgeOfAll(), this::add);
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
		this.matched++;
		SkipReason reason = this.selector.skipReason(letter);
		if (reason != null || this.selector.refusal(letter) != null) {
			this.skipped.merge((reason != null) ? reason.tag() : "refused", 1L, Long::sum);
		}
		else if (this.toMove < this.request.max()) {
			this.toMove++;
			this.notDeleted += isKept ? 1 : 0;
			this.old += this.selector.isOld(letter) ? 1 : 0;
			this.reached.put(letter.partition(), letter.offset() + 1);
			this.perException.merge(this.exceptions.of(letter.kind()), 1L, Long::sum);
			this.perTarget.merge(target(letter), 1L, Long::sum);
		}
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
		PlanEnds ends = new PlanEnds(
				(this.toMove == this.request.max()) ? OrderedCopy.of(this.reached) : this.pass.positions(),
				this.pass.topics());
		return new Plan(this.request.until(ends), this.matched, this.toMove, this.notDeleted, this.pass.scanned(),
				this.pass.scanned() + this.pass.left(), this.pass.left() == 0, new TreeMap<>(this.perException),
				new TreeMap<>(this.perTarget), this.old, this.request.filter().withUncompared(this.skipped),
				(this.request.rate() > 0) ? Duration.ofSeconds(-Math.floorDiv(-this.toMove, this.request.rate()))
						: null,
				obstacles, this.unseenByListener);
	}

}
