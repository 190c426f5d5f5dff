package io.queuestarter.internal.engine.deferred;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.context.StoredHeaders;
import io.queuestarter.internal.engine.delivery.headers.HeaderHistory;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * Divides the records of a partition into <em>parties</em>, whose records wait for the
 * same thing. They belong to one party if they agree in the headers that name tenant,
 * lane and circuit, and come from the same partition. Those that have failed, were
 * scheduled or were merged form a second party, so that they overtake the backlog of the
 * first. <em>Not thread-safe.</em>
 */
/*
 * Commits name a party by its digest, and store the names of the headers. So the digest
 * must depend on nothing else, and must not change.
 */
public final class PartyRule {

	private final List<String> headers;

	private final MessageDigest sha256 = Digests.sha256();

	public PartyRule(List<String> headers) {
		this.headers = headers;
	}

	/** Whether a commit names a backlog in which a record is unfinished. */
	public static boolean isCovered(AckedSet progress, ConsumerRecord<byte[], byte[]> record) {
		Map<List<String>, Long> digests = new HashMap<>();
		return progress.deferred()
			.stream()
			.anyMatch((key) -> key.party() != null && key.covers(record.offset())
					&& (!key.party().isOrdered() || DeferredKeys.isDeferrable(record)) && key.digest() == digests
						.computeIfAbsent(key.party().headers(), (headers) -> new PartyRule(headers).digestOf(record)));
	}

	/** Whether a record is no copy and has not waited, and so are all of its party. */
	static boolean isOriginal(ConsumerRecord<byte[], byte[]> record) {
		return !hasWaited(record) && StoredHeaders.bytes(record.headers(), KafkaHeaders.DLT_ORIGINAL_PARTITION) == null;
	}

	private static boolean hasWaited(ConsumerRecord<byte[], byte[]> record) {
		return Schedule.hasHeader(record) || HeaderHistory.number(record, HeaderHistory.ATTEMPTS) > 0
				|| HeaderHistory.number(record, HeaderHistory.MERGES) > 0;
	}

	List<String> headers() {
		return this.headers;
	}

	public long digestOf(ConsumerRecord<byte[], byte[]> record) {
		for (String header : this.headers) {
			add(header);
			add(Objects.requireNonNullElse(LenientHeaders.text(record.headers(), header), ""));
		}
		byte[] partition = StoredHeaders.bytes(record.headers(), KafkaHeaders.DLT_ORIGINAL_PARTITION);
		this.sha256.update((byte) (hasWaited(record) ? 1 : 0));
		return ByteBuffer.wrap(this.sha256.digest((partition != null) ? partition : new byte[0])).getLong();
	}

	/** The byte that ends a text does not occur in UTF-8. */
	private void add(String text) {
		this.sha256.update(text.getBytes(StandardCharsets.UTF_8));
		this.sha256.update((byte) 0xFF);
	}

}
