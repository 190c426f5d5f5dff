package io.queuestarter.internal.control.jobs.run;

import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.jobs.model.Edit;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.MergeRules;
import io.queuestarter.internal.control.jobs.model.SkipReason;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.headers.CopyFormat;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;

/**
 * Decides for each dead letter whether a job selects it, and whether the job must skip or
 * refuse it. For a "purge of all", which deletes the records of whole topics, it also
 * finds how far each partition may be deleted. The job's plan (dry run) uses this class
 * too, so that both agree. <em>Not thread-safe.</em>
 */
public final class LetterSelector {

	private final Queue queue;

	private final JobRequest request;

	private final MergeRules rules;

	private final boolean deletes;

	private final LetterSource source;

	/**
	 * For a purge of all, the first record of each partition that others may need.
	 */
	private final Map<TopicPartition, Long> firstKept = new HashMap<>();

	private final Map<String, Boolean> existsByTopic = new HashMap<>();

	public LetterSelector(Queue queue, JobRequest request, MergeRules rules) {
		this.queue = queue;
		this.request = request;
		this.rules = rules;
		this.deletes = request.isPurgeOfAll();
		this.source = LetterSource.of(queue);

	}

	/**
	 * Whether a record is a letter of the queue that the filter matches.
	 */
	public boolean selects(DeadLetter letter) {
		return this.source.owns(letter) && this.request.filter().matches(letter);
	}

	/**
	 * Whether another job could merge an unresolved letter, but this one leaves it.
	 * @param isInReach whether it lies before the end of the job
	 */
	public boolean leavesBehind(DeadLetter letter, boolean isInReach) {
		return this.source.owns(letter) && skipReason(letter) == null && refusal(letter) == null
				&& !(isInReach && this.request.filter().matchesUncounted(letter));
	}

	/**
	 * Whether a purge of all must leave a record in its topic. Kafka can only delete the
	 * start of a partition, so everything stays from the first record that another queue
	 * or program may need. Call it for each record, in order.
	 */
	public boolean keeps(DeadLetter letter) {
		if (this.deletes && !this.source.mayDelete(letter)) {
			this.firstKept.putIfAbsent(letter.partition(), letter.offset());
		}
		return this.firstKept.containsKey(letter.partition());
	}

	/** For each partition in which a purge of all stops deleting, that offset. */
	public Map<String, Long> keptFrom() {
		Map<String, Long> offsets = new TreeMap<>();
		this.firstKept.forEach((partition, offset) -> offsets.put(partition.toString(), offset));
		return offsets;
	}

	/**
	 * The offsets below which a purge of all may delete, after it has read up to the
	 * given offsets.
	 */
	Map<TopicPartition, Long> deletable(Map<TopicPartition, Long> ends) {
		Map<TopicPartition, Long> limits = new HashMap<>(ends);
		limits.putAll(this.firstKept);
		return limits;
	}

	/**
	 * Why a letter must not reach the handler of this instance, or null. The job counts
	 * such a letter as failed, and leaves it unresolved. A letter that has become due
	 * since the plan was made is refused too, because the plan has not counted it as a
	 * letter to move.
	 */
	public @Nullable String refusal(DeadLetter letter) {
		if (this.request.action() == JobAction.PURGE || this.request.target().kind() != JobTarget.Kind.HANDLER) {
			return null;
		}
		Edit edit = this.request.edit();
		ConsumerRecord<byte[], byte[]> record = (edit != null) ? edit.apply(letter.record()) : letter.record();
		RecordContext context = this.queue.settings().lanes().rules().of(record.headers());
		if (!context.isServed()) {
			return "lane '" + context.lane() + "' is not served here";
		}
		if (wouldRunBesideOwner(record)) {
			return "another instance has its partition, and the queue has no side topic to pass it on";
		}
		long millis = Schedule.millisUntilDue(record, this.queue.time());
		Instant planned = (this.request.ends() != null) ? this.request.ends().made() : null;
		boolean wasEarly = millis < 0 && planned != null && this.queue.time().now().plusMillis(millis).isAfter(planned);
		return (millis > 0) ? "it is scheduled for later" : wasEarly ? "it was not due when the plan was made" : null;
	}

	private boolean wouldRunBesideOwner(ConsumerRecord<byte[], byte[]> letter) {
		if (!this.queue.settings().properties().isOrdered()) {
			return false;
		}
		TopicPartition origin = Origin.ofCopy(letter).topicPartition();
		return this.queue.topics().sideTopics().partitions(origin.topic()) == 0 && this.queue.recordsOf(origin) == null
				&& (this.queue.state() == QueueState.RUNNING || this.queue.state() == QueueState.PAUSED);
	}

	/** Why a dead letter must be skipped, or {@code null} if it need not be. */
	public @Nullable SkipReason skipReason(DeadLetter letter) {
		// A purge of all deletes the start of a partition, so it cannot leave out single
		// letters.
		if (!CopyFormat.isReadable(letter.record()) && !this.deletes) {
			return SkipReason.UNREADABLE;
		}
		if (this.request.action() == JobAction.PURGE) {
			return null;
		}
		if (letter.merges() >= this.rules.maxMerges() && !this.request.options().ignoresMaxMerges()) {
			return SkipReason.MAX_MERGES;
		}
		if (letter.isPartialCommit() && !this.request.filter().names(letter)) {
			return SkipReason.PARTIAL_COMMIT;
		}
		boolean edited = this.request.edit() != null && this.request.edit().value() != null;
		if (!edited && DeadLetterHeaders.isStub(letter.record())) {
			return SkipReason.NO_VALUE;
		}
		return (this.request.target().kind() == JobTarget.Kind.TOPIC) ? null
				: skipReasonForOrigin(letter.originTopic());
	}

	/**
	 * Whether services may have forgotten the idempotency key of a dead letter. For a
	 * letter that was merged before, the age counts from the original record, because the
	 * key was used before this letter was written.
	 */
	public boolean isOld(DeadLetter letter) {
		if (this.request.action() == JobAction.PURGE) {
			return false;
		}
		Instant used = (letter.merges() > 0) ? Instant.ofEpochMilli(Origin.of(letter.record(), true).timestamp())
				: letter.timestamp();
		return used.plus(warnAge()).isBefore(this.queue.time().now());
	}

	Duration warnAge() {
		return this.rules.warnAge();
	}

	private @Nullable SkipReason skipReasonForOrigin(@Nullable String origin) {
		if (origin == null) {
			return SkipReason.NO_ORIGIN;
		}
		if (!this.queue.topics().isSource(origin) && !this.queue.topics().consumes(origin)) {
			return SkipReason.FOREIGN_ORIGIN;
		}
		if (this.request.target().kind() == JobTarget.Kind.SOURCE && !this.existsByTopic.computeIfAbsent(origin,
				(topic) -> this.source.cluster().topics().state(topic).exists())) {
			return SkipReason.VANISHED_ORIGIN;
		}
		return null;
	}

}
