package io.queuestarter.internal.spring.adopt;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.QueuePartialCommitException;
import io.queuestarter.internal.base.context.StoredHeaders;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.spring.inbox.InboxIds;
import io.queuestarter.internal.spring.inbox.InboxRecord;

/**
 * A record in one of Spring Kafka's retry topics, as the inbox sees it. A header carries
 * its ids, because a plain listener has neither the bytes nor the position from which the
 * queue has derived them.
 *
 * @param name its position in the retry topic
 */
record ForwardedRecord(String name, List<String> ids, String unfinishedId) implements InboxRecord {

	/** The unfinished id and the ids, separated by commas; then a space and the group. */
	static final String HEADER = "kafka_queue-inbox-ids";

	private static final Pattern TEXT = Pattern.compile("([0-9a-f-]{36}),([0-9a-f-]{36}(?:,[0-9a-f-]{36})?) (.*)");

	/** Labels a failed record before Spring Kafka forwards it. */
	static void addHeader(ConsumerRecord<?, ?> record, InboxRecord ids, String group) {
		String text = ids.unfinishedId() + "," + String.join(",", ids.ids()) + " " + group;
		record.headers().remove(HEADER).add(HEADER, text.getBytes(StandardCharsets.UTF_8));
	}

	/**
	 * Reads the header, and removes it, so that the listener cannot copy it to a new
	 * record. Without a header of this group, the position in the retry topic identifies
	 * the record. Groups can share a retry topic, and must not store each other's ids.
	 */
	static ForwardedRecord takeFrom(ConsumerRecord<?, ?> record, String group) {
		Matcher text = TEXT.matcher(StoredHeaders.text(record.headers(), HEADER));
		record.headers().remove(HEADER);
		String name = Origin.positionOf(record);
		if (text.matches() && text.group(3).equals(group)) {
			return new ForwardedRecord(name, List.of(text.group(2).split(",")), text.group(1));
		}
		String id = new IdentityRule(group, IdentityRule.RECORD).ofPosition(Origin.at(record));
		return new ForwardedRecord(name, List.of(id), InboxIds.unfinishedId(id, Origin.at(record)));
	}

	@Override
	public boolean hasFailedBefore() {
		return true;
	}

	@Override
	public boolean isCutOff() {
		return false;
	}

	@Override
	public void skip() {
		// The container commits the record when the call returns.
	}

	/**
	 * Each further retry topic rejects it again, so it ends in Spring's dead-letter
	 * topic.
	 */
	@Override
	public void reject(QueuePartialCommitException error) {
		throw error;
	}

	@Override
	public String toString() {
		return this.name;
	}

}
