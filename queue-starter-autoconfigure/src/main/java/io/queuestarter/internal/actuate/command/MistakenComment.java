package io.queuestarter.internal.actuate.command;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.engine.copies.DeadLetterReason;

/**
 * Notices that an operator has probably meant the comment of a job as a filter. The
 * parameter {@code reason} selects letters in a search, but is the comment in a merge or
 * purge. The same parameters thus list one letter and purge all.
 */
final class MistakenComment {

	private MistakenComment() {
	}

	/**
	 * Returns a warning if the comment is the name of a reason, and the job has no filter
	 * for a reason; otherwise null.
	 */
	static @Nullable String warning(JobRequest request) {
		String comment = (request.reason() != null) ? request.reason().strip() : "";
		if (DeadLetterReason.named(comment).isEmpty() || request.filter().parsedValues().containsKey("reason")) {
			return null;
		}
		return "'reason' is only your comment here, so letters with other reasons than '" + comment
				+ "' are included. To leave them out, add \"deadLetterReason\": \"" + comment + "\".";
	}

}
