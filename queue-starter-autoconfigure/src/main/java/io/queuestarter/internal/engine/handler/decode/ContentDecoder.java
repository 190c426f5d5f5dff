package io.queuestarter.internal.engine.handler.decode;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Supplier;

import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.utils.Bytes;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

import io.queuestarter.internal.base.context.Clones;
import io.queuestarter.internal.engine.handler.decode.DecodedText.Cause;

/**
 * Turns the keys or the payloads of one lane into text with the queue's deserializer, so
 * that operators can read and search binary formats such as Avro or Protobuf. It never
 * calls the handlers' instance, because a call that hangs there would block them.
 * <em>Thread-safe.</em>
 */
/*
 * The application's deserializer runs on a thread of this class, so that a request can
 * stop waiting for it. There is only one thread, so deserializers that hang cannot pile
 * up.
 */
public final class ContentDecoder {

	/** Larger contents are not decoded. */
	public static final int MAX_BYTES = 1024 * 1024;

	/** Longest wait for one result. The first call may have to ask a schema registry. */
	public static final Duration TIMEOUT = Duration.ofSeconds(5);

	private static final Logger LOGGER = LoggerFactory.getLogger(ContentDecoder.class);

	private static final int MAX_CHARACTERS = 4 * MAX_BYTES;

	private final PartDecoder handlerDecoder;

	private final Supplier<PartDecoder> operatorDecoder;

	/** Null unless the deserializer is so simple that it cannot hang. */
	private final @Nullable PartDecoder simpleDecoder;

	private final @Nullable Class<?> protobuf;

	private final ThreadPoolExecutor thread;

	/**
	 * Creates a decoder, but no thread yet.
	 * @param operatorDecoder returns a decoder like the handler's, with separate
	 * deserializer instances unless the application has supplied a single one
	 * @param protobuf the generated class to which the handler's bytes are converted, or
	 * {@code null}
	 */
	public ContentDecoder(PartDecoder handlerDecoder, Supplier<PartDecoder> operatorDecoder,
			@Nullable Class<?> protobuf, ThreadFactory threads) {
		this.handlerDecoder = handlerDecoder;
		this.operatorDecoder = operatorDecoder;
		this.simpleDecoder = handlerDecoder.newSimpleDecoder();
		this.protobuf = protobuf;
		this.thread = new ThreadPoolExecutor(0, 1, 5, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), threads);
	}

	/**
	 * Decodes a key or payload. Plain text, raw bytes, JSON and XML are shown as stored.
	 * Kafka's simple deserializers, such as that for numbers, cannot hang, and so run on
	 * the calling thread. All other decoding has a limit on size and time.
	 * @param topic the topic to which the record was sent
	 * @param obstacle returns why the application's code must not get this record, for
	 * example because it may have crashed the process before; or {@code null}
	 */
	public DecodedText decode(String topic, Headers headers, byte[] content, Supplier<@Nullable Cause> obstacle) {
		if (this.protobuf == null
				&& (this.handlerDecoder.isUtf8() || this.handlerDecoder.uses(ByteArrayDeserializer.class))) {
			return DecodedText.AS_STORED;
		}
		PartDecoder simple = this.simpleDecoder;
		if (simple != null) {
			return decodeWith(simple, topic, headers, content);
		}
		if (isJsonOrXml(content)) {
			return DecodedText.AS_STORED;
		}
		Cause cause = (content.length > MAX_BYTES) ? Cause.TOO_LARGE : obstacle.get();
		if (cause != null) {
			return DecodedText.missing(cause);
		}
		Headers copy = Clones.of(headers);
		return await(this.thread.submit(() -> decodeApart(topic, copy, content)));
	}

	private DecodedText decodeApart(String topic, Headers headers, byte[] content) {
		if (this.handlerDecoder.uses(ByteArrayDeserializer.class)) {
			return print(content.clone(), content);
		}
		PartDecoder decoder = this.operatorDecoder.get();
		if (!decoder.sharesInstanceWith(this.handlerDecoder)) {
			return decodeWith(decoder, topic, headers, content);
		}
		boolean isPlainText = decoder.readingClass() == StringDeserializer.class && StoredText.isText(content);
		return isPlainText ? DecodedText.AS_STORED : DecodedText.missing(Cause.NO_DESERIALIZER);
	}

	/**
	 * Whether the content looks like JSON or XML. It is then shown as stored, which is
	 * more informative than the {@code toString()} of its object.
	 */
	private static boolean isJsonOrXml(byte[] content) {
		return content.length > 0 && "{[<".indexOf(content[0]) >= 0 && StoredText.isText(content);
	}

	private DecodedText await(Future<DecodedText> result) {
		try {
			return result.get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
		}
		catch (ExecutionException ex) {
			return failed(Objects.requireNonNullElse(ex.getCause(), ex));
		}
		catch (InterruptedException | TimeoutException ex) {
			if (ex instanceof InterruptedException) {
				Thread.currentThread().interrupt();
			}
			result.cancel(true);
			this.thread.purge();
			return DecodedText.missing(Cause.TOO_SLOW);
		}
	}

	private DecodedText decodeWith(PartDecoder decoder, String topic, Headers headers, byte[] content) {
		try {
			return print(decoder.decode(topic, headers, content, false, false), content);
		}
		catch (RuntimeException ex) {
			return failed(ex);
		}
	}

	/** Logs only the class of the error, because its message may quote the content. */
	private static DecodedText failed(Throwable error) {
		LOGGER.debug("A record could not be decoded for an operator: {}",
				NestedExceptionUtils.getMostSpecificCause(error).getClass().getName());
		return DecodedText.missing(Cause.FAILED);
	}

	/**
	 * Turns the decoded value into text. If the value is null or still binary, or its
	 * text equals the stored bytes, decoding has added nothing.
	 */
	private DecodedText print(@Nullable Object decoded, byte[] content) {
		Object value = (decoded instanceof byte[] bytes && this.protobuf != null) ? Protobufs.read(bytes, this.protobuf)
				: decoded;
		if (value == null || value instanceof ByteBuffer || value instanceof Bytes
				|| (value instanceof byte[] bytes && !StoredText.isText(bytes))) {
			return DecodedText.AS_STORED;
		}
		String text = (value instanceof byte[] bytes) ? new String(bytes, StandardCharsets.UTF_8)
				: Protobufs.print(value);
		// Recognizes the text of Object.toString().
		if (text.startsWith(value.getClass().getName() + "@") && text.endsWith(Integer.toHexString(value.hashCode()))) {
			return DecodedText.missing(Cause.NO_TEXT);
		}
		if (text.length() > MAX_CHARACTERS) {
			return DecodedText.missing(Cause.TOO_LARGE);
		}
		return text.equals(new String(content, StandardCharsets.UTF_8)) ? DecodedText.AS_STORED
				: new DecodedText(text, null);
	}

}
