package io.queuestarter.internal.view.report.status;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Objects;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.consumer.snapshot.KeyPlace;
import io.queuestarter.internal.engine.consumer.snapshot.KeyView;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * What the owner of a partition reports on one of its keys. It does not hold the key,
 * which other instances read from the topic.
 *
 * @param source name of the source partition
 * @param partition name of the partition that has the first record
 * @param first the record for which the others wait
 * @param sent its timestamp
 * @param firstOffset offset of the key's oldest record in the source partition, or -1
 * @param lastOffset offset of the key's newest record in memory in the source partition,
 * or -1
 * @param records number of unfinished records, including the first
 * @param copies how many of them are in a side partition
 * @param isEstimate whether that number is rough, or leaves out unread records
 * @param failingFor time for which the first record has failed, or {@code null}
 * @param perSecond number of its records that have finished per second, lately
 */
public record KeyStatus(String source, String partition, RecordDetail first, Instant sent, long firstOffset,
		long lastOffset, long records, int copies, boolean isEstimate, @Nullable Duration failingFor,
		double perSecond) {

	/** A key is busy if its backlog takes longer than this to process. */
	public static final Duration BUSY_FROM = Duration.ofSeconds(10);

	static KeyStatus of(KeyView key) {
		Duration failingFor = key.failingFor();
		return new KeyStatus(key.source().toString(), key.partition().toString(), RecordDetail.of(key.first(), 0),
				key.first().timestamp(), key.firstOffset(), key.lastOffset(), key.records(), key.copies(),
				key.isEstimate(), (failingFor != null) ? failingFor.truncatedTo(ChronoUnit.MILLIS) : null,
				key.perSecond());
	}

	/** Whether its records succeed, but need over ten seconds at their rate. */
	public boolean isBusy() {
		return this.failingFor == null && this.first.waitsFor() != WaitReason.DEAD_LETTER && this.perSecond > 0
				&& this.records > this.perSecond * BUSY_FROM.toSeconds();
	}

	/**
	 * The position at which an action on the key begins, or null if it has only copies.
	 */
	public @Nullable String sourcePosition() {
		return (this.firstOffset >= 0) ? this.source + "@" + this.firstOffset : null;
	}

	/** Its place in the order of all keys. */
	public KeyPlace place() {
		return Objects.requireNonNullElse(KeyPlace.parse(Objects.requireNonNullElse(sourcePosition(), position())),
				KeyPlace.START);
	}

	/** The position of the first record, such as {@code entries-1@15}. */
	public String position() {
		return this.partition + "@" + this.first.offset();
	}

}
