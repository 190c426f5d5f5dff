package io.queuestarter.internal.actuate.content;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.handler.decode.DecodedText;
import io.queuestarter.internal.view.search.DecodedContent;

/**
 * What one user sees of a record's key and payload, after hiding, masking and truncation.
 *
 * @param key the key as it is stored in Kafka
 * @param payload the payload as it is stored in Kafka
 * @param decoded both as the queue's deserializers read them, or {@code null} if that is
 * hidden or adds nothing
 */
public record ShownRecord(Excerpt key, Excerpt payload, @Nullable DecodedContent decoded) {

	public static ShownRecord of(ConsumerRecord<byte[], byte[]> record, ContentView contents) {
		DecodedText key = contents.shown() ? contents.reader().key(record) : DecodedText.AS_STORED;
		DecodedText payload = contents.shown() ? contents.reader().payload(record) : DecodedText.AS_STORED;
		return new ShownRecord(stored("key", record.key(), key, contents),
				stored("payload", record.value(), payload, contents), decoded(key, payload, contents));
	}

	/** The key as one text: decoded if the queue can, and otherwise as it is stored. */
	public static Excerpt keyOf(ConsumerRecord<byte[], byte[]> record, ContentView contents) {
		DecodedText key = contents.shown() ? contents.reader().key(record) : DecodedText.AS_STORED;
		return (key.text() != null) ? contents.of("key", key.text()) : stored("key", record.key(), key, contents);
	}

	/**
	 * Returns the stored form of a key or payload. It is hidden if a mask changes the
	 * decoded text, because the mask may not recognize the same secret in the stored
	 * form. It is also hidden if masks exist and decoding was skipped.
	 */
	private static Excerpt stored(String part, byte @Nullable [] content, DecodedText decoded, ContentView contents) {
		if (decoded.isLeftOut() && !contents.masks().isEmpty()) {
			return Excerpt.HIDDEN;
		}
		String text = decoded.text();
		return (text == null || text.equals(contents.masked(part, text))) ? contents.of(part, content) : Excerpt.HIDDEN;
	}

	private static @Nullable DecodedContent decoded(DecodedText key, DecodedText payload, ContentView contents) {
		if (key.equals(DecodedText.AS_STORED) && payload.equals(DecodedText.AS_STORED)) {
			return null;
		}
		Excerpt shown = (payload.text() != null) ? contents.of("payload", payload.text()) : Excerpt.NOTHING;
		return new DecodedContent((key.text() != null) ? contents.of("key", key.text()).text() : null, shown.text(),
				shown.truncated(), (payload.problem() != null) ? problem("payload", payload) : problem("key", key));
	}

	private static @Nullable String problem(String part, DecodedText decoded) {
		return (decoded.problem() != null)
				? "The " + part + " is not decoded, because " + decoded.problem().description() + "." : null;
	}

}
