package io.queuestarter.internal.actuate.answer;

import java.time.Duration;
import java.util.List;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.content.Excerpt;
import io.queuestarter.internal.actuate.content.GroupContents;
import io.queuestarter.internal.actuate.content.ShownRecord;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecord;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.PartitionStatus;
import io.queuestarter.internal.view.report.status.RecordDetail;
import io.queuestarter.internal.view.report.verdict.Group;
import io.queuestarter.internal.view.search.DecodedContent;

/**
 * The records of a partition from the last commit on, as the endpoint {@code queues}
 * returns them. The web page draws these offsets as a row of cells. If another instance
 * owns the partition, the data comes from its last report.
 *
 * @param partition name of the partition
 * @param committed committed offset, where the row of cells begins
 * @param next offset after the last polled record, where the row ends
 * @param end end offset, -1 if unknown
 * @param cells state of the offsets in between, in up to 200 cells of equal length
 * @param records the first unsettled records: at most 50, or 10 if another instance reads
 * them
 * @param unfinished number of records that are not settled, polled or not
 * @param instance the instance that reads the partition
 * @param age age of these figures
 * @param silent whether that instance has stopped reporting
 * @param finished settled records above the watermark
 * @param deferredKeys keys whose backlogs wait in the topic
 */
public record PartitionRecords(String partition, long committed, long next, long end, List<OpenRecords.Cell> cells,
		List<UnfinishedRecord> records, long unfinished, String instance, String age, boolean silent, int finished,
		int deferredKeys) {

	private static final int MAX_RECORDS = 50;

	public static @Nullable PartitionRecords of(Queue queue, String partition, GroupContents contents) {
		Group group = contents.group();
		PartitionView view = queue.partitions()
			.stream()
			.filter((each) -> each.partition().toString().equals(partition))
			.findAny()
			.orElse(null);
		OpenRecords open = (view != null) ? queue.recordsOf(view.partition()) : null;
		if (open == null || view == null) {
			return fromReport(queue, contents, group.partitions().get(partition));
		}
		// Decode nothing while a record of the partition is suspected of killing the
		// process.
		contents.view().reader().leaveOut((record) -> open.hasSuspects());
		long from = (view.committed() >= 0) ? view.committed() : view.watermark();
		return new PartitionRecords(partition, from, view.next(), view.end(), open.cells(from, view.next()),
				open.first(MAX_RECORDS)
					.stream()
					.map((record) -> UnfinishedRecord.of(queue, partition, record, contents))
					.toList(),
				view.unfinished(), group.nameOf(group.reports().get(0)), Duration.ZERO.toString(), false,
				view.finished(), view.deferred().keys());
	}

	private static @Nullable PartitionRecords fromReport(Queue queue, GroupContents contents,
			Group.@Nullable Owned owned) {
		if (owned == null) {
			return null;
		}
		PartitionStatus status = owned.status();
		// A record in its first attempt may be killing the owner just now.
		contents.view()
			.reader()
			.leaveOut((record) -> contents.mayKillProcess(record) || status.records()
				.stream()
				.anyMatch(
						(each) -> each.offset() == record.offset() && each.waitsFor() == null && each.error() == null));
		return new PartitionRecords(status.name(), status.committed(), status.next(), status.end(), status.row(),
				status.records()
					.stream()
					.map((record) -> UnfinishedRecord.of(queue, status.name(), record,
							contents.record(status.name(), record.offset()),
							contents.message(owned.report(), status.name() + "@" + record.offset()), contents.view()))
					.toList(),
				status.unfinished(), contents.group().nameOf(owned.report()), owned.report().age().toString(),
				!owned.report().isFresh(), status.finished(), status.deferredKeys());
	}

	/**
	 * An unfinished record with its content, masked for the user.
	 *
	 * @param detail what happens to it
	 * @param key its key, or {@code null}
	 * @param payload its payload, or {@code null}
	 * @param decoded both as the deserializers read them, or {@code null}
	 * @param message message of its last failure; {@code null} without a failure, or if
	 * only the owner knows it
	 * @param actions the actions that would have an effect on it
	 */
	public record UnfinishedRecord(RecordDetail detail, @Nullable String key, @Nullable String payload,
			@Nullable DecodedContent decoded, @Nullable String message, List<String> actions) {

		static UnfinishedRecord of(Queue queue, String partition, OpenRecord open, GroupContents contents) {
			return of(queue, partition, RecordDetail.of(open, Integer.MAX_VALUE),
					open.isDropped() ? contents.record(partition, open.offset()) : open.record(),
					contents.message(open.message()), contents.view());
		}

		static UnfinishedRecord of(Queue queue, String partition, RecordDetail detail,
				@Nullable ConsumerRecord<byte[], byte[]> record, Excerpt message, ContentView contents) {
			List<String> actions = RecordActions.of(queue, partition, detail);
			if (record == null) {
				return new UnfinishedRecord(detail, null, null, null, message.withEllipsis(), actions);
			}
			ShownRecord shown = ShownRecord.of(record, contents);
			return new UnfinishedRecord(detail, shown.key().text(), shown.payload().text(), shown.decoded(),
					message.withEllipsis(), actions);
		}

	}

}
