package io.queuestarter.internal.engine.waiting;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.Assignment;

/**
 * Lets records wait in their log. It drops their content, so that the records behind them
 * can be read, and fetches it again when they are about to run. They stay unsettled, and
 * keep their place in every line. <em>Consumer thread only.</em>
 */
public final class Shelf {

	private static final Logger LOGGER = LoggerFactory.getLogger(Shelf.class);

	/** Heap that a dropped record still takes. */
	private static final int RECORD_BYTES = 256;

	/** A line takes as much heap as this many records. Each record may have its own. */
	private static final long LINE_RECORDS = 3;

	/** Dropped records may take this many times the size of the buffer. */
	private static final int BUFFERS = 4;

	/** Commit metadata describes about 760 unsettled records, wherever they are. */
	private static final int RECORDS = 256;

	private static final long TIDY_NANOS = TimeUnit.SECONDS.toNanos(1);

	private static final long IDLE_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

	private static final long BUSY_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(2);

	private final long capacity;

	/** For the fetched records of all lines together. */
	private final Portion room;

	private final LongConsumer lost;

	private final ShelfReader reader;

	/** The line whose turn is next comes first. */
	private final Map<Key, ShelfLine> lines = new LinkedHashMap<>();

	private int size;

	private long tidiedNanos;

	/**
	 * Creates an empty shelf.
	 * @param readers creates the consumer that fetches records again
	 * @param bufferBytes size of the queue's buffer
	 * @param partitionBytes part of it that one partition may use
	 * @param lost counts records that the log no longer holds
	 * @param time clock
	 */
	public Shelf(Readers readers, long bufferBytes, long partitionBytes, LongConsumer lost, TimeSource time) {
		this.reader = new ShelfReader(readers, time);
		this.capacity = (readers != Readers.NONE) ? Math.max(10_000, bufferBytes / RECORD_BYTES * BUFFERS) : 0;
		this.room = new Portion(Math.min(partitionBytes, bufferBytes / 2) / 4, RECORDS);
		this.lost = lost;
	}

	/**
	 * Creates a shelf that takes no record.
	 * @param time the clock
	 * @return the shelf
	 */
	public static Shelf none(TimeSource time) {
		return new Shelf(Readers.NONE, 0, 0, (count) -> {
		}, time);
	}

	/**
	 * Drops the content of a record.
	 * @param delivery a record of a lane that is served
	 * @param widensWindow whether the records of its partition can run from the lowest
	 * offset on. Only then may more be read than a bitmap describes.
	 * @return {@code false} if its content is needed, or the shelf is full
	 */
	public boolean put(Delivery delivery, boolean widensWindow) {
		if (this.size + LINE_RECORDS * this.lines.size() >= this.capacity || !delivery.drop()) {
			return false;
		}
		this.lines.computeIfAbsent(Key.of(delivery), (key) -> new ShelfLine(key.assignment())).add(delivery);
		if (widensWindow) {
			delivery.assignment().dropped().add(delivery.offset());
		}
		this.size++;
		return true;
	}

	/**
	 * Runnable records that a partition keeps in memory while it drops others.
	 * @return the room, for all its tenants together
	 */
	public Portion kept() {
		return this.room;
	}

	/**
	 * Whether records of the same partition, lane and tenant are dropped.
	 * @param delivery a record
	 * @return {@code true} if its turn is far away
	 */
	public boolean isBehindDropped(Delivery delivery) {
		ShelfLine line = this.lines.isEmpty() ? null : this.lines.get(Key.of(delivery));
		return line != null && line.size() > 0;
	}

	/**
	 * Fetches records that are wanted. Never waits for the broker.
	 * @param assignments partitions of the consumer
	 * @param nowNanos current time
	 */
	public void look(Iterable<Assignment> assignments, long nowNanos) {
		assignments.forEach(this::noteWanted);
		if (this.lines.isEmpty()) {
			return;
		}
		Portion share = this.room
			.divide(this.lines.values().stream().filter((line) -> line.firstWanted() != null).count());
		ShelfLine line = (this.reader.line() != null) ? this.reader.line() : next(share);
		if (line != null) {
			report(this.reader.fetch(line, share), line);
		}
		if (nowNanos - this.tidiedNanos >= TIDY_NANOS) {
			this.tidiedNanos = nowNanos;
			this.lines.values().forEach(ShelfLine::tidy);
			this.lines.values().removeIf(ShelfLine::isEmpty);
		}
		this.size = this.lines.values().stream().mapToInt(ShelfLine::size).sum();
		if (this.lines.isEmpty()) {
			close();
		}
	}

	private void noteWanted(Assignment assignment) {
		for (Delivery next = assignment.wanted().poll(); next != null; next = assignment.wanted().poll()) {
			ShelfLine line = next.isDropped() ? this.lines.get(Key.of(next)) : null;
			if (line != null) {
				line.want(next);
			}
			else {
				ShelfLine.wake(next);
			}
		}
	}

	/** A line gets its turn when half of its share has started. */
	private @Nullable ShelfLine next(Portion share) {
		for (Map.Entry<Key, ShelfLine> entry : this.lines.entrySet()) {
			ShelfLine line = entry.getValue();
			if (line.firstWanted() != null && line.hasRoom(share.divide(2))) {
				Key key = entry.getKey();
				this.lines.remove(key);
				this.lines.put(key, line);
				return line;
			}
		}
		return null;
	}

	private void report(int count, ShelfLine line) {
		if (count > 0) {
			this.lost.accept(count);
			LOGGER.warn("{} records of '{}' were lost to retention or compaction while they waited", count,
					line.assignment().partition());
		}
	}

	/**
	 * Time after which {@link #look} should be called again.
	 * @return the nanoseconds, or {@link Long#MAX_VALUE} if the shelf is empty
	 */
	public long nanosUntilLook() {
		if (this.lines.isEmpty()) {
			return Long.MAX_VALUE;
		}
		return (this.reader.line() != null) ? BUSY_POLL_NANOS : IDLE_POLL_NANOS;
	}

	/** Closes the connection. The next fetch opens a new one. */
	public void close() {
		this.reader.close();
	}

	private record Key(Assignment assignment, int lane, String tenant) {

		static Key of(Delivery delivery) {
			return new Key(delivery.assignment(), delivery.context().index(), delivery.waitingTenant());
		}

	}

}
