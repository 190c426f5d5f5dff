package io.queuestarter.internal.base.log;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.jspecify.annotations.Nullable;

/**
 * Reads and describes the exceptions of handlers, even if their own methods throw. A
 * description leaves out the message, because that may contain data of a record. Only
 * beginnings of messages that are known to be free of such data are kept.
 */
public final class Errors {

	/** Limit for the causes that are followed, because they may be circular. */
	private static final int MAX_DEPTH = 20;

	/** Frames of these packages are skipped, to find the application's own code. */
	private static final List<String> LIBRARIES = List.of("java.", "javax.", "jdk.", "sun.", "com.sun.", "kotlin.",
			"kotlinx.", "org.springframework.", "org.apache.kafka.", "reactor.", "io.micrometer.",
			"io.github.resilience4j.", "io.queuestarter.internal.engine.settle.",
			"io.queuestarter.internal.engine.delivery.", "io.queuestarter.internal.engine.handler.",
			"io.queuestarter.internal.spring.push.", "io.queuestarter.internal.spring.listener.",
			"io.queuestarter.internal.spring.adopt.", "io.queuestarter.internal.spring.inbox.",
			"io.queuestarter.internal.spring.letters.", "io.queuestarter.internal.spring.outbox.",
			"io.queuestarter.internal.spring.send.", "io.queuestarter.internal.engine.dispatch.",
			"io.queuestarter.internal.engine.queue.LaneEngine", "io.queuestarter.internal.base.log.LogContext",
			"io.queuestarter.internal.base.thread.");

	/**
	 * Matches the beginnings of messages that have no data of a record. Spring and this
	 * library write them when a record does not fit its handler, or when a push request
	 * fails.
	 */
	private static final Pattern SAFE_MESSAGE = Pattern
		.compile("Cannot convert from \\[[^\\]]{1,200}\\] to \\[[^\\]]{1,200}\\]"
				+ "|Request could not be sent|Missing header '[^']{1,100}'|Header '[^']{1,100}' must be [^,]{1,100}"
				+ "|(POST [^ ]{1,200}|[\\w./-]{1,300} on [^ ]{1,100}) (failed|answered \\w{1,30})"
				+ "|The (key|value) (is not valid \\w+ for|does not fit) [\\w.$<>,? \\[\\]]{1,200}('[\\w.*\\[\\]-]{1,100}')?"
				+ "|The value (is not valid UTF-8|is a JSON array)[^\\n]{1,400}"
				+ "|The record's type is [^ ]{1,500}, but the handler takes [^\\n]{1,700}"
				+ "|Lane '[^']{1,100}' is not served here(: header '[^']{1,100}')?"
				+ "|The record is a tombstone[^.]{1,200}|No @KafkaHandler method of [^,]{1,200}|An interceptor changed [^.]{1,200}");

	/**
	 * The packages that write such messages. One that the application has written may
	 * only look alike, as {@code Charge on 4111111111111111 failed} does.
	 */
	private static final List<String> SAFE_WRITERS = List.of("io.queuestarter.internal.",
			"org.springframework.messaging.", "org.springframework.kafka.");

	private Errors() {
	}

	/**
	 * Describes an exception by its class, the first frame outside common libraries, the
	 * class of its root cause, and the safe part of a message. Never throws.
	 */
	public static String describe(Throwable error) {
		StringBuilder text = new StringBuilder(error.getClass().getName());
		try {
			for (StackTraceElement frame : error.getStackTrace()) {
				if (!isOfLibrary(frame.getClassName())) {
					text.append(" at ").append(frame);
					break;
				}
			}
			Throwable root = error;
			String safeMessage = safeMessageOf(error);
			for (int depth = 0; depth < MAX_DEPTH && root.getCause() != null; depth++) {
				root = root.getCause();
				safeMessage = (safeMessage != null) ? safeMessage : safeMessageOf(root);
			}
			if (root != error) {
				text.append(", caused by ").append(root.getClass().getName());
			}
			if (safeMessage != null) {
				text.append(": ").append(safeMessage);
			}
		}
		catch (Throwable ex) {
			// The exception's own methods failed; its class name is enough.
		}
		return text.toString();
	}

	/** The first of a stack's frames that is outside common libraries. */
	public static Optional<String> firstOutsideLibraries(List<String> frames) {
		return frames.stream().filter((frame) -> !isOfLibrary(frame)).findFirst();
	}

	/** A loop, because it runs for many frames of each failure. */
	private static boolean isOfLibrary(String className) {
		for (String library : LIBRARIES) {
			if (className.startsWith(library)) {
				return true;
			}
		}
		return false;
	}

	private static @Nullable String safeMessageOf(Throwable error) {
		String message = error.getMessage();
		Matcher part = SAFE_MESSAGE.matcher((message != null) ? message : "");
		return (part.lookingAt() && hasSafeWriter(error)) ? part.group() : null;
	}

	private static boolean hasSafeWriter(Throwable error) {
		StackTraceElement[] frames = error.getStackTrace();
		return frames.length > 0 && SAFE_WRITERS.stream().anyMatch(frames[0].getClassName()::startsWith);
	}

	/** Returns the cause of an exception. Never throws. */
	public static @Nullable Throwable causeOf(Throwable error) {
		try {
			return error.getCause();
		}
		catch (Throwable ex) {
			return null;
		}
	}

	/** Returns the innermost cause of an exception, or else itself. Never throws. */
	public static Throwable rootCauseOf(Throwable error) {
		Throwable root = error;
		for (int depth = 0; depth < MAX_DEPTH; depth++) {
			root = Objects.requireNonNullElse(causeOf(root), root);
		}
		return root;
	}

	/** Returns the message of an exception. Never throws. */
	public static @Nullable String messageOf(Throwable error) {
		try {
			return error.getMessage();
		}
		catch (Throwable ex) {
			return "(no message: " + ex.getClass().getName() + ")";
		}
	}

}
