package io.queuestarter.internal.actuate.answer;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.springframework.core.io.ClassPathResource;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.util.ClassUtils;

import io.queuestarter.internal.actuate.answer.LetterDetail.HeaderDetail;
import io.queuestarter.internal.actuate.answer.LetterDetail.Origin;
import io.queuestarter.internal.actuate.answer.LetterDetail.Thrown;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.content.Excerpt;
import io.queuestarter.internal.actuate.content.ShownRecord;
import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.search.LetterView;
import io.queuestarter.internal.engine.copies.StackTraceText;
import io.queuestarter.internal.view.search.RecordOutcome;

/**
 * Renders dead letters for one user. It hides, masks and truncates their content. <em>Not
 * thread-safe.</em>
 *
 * @param contents hides and masks what the user may not see
 * @param rules determine the lane of a record
 */
public record LetterRenderer(ContentView contents, ContextRules rules) implements LetterView<LetterDetail> {

	/**
	 * The headers in which this library and Spring record a letter's origin and failure.
	 * They are shown to every user, unless they may quote the payload.
	 */
	private static final Pattern HISTORY_HEADER = Pattern
		.compile("(kafka_queue-|kafka_dlt-|kafka_original-|kafka_(key-)?exception-|retry_topic-).*");

	/**
	 * The history headers with an exception's message or stack trace, which may quote the
	 * payload.
	 */
	private static final Pattern QUOTING_HEADER = Pattern.compile(".*-(message|stacktrace)");

	/** The history headers that hold a binary int or long. */
	private static final Pattern NUMERIC_HEADER = Pattern
		.compile("kafka_(dlt-)?original-(partition|offset|timestamp)|retry_topic-attempts");

	/**
	 * All headers of a letter together may be this many times as long as a single shown
	 * value. Further headers are omitted.
	 */
	private static final int HEADERS_LENGTH_FACTOR = 16;

	/** Finds the trace id in a W3C {@code traceparent} header. */
	private static final Pattern TRACE = Pattern.compile("[0-9a-f]{2}-([0-9a-f]{32})-.*");

	@Override
	public LetterDetail of(DeadLetter letter, boolean resolved) {
		return of(letter, resolved, null);
	}

	public LetterDetail of(DeadLetter letter, boolean resolved, @Nullable RecordOutcome outcome) {
		ConsumerRecord<byte[], byte[]> record = letter.record();

		ShownRecord shown = ShownRecord.of(record, this.contents);
		Excerpt key = shown.key();
		Excerpt payload = shown.payload();
		Excerpt message = message(letter.message());
		List<Excerpt> parts = new ArrayList<>(List.of(key, payload, message));
		List<HeaderDetail> headers = new ArrayList<>();
		int remainingLength = HEADERS_LENGTH_FACTOR * this.contents.maxLength();
		int omitted = 0;
		for (Header header : record.headers()) {
			remainingLength -= header.key().length();
			if (remainingLength < 0) {
				omitted++;
				continue;
			}
			Excerpt value = header(header.key(), header.value());
			parts.add(value);
			remainingLength -= value.length();
			headers.add(new HeaderDetail(header.key(), value.text(), value.encoding(),
					HISTORY_HEADER.matcher(header.key()).matches()));
		}
		boolean hidden = payload == Excerpt.HIDDEN;
		return new LetterDetail(record.topic(), record.partition() + "@" + record.offset(), letter.timestamp(),
				resolved,
				new Origin(letter.originTopic(), letter.originPartition(), letter.originOffset(),
						letter.originTimestamp()),
				letter.group(), letter.listener(), this.rules.of(record.headers()).lane(), letter.reason(),
				letter.attempts(), letter.merges(), letter.kind(), thrown(letter, message), traceId(record), key.text(),
				key.encoding(), headers, omitted, hidden ? null : payload.text(), payload.encoding(),
				(record.value() != null) ? record.value().length : -1, payload.truncated(),
				parts.contains(Excerpt.HIDDEN) || !this.contents.shown(),
				!hidden && isVerbatim(payload, record.value()), rootCause(letter), outcome, shown.decoded());
	}

	private static boolean isVerbatim(Excerpt shown, byte @Nullable [] value) {
		return shown.text() != null && Arrays.equals(shown.text().getBytes(StandardCharsets.UTF_8), value);
	}

	/**
	 * Reads the root cause from the stored stack trace. Its message passes the masks for
	 * stack traces and those for exception messages.
	 */
	private @Nullable Thrown rootCause(DeadLetter letter) {
		String trace = letter.stackTrace();
		StackTraceText.Root root = (trace != null) ? StackTraceText.rootOf(trace) : null;
		if (root == null || !mayShow(root.type())) {
			return null;
		}
		String text = (root.message() != null) ? maskedAsStackTrace(root.message()) : null;
		return new Thrown(root.type(), null, message(text).text());
	}

	/**
	 * Whether the class name of a root cause may be shown. It is parsed from text, in
	 * which a message can quote a payload that looks like a cause. So the name must
	 * either be a class on the class path, or be visible to the user and unchanged by the
	 * masks.
	 */
	private boolean mayShow(String type) {
		return (type.equals(message(type).text()) && type.equals(maskedAsStackTrace(type)))
				|| new ClassPathResource(ClassUtils.convertClassNameToResourcePath(type) + ClassUtils.CLASS_FILE_SUFFIX)
					.exists();
	}

	private @Nullable String maskedAsStackTrace(String text) {
		return this.contents.untruncated().of("header:" + KafkaHeaders.DLT_EXCEPTION_STACKTRACE, text).text();
	}

	private static @Nullable Thrown thrown(DeadLetter letter, Excerpt message) {
		return (letter.exception() != null) ? new Thrown(letter.exception(), letter.cause(), message.text()) : null;
	}

	private Excerpt message(@Nullable String message) {
		return (message != null) ? this.contents.of("exception", message) : Excerpt.NOTHING;
	}

	/**
	 * Renders the value of a header. A history header that cannot quote the payload is
	 * shown to every user. All other headers are hidden or masked like a payload.
	 */
	private Excerpt header(String name, byte @Nullable [] value) {
		if (value != null && HISTORY_HEADER.matcher(name).matches() && QUOTING_HEADER.matcher(name).matches()) {
			// These headers repeat the exception's message, so its masks apply, too.
			String text = Excerpt.textOf(value);
			if (text != null) {
				String masked = this.contents.shown() ? this.contents.masked("exception", text) : null;
				return (masked != null) ? this.contents.of("header:" + name, masked) : Excerpt.HIDDEN;
			}
		}
		if (value == null || !HISTORY_HEADER.matcher(name).matches() || QUOTING_HEADER.matcher(name).matches()) {
			return this.contents.of("header:" + name, value);
		}
		if (NUMERIC_HEADER.matcher(name).matches() && (value.length == Integer.BYTES || value.length == Long.BYTES)) {
			ByteBuffer number = ByteBuffer.wrap(value);
			return new Excerpt(Long.toString((value.length == Long.BYTES) ? number.getLong() : number.getInt()), null,
					false);
		}
		String text = Excerpt.textOf(value);
		return (text != null) ? Excerpt.ofText(text, this.contents.maxLength())
				: Excerpt.ofBytes(value, this.contents.maxLength());
	}

	private static @Nullable String traceId(ConsumerRecord<byte[], byte[]> record) {
		Header header = record.headers().lastHeader("traceparent");
		String text = (header != null && header.value() != null) ? Excerpt.textOf(header.value()) : null;
		Matcher matcher = TRACE.matcher((text != null) ? text : "");
		return matcher.matches() ? matcher.group(1) : null;
	}

}
