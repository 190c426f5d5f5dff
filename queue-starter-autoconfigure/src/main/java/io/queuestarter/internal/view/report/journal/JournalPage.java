package io.queuestarter.internal.view.report.journal;

import java.util.List;
import java.util.StringJoiner;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * A part of an instance's journal, stored as one record in the report topic. The journal
 * says what has happened to each record, such as processed or skipped, which a committed
 * offset does not show (ADR 12).
 */
public record JournalPage(List<Entry> entries) {

	/**
	 * Records of one source partition that have had the same event.
	 *
	 * @param partition name of the partition
	 * @param earliest lowest timestamp of the records
	 * @param latest highest timestamp; the two timestamps distinguish these records from
	 * others that got the same offsets after a truncation
	 * @param offsets how many offsets to skip and to include, alternating and starting at
	 * 0; so {@code 5 2 1 1} is 5, 6 and 8
	 * @param topicId short id of the topic; without it, only the timestamps distinguish
	 * the topic from another with the same name
	 */
	public record Entry(RecordEvent event, String partition, long earliest, long latest, String offsets,
			@Nullable String topicId) {

		static String textOf(OffsetRanges ranges) {
			StringJoiner text = new StringJoiner(" ");
			long end = 0;
			for (int range = 0; range < ranges.size(); range++) {
				text.add(Long.toString(ranges.first(range) - end));
				end = ranges.last(range) + 1;
				text.add(Long.toString(end - ranges.first(range)));
			}
			return text.toString();
		}

		/**
		 * Whether this entry includes a record.
		 * @throws IllegalArgumentException if the offsets are damaged
		 */
		boolean covers(Origin record) {
			if (record.timestamp() < this.earliest || record.timestamp() > this.latest
					|| (this.topicId != null && record.isFromOtherTopicThan(this.topicId))
					|| !this.partition.equals(record.topic() + "-" + record.partition())) {
				return false;
			}
			long end = 0;
			boolean isIncluded = false;
			for (String count : this.offsets.split(" ", -1)) {
				end += Long.parseLong(count);
				if (record.offset() < end) {
					return isIncluded;
				}
				isIncluded = !isIncluded;
			}
			return false;
		}

	}

}
