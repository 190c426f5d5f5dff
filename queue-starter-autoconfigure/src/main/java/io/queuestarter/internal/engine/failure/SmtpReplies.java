package io.queuestarter.internal.engine.failure;

import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.queuestarter.internal.base.log.Errors;

/**
 * Finds the reply of a mail server in an exception, and says what it means. Unlike in
 * HTTP, 4xx passes and 5xx is permanent (RFC 5321, section 4.2.1).
 */
final class SmtpReplies {

	private static final TypePattern SMTP = new TypePattern("(?i:smtp)[^.$]*$|^(jakarta|javax)\\.mail\\.");

	/** Such a class may also belong to the HTTP API of a mail provider. */
	private static final TypePattern MAIL = new TypePattern("(?i)mail");

	/**
	 * Jakarta Mail has the reply to a connection or login only in its message. It writes
	 * -1 or [EOF] if the server has hung up.
	 */
	private static final Pattern IN_MESSAGE = Pattern.compile("(?:^|, response: )([45]\\d\\d\\b|-1\\b|\\[EOF])");

	private SmtpReplies() {
	}

	static boolean isOfMailClient(Throwable error) {
		return SMTP.matches(error) || !repliesOf(error).isEmpty();
	}

	static Trouble troubleOf(Throwable error) {
		List<Object> replies = repliesOf(error);
		replies.addAll(Accessors.readAll(error, "statuscode", "status", "responsecode", "code"));
		for (Object reply : replies) {
			if (reply instanceof Integer code && code >= 400 && code < 600) {
				return meaningOf(code.toString());
			}
		}
		Matcher reply = IN_MESSAGE.matcher(String.valueOf(Errors.messageOf(error)));
		return reply.find() ? meaningOf(reply.group(1)) : Trouble.UNKNOWN;
	}

	private static List<Object> repliesOf(Throwable error) {
		List<Object> replies = Accessors.readAll(error, "smtpcode", "smtpreplycode", "smtpstatus", "smtpstatuscode");
		if (SMTP.matches(error) || MAIL.matches(error)) {
			replies.addAll(Accessors.readAll(error, "returncode", "replycode"));
		}
		return replies;
	}

	/**
	 * Servers refuse connections with 421. Other replies may concern a single mailbox.
	 */
	private static Trouble meaningOf(String reply) {
		return reply.equals("421") ? Trouble.THROTTLED : reply.startsWith("5") ? Trouble.PERMANENT : Trouble.PASSING;
	}

}
