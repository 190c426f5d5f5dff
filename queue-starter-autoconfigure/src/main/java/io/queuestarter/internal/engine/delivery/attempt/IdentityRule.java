package io.queuestarter.internal.engine.delivery.attempt;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import java.util.UUID;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * Derives the id of a record, a UUID by which handlers and the inbox recognize a repeat.
 * The id stays the same in side topics, dead-letter topics and merges.
 * <p>
 * By default it is a hash of the record's origin (where it was first read), key and
 * value. So a producer gains nothing from forged origin headers: two records with the
 * same id also have the same content. Alternatively, the application names the key or a
 * header as the identifying part. A record that lacks this part gets the default id.
 *
 * @param group consumer group that processes the record
 * @param part {@link #RECORD}, {@link #KEY}, {@link #LETTER}, or {@link #HEADER} followed
 * by the name of a header
 * @param lane gives equal keys or header values different ids in different lanes; empty
 * for the main lane of the group
 */
public record IdentityRule(String group, String part, String lane) {

	/**
	 * The whole record.
	 */
	public static final String RECORD = "record";

	/**
	 * The key of the record.
	 */
	public static final String KEY = "key";

	/**
	 * Prefix of a header's name.
	 */
	public static final String HEADER = "header:";

	/**
	 * Identifies a dead letter by its original record and that record's merge count. The
	 * letter's own offset is not used, because a crash can write the same letter twice.
	 */
	public static final String LETTER = "letter";

	/**
	 * Header with the UUID of a record from the outbox. It replaces the partition, offset
	 * and timestamp in the id, because the outbox can send a record twice.
	 */
	public static final String OUTBOX_ID = "kafka_queue-outbox-id";

	/** Creates the rule of a group's main lane. */
	public IdentityRule(String group, String part) {
		this(group, part, "");
	}

	/** The id of an attempt's record. */
	public String of(Attempt attempt) {
		return of(attempt.record(), attempt.delivery().range().role());
	}

	/**
	 * Whether a record lacks the key or header that should identify it, and so gets the
	 * default id.
	 */
	public boolean isMissingIn(Attempt attempt) {
		return !this.part.equals(RECORD) && !this.part.equals(LETTER) && needsValue(attempt.record());
	}

	/** Whether the identity of a record depends on its value. */
	public boolean needsValue(ConsumerRecord<byte[], byte[]> record) {
		return identifyingPart(record) == null;
	}

	/** The id of a record from a topic with this role. */
	public String of(ConsumerRecord<byte[], byte[]> record, TopicRole role) {
		if (this.part.equals(LETTER)) {
			return ofLetter(record, Origin.of(record, true), HeaderHistory.number(record, HeaderHistory.MERGES));
		}
		byte[] named = identifyingPart(record);
		return (named != null)
				? hash(this.part + "\n" + role.source() + (this.lane.isEmpty() ? "" : "\n" + this.lane), named, null)
				: hash(sourceOf(record, role.origin(record)), record.key(), record.value());
	}

	/**
	 * The id that a dead-letter listener with the default group sees for the first dead
	 * letter of a record.
	 */
	public static String ofFirstLetter(String queueGroup, ConsumerRecord<byte[], byte[]> record, Origin origin) {
		return new IdentityRule(queueGroup + ".letters", LETTER).ofLetter(record, origin, 0);
	}

	/** An id that depends only on the group and a position in a topic. */
	public String ofPosition(Origin origin) {
		return hash("position\n" + origin.text(), null, null);
	}

	private String ofLetter(ConsumerRecord<byte[], byte[]> record, Origin origin, int merges) {
		return hash(sourceOf(record, origin) + "\n" + merges, record.key(), record.value());
	}

	public static boolean isFromOutbox(ConsumerRecord<?, ?> record) {
		Header id = record.headers().lastHeader(OUTBOX_ID);
		return id != null && id.value() != null && id.value().length > 0;
	}

	private static String sourceOf(ConsumerRecord<?, ?> record, Origin origin) {
		return isFromOutbox(record)
				? origin.topic() + " outbox " + HexFormat.of().formatHex(record.headers().lastHeader(OUTBOX_ID).value())
				: origin.text();
	}

	/**
	 * The key or header value that identifies a record, or null if none is configured, or
	 * if it is absent or blank.
	 */
	private byte @Nullable [] identifyingPart(ConsumerRecord<byte[], byte[]> record) {
		byte[] named = null;
		if (this.part.equals(KEY)) {
			named = record.key();
		}
		else if (this.part.startsWith(HEADER)) {
			Header header = LenientHeaders.last(record.headers(), this.part.substring(HEADER.length()));
			named = (header != null) ? header.value() : null;
		}
		return (named != null && !BlankIds.isBlank(named)) ? named : null;
	}

	private String hash(String what, byte @Nullable [] first, byte @Nullable [] second) {
		MessageDigest digest = Digests.sha256();
		digest.update((this.group + "\n" + what).getBytes(StandardCharsets.UTF_8));
		add(digest, first);
		add(digest, second);
		ByteBuffer hash = ByteBuffer.wrap(digest.digest());
		// Sets the version (8) and variant bits of a UUID, as in RFC 9562.
		return new UUID((hash.getLong() & 0xffffffffffff0fffL) | 0x8000L,
				(hash.getLong() & 0x3fffffffffffffffL) | 0x8000000000000000L)
			.toString();
	}

	private static void add(MessageDigest digest, byte @Nullable [] bytes) {
		digest.update(("\n" + ((bytes != null) ? bytes.length : -1) + "\n").getBytes(StandardCharsets.UTF_8));
		if (bytes != null) {
			digest.update(bytes);
		}
	}

}
