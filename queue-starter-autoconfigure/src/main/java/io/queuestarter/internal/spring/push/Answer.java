package io.queuestarter.internal.spring.push;

import java.time.Duration;
import java.util.Collections;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Matcher;

import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueBusyException;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.push.BadRecordException;
import io.queuestarter.push.EndpointException;
import io.queuestarter.push.UnauthorizedException;

/**
 * The response of an HTTP or gRPC service to which a queue has pushed a record, reduced
 * to what it means for that record.
 *
 * @param text the answer, for logs and dead letters
 * @param delay time after which the endpoint accepts the record, if it says so
 */
record Answer(Verdict verdict, String text, @Nullable Duration delay) {

	/** Name of the header or trailer with which a service chooses the verdict itself. */
	static final String ACTION = "kafka-action";

	/** The delay if a service is busy, but does not say for how long. */
	private static final Duration DEFAULT_BUSY_DELAY = Duration.ofSeconds(1);

	/**
	 * Replaces the verdict if the service names an action, as services written for
	 * uForwarder, Uber's Kafka consumer proxy, do. Unknown or contradictory words are a
	 * failure, because the service may not have processed the record. An empty value
	 * names no action.
	 * @param values all values of {@value #ACTION}; a proxy may have joined them with
	 * commas
	 */
	Answer withAction(List<String> values) {
		Set<String> words = wordsIn(values);
		if (words.isEmpty()) {
			return this;
		}
		String action = String.join(", ", words);
		Verdict wanted = switch (action) {
			case "retry" -> Verdict.RETRY;
			case "stash" -> Verdict.BAD_RECORD;
			case "skip" -> Verdict.DONE;
			default -> Verdict.FAILED;
		};
		if (wanted == Verdict.FAILED) {
			return with(wanted, ACTION + " '" + Text.printable(action) + "' instead of Retry, Stash or Skip");
		}
		return (wanted != this.verdict) ? with(wanted, ACTION) : this;
	}

	/** The distinct words in the values of a header, in lower case. */
	static Set<String> wordsIn(List<String> values) {
		Set<String> words = new LinkedHashSet<>();
		for (String value : values) {
			Collections.addAll(words, StringUtils.tokenizeToStringArray(value.toLowerCase(Locale.ROOT), ","));
		}
		return words;
	}

	/** Returns another verdict, with its reason after the status in the text. */
	Answer with(Verdict other, String reason) {
		return new Answer(other,
				this.text.replaceFirst(" answered \\w+", "$0 with " + Matcher.quoteReplacement(reason)), this.delay);
	}

	/** Why the attempt has failed, or null if the record is done. */
	@Nullable Exception failure() {
		return switch (this.verdict) {
			case DONE -> null;
			case BUSY -> new QueueBusyException((this.delay != null) ? this.delay : DEFAULT_BUSY_DELAY,
					new EndpointException(this.text, null));
			case BAD_RECORD -> new BadRecordException(this.text);
			case UNAUTHORIZED -> new UnauthorizedException(this.text);
			case RETRY, FAILED -> new EndpointException(this.text, null);
		};
	}

	/**
	 * Meaning of an answer.
	 */
	enum Verdict {

		/** The record is processed. */
		DONE,

		/** The service is overloaded, and wants the record later. */
		BUSY,

		/** The endpoint will never accept the record. */
		BAD_RECORD,

		/** The endpoint does not accept the access token. */
		UNAUTHORIZED,

		/**
		 * The service got the record, and asks for it again. Unlike {@link #FAILED}, this
		 * raises the {@code kafka-retrycount} that a gRPC service gets.
		 */
		RETRY,

		/** Anything else, usually an outage or a wrong configuration. */
		FAILED

	}

}
