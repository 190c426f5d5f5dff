package io.queuestarter.internal.view.report.status;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * What the owner of a partition reports on it.
 *
 * @param source the source partition whose owner reads it; for a source partition, its
 * own name
 * @param isScheduled whether it belongs to a schedule topic
 * @param isPaused whether this partition is paused: by an operator, by the application,
 * or because its consumer has lost contact with the group
 * @param committed committed offset, -1 if unknown
 * @param next offset after the last polled record
 * @param end end offset, -1 if unknown
 * @param unfinished number of records that are not settled, polled or not
 * @param scheduled how many of the unfinished records are not due
 * @param outstanding how many of the unfinished records are polled
 * @param finished number of settled records above the watermark
 * @param stuck time for which a fault has held the watermark
 * @param delayedUntil when the next record may run, or {@code null} if it need not wait
 * @param cells a picture of the offsets from {@code committed} to {@code next}, divided
 * into equal cells; each digit is the ordinal of a cell's state, such as running
 * @param records the first unsettled records
 * @param spans all unsettled records below {@code listedTo}
 * @param listedTo offset up to which the spans are complete
 * @param gaps offsets below {@code next} that are not polled yet, because {@code
 * fresh-first} has jumped over them
 * @param deferredKeys number of keys whose backlogs wait in the log
 * @param hasSuspects whether one of its records may have killed the last owner
 */
public record PartitionStatus(String name, String source, boolean isScheduled, boolean isPaused, long committed,
		long next, long end, long unfinished, long scheduled, int outstanding, int finished, Duration stuck,
		@Nullable Instant delayedUntil, String cells, List<RecordDetail> records, List<Span> spans, long listedTo,
		List<Gap> gaps, int deferredKeys, boolean hasSuspects) {

	public boolean isSource() {
		return this.name.equals(this.source);
	}

	/** Decodes {@link #cells()} into the state of each cell. */
	public List<OpenRecords.Cell> row() {
		OpenRecords.Cell[] states = OpenRecords.Cell.values();
		return this.cells.chars().mapToObj((digit) -> states[Math.floorMod(digit - '0', states.length)]).toList();
	}

	/** Whether the record at an offset was polled. */
	public boolean isPolled(long offset) {
		return offset < this.next
				&& this.gaps.stream().noneMatch((gap) -> gap.first() <= offset && offset <= gap.last());
	}

	/**
	 * Offsets that are not polled yet.
	 */
	public record Gap(long first, long last) {
	}

	/**
	 * Consecutive unsettled records in the same state.
	 *
	 * @param waitsFor what they wait for, or {@code null} while they run
	 * @param until when that wait ends, or {@code null} if unknown
	 */
	public record Span(long first, long last, @Nullable WaitReason waitsFor, @Nullable Instant until) {
	}

}
