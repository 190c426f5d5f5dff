package io.queuestarter.internal.engine.handler;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;

import org.springframework.kafka.listener.ListenerExecutionFailedException;
import org.springframework.kafka.listener.TimestampedException;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.messaging.MessageHandlingException;
import org.springframework.messaging.converter.MessageConversionException;
import org.springframework.messaging.handler.invocation.MethodArgumentResolutionException;

import io.queuestarter.internal.base.log.Errors;

/**
 * Unwraps the exceptions of failed attempts, and recognizes those that need special
 * treatment: records that cannot be deserialized or converted, and a lack of memory.
 */
public final class Failures {

	/** Maximum number of causes examined; causes may form a cycle. */
	private static final int MAX_DEPTH = 20;

	private Failures() {
	}

	/**
	 * Removes the wrapper exceptions that Spring and futures add.
	 * @return the exception that the handler, a converter or a deserializer threw
	 */
	public static Throwable unwrap(Throwable error) {
		Throwable current = error;
		for (int depth = 0; depth < MAX_DEPTH; depth++) {
			Throwable cause = Errors.causeOf(current);
			if (cause == null || !isWrapper(current, cause)) {
				return current;
			}
			current = cause;
		}
		return current;
	}

	/** An exception and up to 19 of its causes, the outermost first. */
	public static List<Throwable> chain(Throwable error) {
		List<Throwable> chain = new ArrayList<>();
		for (Throwable current = error; current != null
				&& chain.size() < MAX_DEPTH; current = Errors.causeOf(current)) {
			chain.add(current);
		}
		return chain;
	}

	private static boolean isWrapper(Throwable error, Throwable cause) {
		return error instanceof ListenerExecutionFailedException || error instanceof CompletionException
				|| error instanceof ExecutionException || error instanceof TimestampedException
				|| (error instanceof IllegalStateException && cause instanceof Error);
	}

	/**
	 * Whether the handler could not be called with the record. Examples are a payload
	 * that fails conversion or validation, and a missing required header.
	 * @param error an unwrapped exception of an attempt that did not reach its handler
	 * @return {@code true} if every retry would fail too
	 */
	public static boolean isUnprocessable(Throwable error) {
		return error instanceof ConversionException || error instanceof MessageConversionException
				|| error instanceof MethodArgumentResolutionException || error instanceof MessageHandlingException;
	}

	/**
	 * Whether an exception or one of its causes is an {@link OutOfMemoryError}. Such a
	 * failure need not be the fault of the record.
	 */
	public static boolean isOutOfMemory(Throwable error) {
		Throwable current = error;
		for (int depth = 0; current != null && depth < MAX_DEPTH; depth++) {
			if (current instanceof OutOfMemoryError) {
				return true;
			}
			current = Errors.causeOf(current);
		}
		return false;
	}

}
