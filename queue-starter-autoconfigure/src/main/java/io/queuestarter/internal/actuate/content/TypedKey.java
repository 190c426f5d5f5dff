package io.queuestarter.internal.actuate.content;

import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Base64;
import java.util.Objects;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.engine.handler.decode.DecodedText;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Finds the bytes of a key from the text that operators see. A queue has no serializer,
 * so that works only for text, whole numbers and raw bytes. <em>For one request.</em>
 */
public final class TypedKey {

	private final Queue queue;

	private final ContentReader reader;

	private final String text;

	public TypedKey(Queue queue, ContentReader reader, String text) {
		this.queue = queue;
		this.reader = reader;
		this.text = text;
	}

	/** The keys that may be meant: the text itself, and others that are shown as it. */
	public Stream<byte[]> candidates() {
		return Stream.concat(Stream.of(asText()), otherForms());
	}

	/** Whether no key but the candidates is shown as this text. */
	public boolean isCertain() {
		return decode(asText()).equals(DecodedText.AS_STORED) || otherForms().findAny().isPresent();
	}

	private byte[] asText() {
		return this.text.getBytes(StandardCharsets.UTF_8);
	}

	private Stream<byte[]> otherForms() {
		return Stream.concat(asNumber().filter((key) -> this.text.equals(decode(key).text())),
				asBase64().filter((key) -> Excerpt.textOf(key) == null && decode(key).equals(DecodedText.AS_STORED)));
	}

	/** As Kafka's serializers write a {@code Long}, {@code Integer} or {@code Short}. */
	private Stream<byte[]> asNumber() {
		if (!this.text.matches("-?\\d{1,19}")) {
			return Stream.empty();
		}
		byte[] wide = ByteBuffer.allocate(Long.BYTES).putLong(new BigInteger(this.text).longValue()).array();
		return Stream.of(Long.BYTES, Integer.BYTES, Short.BYTES)
			.map((length) -> Arrays.copyOfRange(wide, Long.BYTES - length, Long.BYTES));
	}

	private Stream<byte[]> asBase64() {
		return (this.text.length() % 4 == 0 && this.text.matches("[A-Za-z0-9+/]+={0,2}"))
				? Stream.of(Base64.getDecoder().decode(this.text)) : Stream.empty();
	}

	private DecodedText decode(byte[] key) {
		String topic = Objects.toString(this.queue.topics().anySource(), "");
		return this.reader.key(new ConsumerRecord<>(topic, 0, 0, key, new byte[0]));
	}

}
