package io.queuestarter.internal.control.jobs.resolved;

import java.time.Duration;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.Compression;
import io.queuestarter.internal.base.cluster.CopyProducers;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.control.browse.resolved.ResolvedNotes;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.jobs.model.JobFailedException;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * Reads and writes the {@link ResolvedNotes} of a job. A note is a record in the
 * dead-letter partition that lists resolved offsets which do not fit into the commit
 * metadata. The Kafka clients are created only when they are needed. <em>Job thread
 * only.</em>
 */
public final class NoteStore implements AutoCloseable {

	/**
	 * Well below a minute, because the job must poll within a minute to keep its lock.
	 */
	private static final Duration TIMEOUT = Duration.ofSeconds(30);

	private final LetterSource source;

	private final CopyProducers producers;

	public NoteStore(LetterSource source) {
		this.source = source;
		this.producers = source.cluster().newJobProducers();
	}

	/** Returns the resolved offsets in the notes that the commits refer to. */
	Map<TopicPartition, OffsetRanges> read(Map<TopicPartition, OffsetAndMetadata> commits) {
		// The scanner connects only if there are notes.
		try (LetterScanner scanner = LetterScanner.open(this.source.access(), this.source.cluster().time()::nanoTime)) {
			return ResolvedNotes.read(this.source, commits, () -> scanner, TIMEOUT);
		}
	}

	/** Lists resolved offsets in notes, and {@linkplain #send sends} these. */
	LogSpan write(TopicPartition partition, OffsetRanges offsets) {
		return send(partition, ResolvedNotes.of(this.source.group(), partition, offsets));
	}

	/**
	 * Writes notes of any kind and waits for the broker.
	 * @return the offsets from the first written note to just after the last
	 * @throws JobFailedException if the notes are refused
	 * @throws QueueException if another attempt may succeed
	 */
	public LogSpan send(TopicPartition partition, List<ProducerRecord<byte[], byte[]>> notes) {
		String failure = "Could not write to '" + partition + "' which dead letters are resolved or being merged: ";
		Producer<byte[], byte[]> producer = this.producers.of(partition.topic(), Compression.CONFIGURED);
		LongSummaryStatistics written = new LongSummaryStatistics();
		try {
			for (ProducerRecord<byte[], byte[]> note : notes) {
				written.accept(producer.send(note).get(TIMEOUT.toSeconds(), TimeUnit.SECONDS).offset());
			}
			return new LogSpan(written.getMin(), written.getMax() + 1);
		}
		catch (ExecutionException | KafkaException ex) {
			Throwable cause = Objects.requireNonNullElse(ex.getCause(), ex);
			throw (this.producers.onWriteFailure(partition.topic(), cause) || cause instanceof RetriableException)
					? new QueueException(failure + cause, ex) : new JobFailedException(failure + cause, ex);
		}
		catch (TimeoutException ex) {
			throw new QueueException(failure + "no broker answered in time", ex);
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
			throw new JobFailedException(failure + "interrupted", ex);
		}
	}

	@Override
	public void close() {
		this.producers.reset();
	}

}
