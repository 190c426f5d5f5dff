package io.queuestarter.internal.engine.reread;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.step.PollStep;

/**
 * Reads parts of the log again for its {@linkplain RereadClient clients}: dropped
 * records, deferred keys and gaps. It alone has the Kafka consumer for that, which never
 * joins the group, and exists only while a client has records in the log.
 * <p>
 * All partitions in which a {@link Pass} wants records are fetched at once, so one
 * without a leader delays no other. Within a partition, a {@link Cursor} lets the clients
 * take turns. <em>Consumer thread only.</em>
 */
public final class Rereader implements PollStep {

	static final long BACKOFF_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** A failure is reported until none has followed for this long. */
	private static final long REPORT_NANOS = 3 * BACKOFF_NANOS;

	private static final Duration TIMEOUT = Duration.ofSeconds(2);

	/** For this long after a request or an answer, more work is likely to follow. */
	private static final long BUSY_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** Time between two runs after that. */
	private static final long IDLE_NANOS = TimeUnit.MILLISECONDS.toNanos(20);

	private final List<RereadClient> clients;

	private final Readers readers;

	private final LongSupplier maxDeclinedBytes;

	private final BiConsumer<String, @Nullable RuntimeException> failureListener;

	private final TimeSource time;

	private final Map<TopicPartition, Cursor> cursors = new LinkedHashMap<>();

	/** The partitions that the clients have named in this run. */
	private final Set<TopicPartition> named = new LinkedHashSet<>();

	private @Nullable Consumer<byte[], byte[]> consumer;

	private boolean hasLargeFetches;

	/** Number of failures since the report began, or 0. */
	private int failures;

	private long failedNanos;

	private long busyNanos;

	private long nanosUntilDue = NO_DEADLINE;

	/**
	 * Creates a reader without a consumer.
	 * @param maxDeclinedBytes memory for polled records that are kept for a later pass
	 * @param failureListener hears which records wait because the log cannot be read, and
	 * a null error once that is over. The reader tries again each second.
	 */
	public Rereader(List<RereadClient> clients, Readers readers, LongSupplier maxDeclinedBytes,
			BiConsumer<String, @Nullable RuntimeException> failureListener, TimeSource time) {
		this.clients = clients;
		this.readers = readers;
		this.maxDeclinedBytes = maxDeclinedBytes;
		this.failureListener = failureListener;
		this.time = time;
	}

	/** Polls at most once, without waiting, and offers the records to the passes. */
	@Override
	public void run(long nowNanos) {
		if (this.failures > 0 && nowNanos - this.failedNanos > REPORT_NANOS) {
			endReport();
		}
		this.named.clear();
		for (int index = 0; index < this.clients.size(); index++) {
			Collection<TopicPartition> partitions = this.clients.get(index).partitionsToRead();
			if (!partitions.isEmpty()) {
				this.named.addAll(partitions);
			}
		}
		// Quick workers need less than a millisecond for what a pass has just given them.
		this.nanosUntilDue = this.named.isEmpty() ? NO_DEADLINE : !isBusy(nowNanos) ? IDLE_NANOS
				: (nowNanos - this.busyNanos < SOON_NANOS) ? SHORTEST_NANOS : SOON_NANOS;
		if (!this.named.isEmpty()) {
			this.cursors.keySet().retainAll(this.named);
			this.named.forEach((id) -> this.cursors.computeIfAbsent(id, (same) -> new Cursor(id, nowNanos)));
			readOrReport(takeTurns(nowNanos), nowNanos);
		}
		else if (!this.cursors.isEmpty() || (this.consumer != null && !isBusy(nowNanos))) {
			// After a request for end offsets, the consumer stays open briefly, so that
			// a partition that cannot jump yet does not open a connection for each try.
			close();
		}
	}

	/**
	 * The cursors whose pass wants records. Kafka does not say which partition has failed
	 * a poll. So after the back-off, one partition is read alone for as long again, each
	 * time another. A partition that always fails then cannot stop the others.
	 */
	private List<Cursor> takeTurns(long nowNanos) {
		if (hasFailedWithin(BACKOFF_NANOS, nowNanos)) {
			return List.of();
		}
		List<Cursor> active = new ArrayList<>(this.cursors.values());
		active.removeIf((cursor) -> !cursor.takeTurn(this.clients, nowNanos));
		return (!active.isEmpty() && hasFailedWithin(2 * BACKOFF_NANOS, nowNanos))
				? List.of(active.get(this.failures % active.size())) : active;
	}

	private void readOrReport(List<Cursor> active, long nowNanos) {
		try {
			if (!active.isEmpty()) {
				read(connect(active.stream().map(this::clientOf).anyMatch(RereadClient::needsLargeFetches)), active,
						nowNanos);
			}
			else if (this.consumer != null && isBusy(nowNanos)) {
				// Receives what was fetched ahead, so that the next pass finds it.
				poll(this.consumer, active, nowNanos);
			}
		}
		catch (KafkaException ex) {
			failed(active.stream().map(this::clientOf).toList(), ex);
		}
		catch (RuntimeException | Error ex) {
			// Polled records that no pass has taken would look like a hole in the log.
			disconnect();
			throw ex;
		}
	}

	private RereadClient clientOf(Cursor cursor) {
		return this.clients.get(cursor.client());
	}

	private void read(Consumer<byte[], byte[]> reader, List<Cursor> active, long nowNanos) {
		for (Cursor cursor : active) {
			OffsetAndMetadata offset = cursor.moveToPass();
			if (offset != null) {
				seek(reader, cursor.partition(), offset);
				this.busyNanos = nowNanos;
			}
		}
		boolean hasMoved = poll(reader, active.stream().filter(Cursor::needsFetch).toList(), nowNanos);
		for (Cursor cursor : active) {
			hasMoved |= cursor.feed(nowNanos);
		}
		limitDeclinedBytes();
		this.busyNanos = hasMoved ? nowNanos : this.busyNanos;
		// One thread polls all consumers of a member, so its own poll must be short.
		this.nanosUntilDue = hasMoved ? 0 : isBusy(nowNanos) ? SHORTEST_NANOS : IDLE_NANOS;
	}

	/** Assigns only partitions with a position, or the client would look up a commit. */
	private void seek(Consumer<?, ?> reader, TopicPartition partition, OffsetAndMetadata offset) {
		if (!reader.assignment().contains(partition)) {
			Set<TopicPartition> assignment = new LinkedHashSet<>(reader.assignment());
			assignment.retainAll(this.named);
			assignment.add(partition);
			reader.assign(assignment);
		}
		reader.seek(partition, offset);
	}

	/**
	 * Fetches only for the given cursors, because the broker answers at once, also at the
	 * end of the log. Returns whether anything has arrived.
	 */
	private boolean poll(Consumer<byte[], byte[]> reader, List<Cursor> fetched, long nowNanos) {
		Set<TopicPartition> toResume = fetched.stream().map(Cursor::partition).collect(Collectors.toSet());
		Set<TopicPartition> paused = reader.paused();
		List<TopicPartition> toPause = reader.assignment()
			.stream()
			.filter((partition) -> !toResume.contains(partition) && !paused.contains(partition))
			.toList();
		toResume.retainAll(paused);
		if (!toPause.isEmpty() || !toResume.isEmpty()) {
			reader.pause(toPause);
			reader.resume(toResume);
		}
		ConsumerRecords<byte[], byte[]> polled = reader.assignment().isEmpty() ? ConsumerRecords.empty()
				: reader.poll(Duration.ZERO);
		boolean hasArrived = false;
		for (Cursor cursor : fetched) {
			TopicPartition partition = cursor.partition();
			List<ConsumerRecord<byte[], byte[]>> records = polled.records(partition);
			long position = positionOf(reader, partition);
			hasArrived |= cursor.add(records, position,
					() -> logStartOf(reader, partition, records.isEmpty() ? -1 : position), nowNanos);
		}
		return hasArrived;
	}

	private static long positionOf(Consumer<?, ?> reader, TopicPartition partition) {
		try {
			return reader.position(partition, Duration.ZERO);
		}
		catch (TimeoutException ex) {
			// The client is still checking the leader epoch, or asking for the log start.
			return -1;
		}
	}

	/**
	 * The start of the log, or 0 if the broker does not answer in time.
	 * @param position the position after a poll with records, which spares the request;
	 * or -1
	 */
	private static long logStartOf(Consumer<?, ?> reader, TopicPartition partition, long position) {
		OptionalLong known = (position >= 0) ? LogStart.of(reader, partition, position) : OptionalLong.empty();
		try {
			return known
				.orElseGet(() -> reader.beginningOffsets(Set.of(partition), TIMEOUT).getOrDefault(partition, 0L));
		}
		catch (TimeoutException ex) {
			return 0;
		}
	}

	/** One partition may always keep its records, so that it does not seek for each. */
	private void limitDeclinedBytes() {
		long left = this.maxDeclinedBytes.getAsLong();
		for (Cursor cursor : this.cursors.values()) {
			long bytes = cursor.declinedBytes();
			if (bytes > 0 && left < 0) {
				cursor.forgetPolled();
			}
			left -= bytes;
		}
	}

	/**
	 * Requests the end offsets of partitions, which also proves that a client could read
	 * them. Partitions without a leader are left out, and so are all after a failure.
	 * @throws TimeoutException if the brokers do not answer in two seconds
	 */
	public Map<TopicPartition, Long> endOffsets(RereadClient client, Collection<TopicPartition> partitions) {
		this.busyNanos = this.time.nanoTime();
		if (hasFailedWithin(BACKOFF_NANOS, this.busyNanos)) {
			return Map.of();
		}
		try {
			Consumer<?, ?> reader = connect(client.needsLargeFetches());
			List<TopicPartition> withLeader = partitions.stream()
				.filter((partition) -> hasLeader(reader, partition))
				.toList();
			return withLeader.isEmpty() ? Map.of() : reader.endOffsets(withLeader, TIMEOUT);
		}
		catch (TimeoutException ex) {
			throw ex;
		}
		catch (KafkaException ex) {
			failed(List.of(client), ex);
			return Map.of();
		}
	}

	private static boolean hasLeader(Consumer<?, ?> reader, TopicPartition partition) {
		return reader.partitionsFor(partition.topic(), TIMEOUT)
			.stream()
			.anyMatch((info) -> info.partition() == partition.partition() && info.leader() != null);
	}

	/** The size of fetches is fixed for a consumer, so large ones may need another. */
	private Consumer<byte[], byte[]> connect(boolean needsLargeFetches) {
		if (this.consumer == null || (needsLargeFetches && !this.hasLargeFetches)) {
			disconnect();
			this.hasLargeFetches = needsLargeFetches;
			this.consumer = this.readers.open(needsLargeFetches ? Readers.Purpose.BACKLOG : Readers.Purpose.REREAD);
		}
		return this.consumer;
	}

	private void disconnect() {
		this.cursors.values().forEach(Cursor::forgetPolled);
		if (this.consumer != null) {
			Readers.close(this.consumer);
			this.consumer = null;
		}
	}

	private void failed(List<RereadClient> waiting, KafkaException error) {
		disconnect();
		if (!waiting.isEmpty()) {
			this.failures++;
			this.failedNanos = this.time.nanoTime();
			this.failureListener.accept(
					waiting.stream().map(RereadClient::subject).distinct().collect(Collectors.joining(" and ")), error);
		}
	}

	private void endReport() {
		this.failures = 0;
		this.failureListener.accept("", null);
	}

	private boolean hasFailedWithin(long nanos, long nowNanos) {
		return this.failures > 0 && nowNanos - this.failedNanos < nanos;
	}

	private boolean isBusy(long nowNanos) {
		return this.consumer != null && nowNanos - this.busyNanos < BUSY_NANOS;
	}

	@Override
	public long nanosUntilDue(long nowNanos) {
		return this.nanosUntilDue;
	}

	@Override
	public void close() {
		disconnect();
		this.cursors.clear();
		if (this.failures > 0) {
			endReport();
		}
	}

}
