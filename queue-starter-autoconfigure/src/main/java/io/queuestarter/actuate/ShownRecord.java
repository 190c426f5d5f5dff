package io.queuestarter.actuate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.handler.decode.DecodedText;
import io.queuestarter.internal.view.search.DecodedContent;

/**
 * What one user sees of a record's key and payload.
 *
 * @param key the stored key
 * @param payload the stored payload
 * @param decoded their decoded form, or {@code null} if it is hidden or adds nothing
 */
record ShownRecord(Excerpt key, Excerpt payload, @Nullable DecodedContent decoded) {

	static ShownRecord of(ConsumerRecord<byte[], byte[]> record, Contents contents) {
		DecodedText key = contents.shown() ? contents.reader().key(record) : DecodedText.AS_STORED;
		DecodedText payload = contents.shown() ? contents.reader().payload(record) : DecodedText.AS_STORED;
		return new ShownRecord(stored("key", record.key(), key, contents),
				stored("payload", record.value(), payload, contents), decoded(key, payload, contents));
	}

	/**
	 * A mask that hides a part of the decoded text may not recognize that part in the
	 * stored form.
	 */
	private static Excerpt stored(String part, byte @Nullable [] content, DecodedText decoded, Contents contents) {
		if (decoded.isLeftOut() && !contents.masks().isEmpty()) {
			return Excerpt.HIDDEN;
		}
		String text = decoded.text();
		return (text == null || text.equals(contents.masked(part, text))) ? contents.of(part, content) : Excerpt.HIDDEN;
	}

	private static @Nullable DecodedContent decoded(DecodedText key, DecodedText payload, Contents contents) {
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
