package io.queuestarter.internal.engine.failure;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import io.queuestarter.internal.base.log.Errors;

/** Finds the HTTP status in an exception of any client, and says what it means. */
final class HttpStatuses {

	private static final int NONE = 0;

	/** Enough for {@code getResponse().getStatusLine().getStatusCode()}. */
	private static final int MAX_DEPTH = 3;

	private static final Pattern STATUS = Pattern.compile("[1-5]\\d\\d");

	private static final TypePattern ABOUT_HTTP = new TypePattern("(?i)http[^.$]*$");

	/** Spring Web Services has the status only in its message: "Bad Gateway [502]". */
	private static final TypePattern WEB_SERVICE = new TypePattern(
			"^org\\.springframework\\.ws\\.client\\.WebServiceTransportException$");

	/** Its status is what the application answers, and 500 stands for any of its bugs. */
	private static final TypePattern OWN_ANSWER = new TypePattern(
			"^org\\.springframework\\.web\\.ErrorResponseException$");

	private static final Pattern IN_BRACKETS = Pattern.compile("\\[(\\d{3})]$");

	private HttpStatuses() {
	}

	static Trouble troubleOf(Throwable error) {
		int status = statusOf(error);
		return switch (status) {
			case 429 -> Trouble.THROTTLED;
			case 500 -> OWN_ANSWER.matches(error) ? Trouble.UNKNOWN : Trouble.PASSING;
			case 408, 425 -> Trouble.PASSING;
			// An expired token, a quota, a conflict or a lock may pass or not.
			case 401, 403, 407, 409, 423 -> Trouble.UNKNOWN;
			// HTTP has no such statuses. They are the rejections of a mail server.
			case 550, 551, 552, 553, 554 -> Trouble.PERMANENT;
			default -> (status >= 500) ? Trouble.PASSING : (status >= 400) ? Trouble.PERMANENT : Trouble.UNKNOWN;
		};
	}

	private static int statusOf(Throwable error) {
		if (WEB_SERVICE.matches(error)) {
			Matcher status = IN_BRACKETS.matcher(String.valueOf(Errors.messageOf(error)));
			return status.find() ? Integer.parseInt(status.group(1)) : NONE;
		}
		return statusIn(error, ABOUT_HTTP.matches(error), 0);
	}

	/**
	 * Searches an exception, a response or a status object.
	 * @param isHttp whether a mere "code" is known to be a status, and no error number
	 */
	private static int statusIn(Object value, boolean isHttp, int depth) {
		if (value instanceof Number || value instanceof String) {
			return STATUS.matcher(value.toString()).matches() ? Integer.parseInt(value.toString()) : NONE;
		}
		if (depth == MAX_DEPTH) {
			return NONE;
		}
		int status = firstIn(
				Accessors.readAll(value, "httpstatuscode", "httpstatus", "httpcode", "httpresponsecode", "statuscode",
						"rawstatuscode", "status", "statusline", "responsestatus", "responsecode", "httpresponse"),
				true, depth);
		if (status == NONE && (isHttp || hasPartsOfResponse(value))) {
			status = firstIn(Accessors.readAll(value, "code", "value"), false, depth);
		}
		return (status != NONE) ? status : firstIn(Accessors.readAll(value, "response"), false, depth);
	}

	private static int firstIn(List<Object> values, boolean isHttp, int depth) {
		for (Object value : values) {
			int status = statusIn(value, isHttp, depth + 1);
			if (status != NONE) {
				return status;
			}
		}
		return NONE;
	}

	private static boolean hasPartsOfResponse(Object value) {
		return Stream.of("responseheaders", "responsebody", "headers")
			.anyMatch((part) -> Accessors.declarerOf(value, part) != null);
	}

}
