package io.queuestarter.internal.control.jobs.plan;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.MergeRules;

/**
 * Dry run of a job.
 *
 * @param request parameters of the job, with the end offsets at which it stops
 * @param matched number of unresolved dead letters that match the filter
 * @param toMove how many of them the job merges or purges
 * @param notDeleted how many letters a purge of all only marks as resolved, because
 * letters of others come before them
 * @param keptFrom by partition, the offset at which that purge stops deleting
 * @param scanned number of dead letters read
 * @param toScan number of records to read in total
 * @param complete whether all dead letters were read; if not, the counts and the job
 * cover only these
 * @param perException number of dead letters to move, by exception
 * @param perTarget number of dead letters to move, by target; for a purge, by dead-letter
 * topic
 * @param old number of dead letters to move that are older than
 * {@link MergeRules#warnAge()}
 * @param skipped number of matching dead letters that would be skipped, by reason
 * @param estimated estimated duration at the requested rate, or {@code null} without a
 * rate
 * @param obstacles why records cannot be deleted, by partition
 * @param unseenByListener letters that a purge of all would wait for, because the
 * dead-letter listener has not finished them
 * @param earlierLetters letters outside the job that must run before those that it leaves
 * out as {@code earlier_letter}; up to 100 positions
 * @param laterLetters the letters that it leaves out for these
 */
public record Plan(JobRequest request, long matched, long toMove, long notDeleted, Map<String, Long> keptFrom,
		long scanned, long toScan, boolean complete, Map<String, Long> perException, Map<String, Long> perTarget,
		long old, Map<String, Long> skipped, @Nullable Duration estimated, Map<String, String> obstacles,
		long unseenByListener, List<String> earlierLetters, List<String> laterLetters) {

}
