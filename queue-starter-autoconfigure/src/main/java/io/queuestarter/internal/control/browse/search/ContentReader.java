package io.queuestarter.internal.control.browse.search;

import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.engine.copies.DeadLetterReason;
import io.queuestarter.internal.engine.handler.decode.ContentDecoder;
import io.queuestarter.internal.engine.handler.decode.ContentDecoders;
import io.queuestarter.internal.engine.handler.decode.DecodedText;
import io.queuestarter.internal.engine.handler.decode.DecodedText.Cause;
import io.queuestarter.internal.engine.handler.decode.PartDecoder;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Decodes keys and payloads with the deserializers of a queue, so that one request or job
 * can show or search them. It skips "dangerous" records, whose deserialization might
 * crash or hang the process. Once slow calls have used up a time budget, it calls no
 * deserializer any more. <em>Not thread-safe.</em>
 */
public final class ContentReader {

	/**
	 * Only calls that take at least this long count against the time budget, because a
	 * job may decode a million letters.
	 */
	private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	private final Queue queue;

	private Predicate<ConsumerRecord<byte[], byte[]>> isLeftOut = (record) -> false;

	private long slowNanos;

	public ContentReader(Queue queue) {
		this.queue = queue;
	}

	/**
	 * Whether a letter or waiting copy has crashed the process, or may have timed out
	 * within its deserializer.
	 */
	public static boolean isDangerous(DeadLetter letter) {
		if (TimeoutException.class.getName().equals(letter.exception())) {
			String trace = letter.stackTrace();
			return trace == null || trace.contains(PartDecoder.class.getSimpleName());
		}
		return DeadLetterReason.CRASH.tag().equals(letter.reason());
	}

	/**
	 * Sets which other records are treated as dangerous, such as the originals of
	 * dangerous letters.
	 */
	public void leaveOut(Predicate<ConsumerRecord<byte[], byte[]>> records) {
		this.isLeftOut = records;
	}

	public DecodedText key(ConsumerRecord<byte[], byte[]> record) {
		return decode(record, record.key(), ContentDecoders::keys);
	}

	public DecodedText payload(ConsumerRecord<byte[], byte[]> record) {
		return decode(record, record.value(), ContentDecoders::payloads);
	}

	private DecodedText decode(ConsumerRecord<byte[], byte[]> record, byte @Nullable [] content,
			Function<ContentDecoders, ContentDecoder> part) {
		RecordContext context = this.queue.settings().lanes().rules().of(record.headers());
		ContentDecoders decoders = this.queue.engines().get(context.isServed() ? context.index() : 0).contentDecoders();
		if (content == null || decoders == null) {
			return DecodedText.AS_STORED;
		}
		long start = this.queue.time().nanoTime();
		DecodedText text = part.apply(decoders)
			.decode(sourceOf(record), record.headers(), content, () -> reasonNotToDecode(record));
		long nanos = this.queue.time().nanoTime() - start;
		this.slowNanos += (nanos >= SLOW_NANOS) ? nanos : 0;
		return text;
	}

	/**
	 * The topic name to pass to the deserializer. For a copy, that is its source topic,
	 * because a schema registry finds its subject by this name.
	 */
	private String sourceOf(ConsumerRecord<byte[], byte[]> record) {
		boolean isOriginal = this.queue.topics().consumes(record.topic()) && !this.queue.settings().readsLetters();
		return isOriginal ? record.topic()
				: Objects.requireNonNullElse(DeadLetter.of(record).originTopic(), record.topic());
	}

	private @Nullable Cause reasonNotToDecode(ConsumerRecord<byte[], byte[]> record) {
		if (this.slowNanos >= ContentDecoder.TIMEOUT.toNanos()) {
			return Cause.TOO_SLOW;
		}
		return (isDangerous(DeadLetter.of(record)) || this.isLeftOut.test(record)) ? Cause.DANGEROUS : null;
	}

}
