package io.queuestarter.internal.engine.failure;

import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Errors;

/** Finds the HTTP status in an exception of any client, and says what it means. */
final class HttpStatuses {

	private static final int NONE = 0;

	/** Enough for {@code getResponse().getStatusLine().getStatusCode()}. */
	private static final int MAX_DEPTH = 3;

	private static final Pattern STATUS = Pattern.compile("[1-5]\\d\\d");

	private static final List<String> STATUS_PROPERTIES = List.of("httpstatuscode", "httpstatus", "httpcode",
			"httpresponsecode", "statuscode", "rawstatuscode", "status", "statusline", "responsestatus", "responsecode",
			"httpresponse");

	private static final TypePattern ABOUT_HTTP = new TypePattern("(?i)http[^.$]*$");

	/** Spring Web Services has the status only in its message: "Bad Gateway [502]". */
	private static final TypePattern WEB_SERVICE = new TypePattern(
			"^org\\.springframework\\.ws\\.client\\.WebServiceTransportException$");

	/**
	 * Exceptions that have the status 500 whatever the cause is: the application's own
	 * answer in Spring's web stack, and the faults of SOAP and Apache CXF.
	 */
	private static final TypePattern ANY_ERROR_IS_500 = new TypePattern(
			"^org\\.springframework\\.web\\.ErrorResponseException$|^org\\.apache\\.cxf\\.interceptor\\.Fault$"
					+ "|(?i:soap)[^.$]*Fault[^.$]*$");

	/**
	 * Clients whose {@code getStatus()} is that of a response, with no other sign of it.
	 */
	private static final TypePattern STATUS_OF_RESPONSE = new TypePattern(
			"^(co\\.elastic|com\\.(influxdb|okta)|io\\.(confluent|fabric8)|org\\.(elasticsearch|opensearch))\\."
					+ "|Http(Client|Response)[^.$]*$");

	/** The statuses that HTTP servers usually send in an outage. */
	private static final Set<String> USUAL_IN_OUTAGE = Set.of("408", "429", "500", "502", "503", "504");

	/** Neither HTTP nor the common proxies define much above it. */
	private static final int LAST_COMMON_STATUS = 529;

	private static final Pattern IN_BRACKETS = Pattern.compile("\\[(\\d{3})]$");

	private HttpStatuses() {
	}

	static Trouble troubleOf(Throwable error) {
		int status = statusOf(error);
		return switch (status) {
			case 429 -> Trouble.THROTTLED;
			case 500 -> ANY_ERROR_IS_500.matches(error) ? Trouble.UNKNOWN : Trouble.PASSING;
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
		int status = namedStatusIn(value, isHttp, depth);
		if (status == NONE && (isHttp || hasPartsOfResponse(value))) {
			status = firstIn(Accessors.readAll(value, "code", "value"), false, depth);
		}
		return (status != NONE) ? status : firstIn(Accessors.readAll(value, "response"), false, depth);
	}

	private static int namedStatusIn(Object value, boolean isHttp, int depth) {
		for (String property : STATUS_PROPERTIES) {
			Object found = Accessors.read(value, property);
			int status = (found != null) ? statusIn(found, true, depth + 1) : NONE;
			boolean isDoubtful = depth == 0 && value instanceof Throwable error && switch (property) {
				case "status" -> status == 500 && !isOfClient(error);
				case "responsecode" -> !isHttp && !hasPartsOfResponse(error) && mayBeDeclineCode(found, status);
				default -> false;
			};
			if (status != NONE && !isDoubtful) {
				return status;
			}
		}
		return NONE;
	}

	/**
	 * Whether the {@code getStatus()} of an exception is what a service has answered, and
	 * not what the application's own web API would answer. Only a client's status can be
	 * absent.
	 */
	private static boolean isOfClient(Throwable error) {
		return STATUS_OF_RESPONSE.matches(error) || Accessors.isOptional(error, "status")
				|| Accessors.hasAny(error, "response", "responseheaders", "responsebody", "request");
	}

	/** Card processors decline with codes such as "521" and "530", usually as text. */
	private static boolean mayBeDeclineCode(@Nullable Object code, int status) {
		return (code instanceof String) ? !USUAL_IN_OUTAGE.contains(code) : status > LAST_COMMON_STATUS;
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
		return Accessors.hasAny(value, "responseheaders", "responsebody", "headers");
	}

}
