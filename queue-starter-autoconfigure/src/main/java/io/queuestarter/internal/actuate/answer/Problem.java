package io.queuestarter.internal.actuate.answer;

import java.util.List;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.util.MimeType;

import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.base.names.Spelling;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.jobs.JobRunningException;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Error response of an endpoint. A request that is rejected as invalid has changed
 * nothing. After status 503, a command may have been stored, and may still take effect.
 *
 * @param type kind of problem, for programs
 * @param title kind of problem, for people
 * @param status HTTP status
 * @param detail what is wrong
 * @param hint how to fix it, or {@code null}
 * @param allowed valid values or names, or {@code null}
 * @param job id of the conflicting job, or {@code null}
 * @param parameter name of the parameter whose value is not valid, or {@code null}
 */
public record Problem(String type, String title, int status, String detail, @Nullable String hint,
		@Nullable List<String> allowed, @Nullable String job, @Nullable String parameter) {

	private static final MimeType MEDIA_TYPE = new MimeType("application", "problem+json");

	public Problem(String type, String title, int status, String detail, @Nullable String hint,
			@Nullable List<String> allowed) {
		this(type, title, status, detail, hint, allowed, null, null);
	}

	public static Problem jobRunning(JobRunningException error) {
		return new Problem("queue/job-running", "Another job is running", 409, String.valueOf(error.getMessage()),
				"Wait until it ends, or cancel it with DELETE queuejobs/" + error.getJob()
						+ ". If the instance was killed, retry after 10 seconds.",
				null, error.getJob(), null);
	}

	/** Finds the queue that a request names. */
	public static Queue requireQueue(String id, Queues queues) {
		return queues.find(id).orElseThrow(() -> {
			List<String> known = queues.all().stream().map(Queue::id).toList();
			return new ProblemException(new Problem("queue/unknown-queue", "No such queue", 404,
					"There is no queue '" + Text.shortened(id) + "'.", suggestion(id, known), known));
		});
	}

	public static Problem unknownParameter(String name, List<String> allowed) {
		return new Problem("queue/unknown-parameter", "No such parameter", 400,
				"There is no parameter '" + Text.shortened(name) + "' here; nothing was done.",
				suggestion(name, allowed), allowed);
	}

	public static Problem invalidParameter(String name, String value, List<String> allowed) {
		return new Problem("queue/invalid-parameter", "Invalid parameter", 400,
				value.isEmpty() ? "'" + name + "' is missing or empty; nothing was done."
						: "'" + name + "' is '" + Text.shortened(value) + "', which is not valid; nothing was done.",
				suggestion(value, allowed), allowed, null, name);
	}

	public static Problem of(String type, String title, int status, String detail, @Nullable String hint) {
		return new Problem(type, title, status, detail, hint, null);
	}

	private static @Nullable String suggestion(String word, List<String> candidates) {
		String sentence = Spelling.suggestion(Text.shortened(word), candidates);
		return sentence.isEmpty() ? null : sentence.trim();
	}

	/**
	 * Wraps this problem for HTTP.
	 * @return a response with its status
	 */
	public WebEndpointResponse<Problem> response() {
		return new WebEndpointResponse<>(this, this.status, MEDIA_TYPE);
	}

}
