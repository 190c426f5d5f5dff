package io.queuestarter.internal.control.browse.scan;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;

/**
 * Reads single records by their offsets, so that an instance can show the keys of
 * another. Pages ask every second, so small records are kept for a while. It has its own
 * consumers, because a verdict must not wait for a long search. <em>Thread-safe.</em>
 */
public final class RecordLookup implements AutoCloseable {

	/** The time that one request may spend on all its records. */
	private static final Duration TIMEOUT = Duration.ofSeconds(2);

	private static final Logger LOGGER = LoggerFactory.getLogger(RecordLookup.class);

	/** Short, because a topic that was created again has other records at the offsets. */
	private static final long KEEP_NANOS = TimeUnit.SECONDS.toNanos(15);

	private static final int MAX_KEPT = 256;

	private static final int MAX_KEPT_BYTES = 16 * 1024;

	private final Scanners scanners;

	private final LongSupplier nanoTime;

	/** The oldest first. */
	@GuardedBy("this")
	private final Map<Place, Kept> kept = new LinkedHashMap<>();

	public RecordLookup(Function<ReadAccess, LetterScanner> opener, LongSupplier nanoTime) {
		this.scanners = new Scanners(opener, TIMEOUT, nanoTime);
		this.nanoTime = nanoTime;
	}

	/** The deadline of a request that begins now. */
	public Deadline deadline() {
		return this.scanners.deadline();
	}

	/** Returns null if the record is deleted, or cannot be read before the deadline. */
	public @Nullable ConsumerRecord<byte[], byte[]> find(ReadAccess access, TopicPartition partition, long offset,
			Deadline deadline) {
		Place place = new Place(access, partition, offset);
		Kept known = recall(place);
		if (known != null || deadline.isOver()) {
			return (known != null) ? known.record() : null;
		}
		try {
			return this.scanners
				.lend(access, (scanner) -> keep(place, scanner.get().record(partition, offset, deadline.remaining())))
				.record();
		}
		catch (BrowseException ex) {
			LOGGER.debug("{}@{} is shown without its content; the queue reports a missing broker", partition, offset,
					ex);
			return null;
		}
	}

	private synchronized @Nullable Kept recall(Place place) {
		long now = this.nanoTime.getAsLong();
		this.kept.values().removeIf((old) -> now - old.nanos() > KEEP_NANOS);
		return this.kept.get(place);
	}

	private synchronized Kept keep(Place place, @Nullable ConsumerRecord<byte[], byte[]> record) {
		Kept read = new Kept(record, this.nanoTime.getAsLong());
		if (record == null || RangeMemory.sizeOf(record) <= MAX_KEPT_BYTES) {
			if (this.kept.size() >= MAX_KEPT) {
				this.kept.remove(this.kept.keySet().iterator().next());
			}
			this.kept.put(place, read);
		}
		return read;
	}

	@Override
	public void close() {
		this.scanners.close();
	}

	private record Place(ReadAccess access, TopicPartition partition, long offset) {

	}

	private record Kept(@Nullable ConsumerRecord<byte[], byte[]> record, long nanos) {

	}

}
