package io.queuestarter.internal.control.jobs.model;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.search.LetterFilter;

/**
 * Parameters of a job.
 *
 * @param action what to do with the dead letters
 * @param filter selects the dead letters
 * @param target where to send them; ignored by a purge
 * @param rate maximum number per second; 0 for no limit
 * @param max maximum number in total
 * @param edit changes for a replay, or {@code null}
 * @param ends end offsets of the plan, which limit the job to these partitions and
 * offsets; {@code null} without a plan
 * @param by who requested the job
 * @param reason reason given by the requester
 * @param options the safeguards that the requester has added or waived
 */
public record JobRequest(JobAction action, LetterFilter filter, JobTarget target, int rate, long max,
		@Nullable Edit edit, @Nullable PlanEnds ends, @Nullable String by, @Nullable String reason,
		JobOptions options) {

	/** Creates a request without options. */
	public JobRequest(JobAction action, LetterFilter filter, JobTarget target, int rate, long max, @Nullable Edit edit,
			@Nullable PlanEnds ends, @Nullable String by, @Nullable String reason) {
		this(action, filter, target, rate, max, edit, ends, by, reason, JobOptions.NONE);
	}

	/**
	 * Returns a copy that stops at the end offsets of a plan, which is a dry run of the
	 * job.
	 */
	public JobRequest until(PlanEnds limits) {
		return new JobRequest(this.action, this.filter, this.target, this.rate, this.max, this.edit, limits, this.by,
				this.reason, this.options);
	}

	/** How many letters the job's plan has counted to move, or null without a plan. */
	public @Nullable Long plannedLetters() {
		return (this.ends != null) ? this.ends.letters() : null;
	}

	/**
	 * Determines where the job stops in each partition: at the current end, the end of
	 * the plan, or after the last offset of the filter, whichever comes first.
	 * @param begins start offsets
	 * @param currentEnds end offsets when the job starts
	 * @return end offsets of the job, exclusive
	 */
	public Map<TopicPartition, Long> bounds(Map<TopicPartition, Long> begins, Map<TopicPartition, Long> currentEnds) {
		Map<TopicPartition, Long> bounds = new HashMap<>();
		begins.forEach((partition, begin) -> {
			long end = currentEnds.getOrDefault(partition, begin);
			long planned = (this.ends != null) ? this.ends.offsets().getOrDefault(partition, begin) : end;
			LogSpan span = this.filter.narrow(partition, new LogSpan(begin, Math.min(end, planned)));
			bounds.put(partition, Math.max(begin, span.end()));
		});
		return bounds;
	}

	/**
	 * Returns a copy with another requester.
	 * @param why the new reason, or {@code null} to keep the current one
	 */
	public JobRequest by(@Nullable String who, @Nullable String why) {
		return new JobRequest(this.action, this.filter, this.target, this.rate, this.max, this.edit, this.ends, who,
				(why != null) ? why : this.reason, this.options);
	}

	/**
	 * Whether this is a purge of whole topics. It also deletes the records, whereas a
	 * purge with a filter or a maximum only marks them as resolved.
	 */
	public boolean isPurgeOfAll() {
		return this.action == JobAction.PURGE && isOfAll();
	}

	/**
	 * Whether the job covers whole topics: it has no maximum, and filters by nothing but
	 * the topic.
	 */
	public boolean isOfAll() {
		return Set.of("topic").containsAll(this.filter.parsedValues().keySet()) && this.max == Long.MAX_VALUE;
	}

}
