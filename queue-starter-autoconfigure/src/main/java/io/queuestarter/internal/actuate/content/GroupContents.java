package io.queuestarter.internal.actuate.content;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.RecordLookup;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.ErrorMessage;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.KeyStatus;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.verdict.Group;
import io.queuestarter.internal.view.report.verdict.KeyVerdict;

/**
 * The keys, payloads and exception messages of a queue's unfinished records on all
 * instances, as one user may see them. Reports name only offsets, so records are read
 * from their topics. What cannot be read in time is left out. <em>For one request.</em>
 *
 * @param view what the user may see
 */
public record GroupContents(Queue queue, Group group, ContentView view, RecordLookup lookup,
		Deadline deadline) implements KeyVerdict.Contents {

	private static final int MAX_LENGTH_IN_VERDICT = 120;

	public GroupContents {
		view.reader().leaveOut(this::mayKillProcess);
	}

	/**
	 * A record that has killed its owner in the deserializer must not kill this instance.
	 * @param record a record that would be shown
	 * @return whether it must not be decoded
	 */
	public boolean mayKillProcess(ConsumerRecord<byte[], byte[]> record) {
		String name = record.topic() + "-" + record.partition();
		Group.Owned owner = this.group.partitions().get(name);
		return owner == null || !owner.report().isFresh() || owner.status().hasSuspects()
				|| owner.report().status().waiting().containsKey(WaitReason.SUSPECT);
	}

	/**
	 * Returns null if the user may not see the record, or it cannot be read.
	 * @param partition its name, such as {@code trips-0}
	 * @param offset the offset of the record
	 * @return the record as the topic has it
	 */
	public @Nullable ConsumerRecord<byte[], byte[]> record(String partition, long offset) {
		TopicPartition id = Command.partitionOf(partition);
		if (id == null || offset < 0 || !this.view.shown()) {
			return null;
		}
		OpenRecords open = this.queue.recordsOf(id);
		Delivery own = (open != null) ? open.find(offset) : null;
		ConsumerRecord<byte[], byte[]> content = (own != null) ? own.record() : null;
		return (content != null) ? content : this.lookup.find(ReadAccess.of(this.queue), id, offset, this.deadline);
	}

	/**
	 * Reads a key from one of its records.
	 * @param key what its owner has reported
	 * @return the key as the user may see it
	 */
	public Excerpt key(KeyStatus key) {
		ConsumerRecord<byte[], byte[]> record = sampleOf(key);
		return (record != null) ? ShownRecord.keyOf(record, this.view)
				: this.view.shown() ? Excerpt.NOTHING : Excerpt.HIDDEN;
	}

	@Override
	public boolean isNullKey(Group.OwnedKey key) {
		ConsumerRecord<byte[], byte[]> record = sampleOf(key.status());
		return record != null && record.key() == null;
	}

	/** If compaction has deleted the first record, the newest one has the key. */
	private @Nullable ConsumerRecord<byte[], byte[]> sampleOf(KeyStatus key) {
		ConsumerRecord<byte[], byte[]> record = record(key.partition(), key.first().offset());
		return (record != null) ? record : record(key.source(), key.lastOffset());
	}

	/**
	 * The message of a record's last failure, if its owner has reported one.
	 * @param owner the report of the record's owner
	 * @param position such as {@code trips-0@42}
	 * @return the message as the user may see it
	 */
	public Excerpt message(Report owner, String position) {
		return message(owner.status().messages().get(position));
	}

	public Excerpt message(@Nullable ErrorMessage message) {
		return (message != null) ? this.view.of(message) : Excerpt.NOTHING;
	}

	@Override
	public @Nullable String keyOf(Group.OwnedKey key) {
		return inVerdict(key(key.status()));
	}

	@Override
	public @Nullable String keyOf(Group.Owned partition, long offset) {
		ConsumerRecord<byte[], byte[]> record = record(partition.status().name(), offset);
		return (record != null) ? inVerdict(ShownRecord.keyOf(record, this.view)) : null;
	}

	@Override
	public @Nullable String messageOf(Report owner, String position) {
		return inVerdict(message(owner, position));
	}

	/** A verdict is one line. */
	static @Nullable String inVerdict(Excerpt shown) {
		String text = shown.text();
		if (text == null || shown.equals(Excerpt.HIDDEN)) {
			return null;
		}
		Excerpt brief = Excerpt.ofText(text.replaceAll("\\p{Cntrl}+", " "), MAX_LENGTH_IN_VERDICT);
		return ((shown.encoding() != null) ? shown.encoding() + ":" : "") + brief.withEllipsis();
	}

}
