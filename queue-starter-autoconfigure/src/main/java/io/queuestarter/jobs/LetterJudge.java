package io.queuestarter.jobs;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import io.queuestarter.browse.DeadLetter;
import io.queuestarter.cluster.KafkaCluster;
import io.queuestarter.deadletter.DeadLetterHeaders;
import io.queuestarter.delivery.CopyFormat;
import io.queuestarter.delivery.Origin;
import io.queuestarter.queue.Queue;

/**
 * Decides which dead letters a job must skip. <em>Job thread only.</em>
 */
final class LetterJudge {

	private final Queue queue;

	private final JobRequest request;

	private final MergeRules rules;

	private final KafkaCluster cluster;

	private final Map<String, Boolean> existing = new HashMap<>();

	LetterJudge(Queue queue, JobRequest request, MergeRules rules, KafkaCluster cluster) {
		this.queue = queue;
		this.request = request;
		this.rules = rules;
		this.cluster = cluster;
	}

	/**
	 * Checks a dead letter.
	 * @param letter the dead letter
	 * @return why it must be skipped, or {@code null}
	 */
	@Nullable SkipReason reasonToStay(DeadLetter letter) {
		if (!CopyFormat.isReadable(letter.record()) && !this.request.isPurgeOfAll()) {
			return SkipReason.UNREADABLE;
		}
		if (this.request.action() == JobAction.PURGE) {
			return null;
		}
		if (letter.merges() >= this.rules.maxMerges()) {
			return SkipReason.MAX_MERGES;
		}
		boolean edited = this.request.edit() != null && this.request.edit().value() != null;
		if (!edited && DeadLetterHeaders.isStub(letter.record())) {
			return SkipReason.NO_VALUE;
		}
		if (letter.group() != null && !letter.group().equals(this.queue.group())) {
			return SkipReason.FOREIGN_GROUP;
		}
		return (this.request.target().kind() == JobTarget.Kind.TOPIC) ? null : skipsOrigin(letter.originTopic());
	}

	/**
	 * Whether services may have forgotten the idempotency key of a dead letter. After a
	 * merge, only the original record tells when it was first used.
	 */
	boolean isOld(DeadLetter letter) {
		Instant used = (letter.merges() > 0) ? Instant.ofEpochMilli(Origin.of(letter.record(), true).timestamp())
				: letter.timestamp();
		return this.request.action() != JobAction.PURGE && used.plus(warnAge()).isBefore(Instant.now());
	}

	Duration warnAge() {
		return this.rules.warnAge();
	}

	private @Nullable SkipReason skipsOrigin(@Nullable String origin) {
		if (origin == null) {
			return SkipReason.NO_ORIGIN;
		}
		if (!this.queue.isSource(origin)) {
			return SkipReason.FOREIGN_ORIGIN;
		}
		if (this.request.target().kind() == JobTarget.Kind.SOURCE
				&& !this.existing.computeIfAbsent(origin, (topic) -> this.cluster.topics().state(topic).exists())) {
			return SkipReason.VANISHED_ORIGIN;
		}
		return null;
	}

}
