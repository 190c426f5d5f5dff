package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.finding.Finding.Kind;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.consumer.snapshot.StallReason;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.CopyFormat;
import io.queuestarter.internal.engine.delivery.range.DeferralObstacle;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Derives findings from the snapshots of a queue's partitions: a stuck watermark, failing
 * commits, a record in an unknown format, and records that retention may delete before
 * they are processed. It sends no request to the broker.
 */
final class PartitionCheck {

	private static final String ORDERED_STOP = ". The partition has stopped for all keys, because its window or buffer is full, "
			+ "and an ordered queue cannot move failed records out of the way. It continues when they succeed or are dead-lettered. "
			+ "To keep one provider from stopping the others, give each its own queue and group: "
			+ "https://github.com/queuestarter/queue-starter/blob/main/src/docs/recipes/queue-per-provider.md";

	/** The share of the window from which the other keys may have stopped, too. */
	private static final double NEARLY_FULL = 0.9;

	private PartitionCheck() {
	}

	static List<Finding> findings(Queue queue, DoctorSettings settings) {
		List<Finding> findings = new ArrayList<>();
		Instant now = queue.time().now();
		for (PartitionView view : queue.partitions()) {
			examine(view, queue.settings().properties().isOrdered(), settings, now, findings);
			OpenRecord head = view.head();
			if (head != null && head.waitsFor() == WaitReason.UNREADABLE) {
				findings.add(finding(Kind.STATE_UNREADABLE, view, head.offset(), view.unmovedSince(),
						"the record is kept and not processed, because its header '" + CopyFormat.HEADER
								+ "' is not a version from 1 to " + CopyFormat.VERSION
								+ ". Use the version of Queue Starter that wrote it, or skip the record if it is damaged."));
			}
			Duration retention = view.log().retention();
			Duration delay = queue.settings().properties().delay();
			if (retention != null && delay.compareTo(warningAge(retention, settings)) > 0) {
				findings.add(finding(Kind.RETENTION, view, Math.max(view.committed(), 0), now,
						"the queue's delay of " + delay + " is close to the retention of " + retention
								+ "; records are deleted before they are processed"));
			}
		}
		return findings;
	}

	/**
	 * Explains to operators why a partition is slow after its owners have crashed
	 * repeatedly: the records that may be the cause run a few at a time, or wait.
	 */
	static List<Finding> crashSearches(Queue queue) {
		List<TopicPartition> searched = queue.records()
			.stream()
			.filter(OpenRecords::hasSuspects)
			.map(OpenRecords::partition)
			.toList();
		return queue.partitions()
			.stream()
			.filter((view) -> searched.contains(view.partition()) && view.head() != null)
			.map((view) -> finding(Kind.CRASH_SEARCH, view, view.watermark(), view.unmovedSince(),
					"its owners crashed repeatedly, so suspects run a few at a time or wait; the log has the details. If no record was the cause, use endpoint queues, action end-search"))
			.toList();
	}

	/**
	 * Adds the findings on retention, commits and the watermark of one partition. If
	 * retention threatens the old records that {@code fresh-first} has jumped over, that
	 * replaces the warning about the head.
	 */
	static void examine(PartitionView view, boolean isOrdered, DoctorSettings settings, Instant now,
			List<Finding> findings) {
		OpenRecord head = view.head();
		Duration retention = view.log().retention();
		Instant threatened = view.old().threatenedSince();
		if (threatened != null) {
			findings.add(finding(Kind.RETENTION, view, view.watermark(), threatened,
					"the backlog goes before new records, because it has used half of the topic's retention. Raise retention.ms or retention.bytes to let new records go first"));
		}
		else if (head != null && retention != null) {
			Instant since = head.timestamp().plus(warningAge(retention, settings));
			if (since.isBefore(now)) {
				findings.add(finding(Kind.RETENTION, view, head.offset(), since,
						"unsettled record is close to its retention of " + retention + "; " + state(head)));
			}
		}
		Instant failing = view.commit().failingSince();
		if (failing != null && failing.plus(settings.commitsFailing()).isBefore(now)) {
			findings.add(finding(Kind.COMMITS_FAILING, view, Math.max(view.committed(), 0), failing,
					"commits fail; after a rebalance, records settled since this offset run again"));
		}
		if (!view.waitsFor().isIntended() && view.unmovedSince().plus(settings.watermarkStuck()).isBefore(now)) {
			findings.add(finding(Kind.WATERMARK_STUCK, view, view.watermark(), view.unmovedSince(),
					"watermark does not move; " + cause(view) + consequence(view, isOrdered)));
		}
		DeferralObstacle refusal = view.deferred().refusal();
		boolean isOfParties = refusal == DeferralObstacle.TOO_MANY_PARTIES
				|| refusal == DeferralObstacle.TOO_MANY_HELD_KEYS || refusal == DeferralObstacle.SHARED_KEYS;
		if (refusal != null && view.paused() && (!isOfParties || view.end() > view.next())) {
			findings.add(finding(Kind.KEYS_BLOCKING, view, view.watermark(), view.unmovedSince(),
					(isOfParties ? "slow or held tenants stop the backlogs behind them"
							: "failing or busy keys stop the others") + ", because " + reasonOf(refusal)));
		}
	}

	private static String consequence(PartitionView view, boolean isOrdered) {
		if (view.deferred().keys() > 0 && view.deferred().refusal() == null && view.fill() < NEARLY_FULL) {
			return String.format(Locale.ROOT,
					". Its key is deferred, so the other keys continue. A failover or a reset would repeat about %,d finished records",
					view.finished());
		}
		return (isOrdered && isStoppedByFailure(view)) ? ORDERED_STOP : "";
	}

	private static String reasonOf(DeferralObstacle refusal) {
		return switch (refusal) {
			case TOO_MANY_KEYS ->
				"there are more than the 64 that a partition can defer, or than a lowered offset.metadata.max.bytes has room for. The partition continues as they finish, or after the action dead-letter-failing-keys or skip-failing-keys. If they share a provider, give it its own queue and group";
			case TOO_MANY_PARTIES ->
				"there are more than the about 100 that a partition can defer. It continues as they finish. Raise their rates, or end backlogs with the action dead-letter-tenant or skip-tenant. To prevent it, let each tenant's records go to one of many partitions";
			case TOO_MANY_HELD_KEYS ->
				"they have more keys than the process can remember: 1.6 million in a heap of 256 MB to 1 GB. The partition continues as they finish. Let them run, end backlogs with the action dead-letter-tenant or skip-tenant, or enlarge the heap";
			case SHARED_KEYS ->
				"other tenants have records with the same keys, which must wait for theirs. Let them run, or end backlogs with the action dead-letter-tenant or skip-tenant. To prevent it, include the tenant in the key";
			case FINISHED_OUT_OF_TURN ->
				"a later record of one was skipped or dead-lettered before its turn. Deferring the key would run that record. Finish, skip or dead-letter the earlier records of the key";
			case FAILED_RECORDS ->
				"hundreds of keys fail, and the commit metadata has no room to list more of their records. Fix the cause, or skip or dead-letter the failing keys";
			case MEMORY ->
				"their records fill the memory, and cannot leave it, for example because cancelled calls still use them. Fix the cause, skip or dead-letter the failing keys, or raise buffer.max-size";
			case SCHEDULED_RECORDS ->
				"their records have a schedule header, and such records cannot be deferred. Let the producers leave it out for records that are due at once";
			case INTERCEPTOR ->
				"a ConsumerInterceptor for bytes could change or drop their records when these are read again. Declare it for decoded records instead";
		};
	}

	private static boolean isStoppedByFailure(PartitionView view) {
		OpenRecord head = view.head();
		return view.paused() && head != null && (head.error() != null || head.waitsFor() == WaitReason.OUTAGE);
	}

	/**
	 * Describes why the watermark does not move. An open transaction is the cause only if
	 * the consumer has reached it, or has read nothing yet.
	 */
	private static String cause(PartitionView view) {
		if (view.head() != null) {
			return state(view.head());
		}
		if (view.waitsFor() == StallReason.FETCH_LIMIT) {
			return "fetching is paused";
		}
		long transaction = view.log().transaction();
		return (transaction >= 0 && (view.next() < 0 || transaction <= view.next()))
				? "an open transaction at offset " + transaction + " hides the records behind it"
				: "no records are fetched";
	}

	/**
	 * The age from which an unsettled record is reported: the configured share of the
	 * retention.
	 */
	private static Duration warningAge(Duration retention, DoctorSettings settings) {
		return Duration.ofMillis((long) (retention.toMillis() * settings.retentionShare()));
	}

	private static Finding finding(Kind kind, PartitionView view, long offset, Instant since, String text) {
		return new Finding(kind, view.partition().topic(), view.partition().partition(), offset, since, text);
	}

	private static String state(OpenRecord head) {
		return "record is " + head.state() + ", attempt " + head.attempt()
				+ ((head.error() != null) ? " after " + head.error() : "")
				+ ((head.waitsFor() != null) ? "; it waits for " + head.waitsFor().text() : "")
				+ (FailureRule.HOLDS_KEY.equals(head.decision())
						? ". It " + FailureRule.HOLDS_KEY + ", so fix the cause, or skip or dead-letter it" : "");
	}

}
