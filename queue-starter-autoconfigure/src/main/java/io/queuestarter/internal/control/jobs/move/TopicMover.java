package io.queuestarter.internal.control.jobs.move;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.CopyTimestamps;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.Compression;
import io.queuestarter.internal.base.cluster.CopyProducers;
import io.queuestarter.internal.base.cluster.WriteWindow;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.jobs.model.Edit;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.copies.WriteErrors;
import io.queuestarter.internal.engine.delivery.headers.CopyRecord;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.PassedMark;
import io.queuestarter.internal.engine.delivery.headers.Provenance;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.RangeMemory;

/**
 * Writes dead letters to a named topic or to their source topics. The result for a letter
 * is the broker's response to its write. The idempotent producer retries writes within
 * its delivery timeout. This class only repeats writes that need compression or another
 * timestamp, or failed for a transient reason before they were written.
 * <p>
 * If the brokers are slow, the {@link WriteWindow} lowers the bytes in flight. The job's
 * batch limits the number of writes. <em>Job thread only.</em>
 */
public final class TopicMover implements Mover {

	/**
	 * Maximum number of writes of one record after transient errors or refused
	 * timestamps. For example, its batch may be refused because of another record.
	 */
	private static final int MAX_ATTEMPTS = 5;

	private final WriteWindow window;

	private final CopyProducers producers;

	private final JobTarget target;

	private final @Nullable Edit edit;

	/** Filled by the producer's thread, emptied by the job's thread. */
	private final ConcurrentLinkedQueue<CompletedWrite> completedWrites = new ConcurrentLinkedQueue<>();

	private final Map<String, Integer> partitionCounts = new HashMap<>();

	private final Map<String, CopyTimestamps> timestamps = new HashMap<>();

	/**
	 * Failed writes that are not collected yet. While there are any, no new letter is
	 * sent, because it would overtake the repeated write.
	 */
	private final AtomicInteger failures = new AtomicInteger();

	private int inFlight;

	/** Repeated writes in flight. */
	private int repeats;

	private final TimeSource time;

	public TopicMover(CopyProducers producers, JobTarget target, @Nullable Edit edit, TimeSource time) {
		this.time = time;
		this.window = new WriteWindow(this.time::nanoTime);
		this.producers = producers;
		this.target = target;
		this.edit = edit;
	}

	@Override
	public boolean hasCapacity() {
		// Repeated records need their own batch, or they might be refused again.
		return this.repeats == 0 && this.failures.get() == 0 && this.window.maySend();
	}

	@Override
	public void move(DeadLetter letter) {
		send(letter, copyOf(letter), Compression.CONFIGURED, 1);
	}

	private ProducerRecord<byte[], byte[]> copyOf(DeadLetter letter) {
		ConsumerRecord<byte[], byte[]> record = (this.edit != null) ? this.edit.apply(letter.record())
				: letter.record();
		Headers headers = DeadLetterHeaders.original(record);
		String group = letter.group();
		String source = letter.originTopic();
		if (group != null && source != null) {
			new PassedMark(group, TopicRole.merge(source)).addTo(headers, letter.record(), false);
		}
		return new Provenance(Origin.of(letter.record(), true), letter.merges() + 1).copy(record, topicOf(letter),
				partitionOf(letter), headers, timestampsOf(letter).next());
	}

	private CopyTimestamps timestampsOf(DeadLetter letter) {
		return this.timestamps.computeIfAbsent(topicOf(letter), (topic) -> new CopyTimestamps(this.time));
	}

	private void send(DeadLetter letter, ProducerRecord<byte[], byte[]> copy, Compression compression, int attempt) {
		this.inFlight++;
		this.window.sent(RangeMemory.sizeOf(letter.record()));
		this.repeats += (attempt > 1) ? 1 : 0;
		// The producer may accept the record, throw, and still run the callback later.
		AtomicBoolean isEnded = new AtomicBoolean();
		Consumer<@Nullable Exception> end = (error) -> {
			if (!isEnded.getAndSet(true)) {
				this.failures.addAndGet((error != null) ? 1 : 0);
				this.completedWrites.add(new CompletedWrite(letter, copy, compression, attempt, error));
			}
		};
		try {
			this.producers.of(copy.topic(), compression)
				.send(new CopyRecord(copy), (metadata, error) -> end.accept(error));
		}
		catch (RuntimeException ex) {
			end.accept(ex);
		}
	}

	private String topicOf(DeadLetter letter) {
		return Objects
			.requireNonNull((this.target.kind() == JobTarget.Kind.SOURCE) ? letter.originTopic() : this.target.topic());
	}

	/**
	 * The original partition, so that records with the same key stay in order. Returns
	 * null, so that the producer chooses, if the target is not the source topic, or if
	 * that partition is unknown or does not exist.
	 */
	private @Nullable Integer partitionOf(DeadLetter letter) {
		Integer origin = letter.originPartition();
		if (origin == null || this.target.kind() != JobTarget.Kind.SOURCE) {
			return null;
		}
		int count = this.partitionCounts.computeIfAbsent(topicOf(letter),
				(topic) -> this.producers.of(topic, Compression.CONFIGURED).partitionsFor(topic).size());
		return (origin < count) ? origin : null;
	}

	@Override
	public void collect(BiConsumer<DeadLetter, MoveResult> sink) {
		CompletedWrite next = this.completedWrites.poll();
		while (next != null) {
			this.inFlight--;
			this.failures.addAndGet((next.error() != null) ? -1 : 0);
			this.window.answered(RangeMemory.sizeOf(next.letter().record()), next.error() == null);
			this.repeats -= (next.attempt() > 1) ? 1 : 0;
			Compression smaller = (next.error() != null) ? next.compression().after(next.error()) : null;
			if (smaller != null) {
				send(next.letter(), next.copy(), smaller, next.attempt() + 1);
			}
			else if (next.error() != null && WriteErrors.isTimestampRefused(next.error())
					&& next.attempt() < MAX_ATTEMPTS) {
				timestampsOf(next.letter()).refused();
				send(next.letter(), copyOf(next.letter()), next.compression(), next.attempt() + 1);
			}
			else if (next.error() != null && isTransient(next.copy().topic(), next.error())
					&& next.attempt() < MAX_ATTEMPTS) {
				send(next.letter(), next.copy(), next.compression(), next.attempt() + 1);
			}
			else {
				sink.accept(next.letter(), (next.error() == null) ? MoveResult.DONE : MoveResult.failed(next.error()));
			}
			next = this.completedWrites.poll();
		}
	}

	private boolean isTransient(String topic, Exception error) {
		return this.producers.onWriteFailure(topic, error) || WriteErrors.isOtherRecordRefused(error)
				|| error instanceof BufferExhaustedException;
	}

	@Override
	public int inFlight() {
		return this.inFlight;
	}

	@Override
	public void stop() {
		// Writes that the producer has accepted cannot be cancelled.
	}

	@Override
	public void close() {
		this.producers.reset();
	}

	private record CompletedWrite(DeadLetter letter, ProducerRecord<byte[], byte[]> copy, Compression compression,
			int attempt, @Nullable Exception error) {

	}

}
