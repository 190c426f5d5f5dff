package io.queuestarter.internal.engine.journal;

import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.Origin;

/**
 * Collects what happens to the records of one queue, because a commit does not show
 * whether a record was processed, skipped or dead-lettered (ADR 12). Once a second, the
 * events are taken out in order to be written to the report topic, where operators can
 * look them up.
 * <p>
 * A record is identified by its position in the source topic. Equal events of
 * neighbouring records share a {@link JournalBlock}. If an event is lost, the outcome of
 * its record is unknown. <em>Thread-safe; never blocks</em>, except
 * {@link #wasAttempted}.
 */
public final class RecordJournal {

	/**
	 * With this many blocks, events that need a new block are lost. It is about 10 MB,
	 * and far more than a queue fills in a second.
	 */
	private static final int MAX_BLOCKS = 32_000;

	/** Stands in for the exception of a record that was dead-lettered for its age. */
	public static final String TOO_OLD = "too old";

	private final Map<JournalBlock.Key, JournalBlock> blocks = new ConcurrentHashMap<>();

	private final AtomicLong created = new AtomicLong();

	/** Volatile; the block of the last event, which usually takes the next one, too. */
	private volatile @Nullable JournalBlock lastBlock;

	/** Volatile; set before the queue starts. */
	private volatile Predicate<Delivery> attempts = (delivery) -> false;

	/** Sets who reads the stored journal for {@link #wasAttempted}. */
	public void readAttemptsWith(Predicate<Delivery> reader) {
		this.attempts = reader;
	}

	/**
	 * Whether any instance has noted {@link RecordEvent.Kind#ATTEMPTED} for a record.
	 * Waits for the broker.
	 */
	public boolean wasAttempted(Delivery delivery) {
		return this.attempts.test(delivery);
	}

	public void add(Delivery delivery, RecordEvent.Kind kind) {
		add(delivery, kind, null, null);
	}

	/**
	 * Notes a record that has failed for good, with the class of its exception. For a
	 * rejection, the class of the cause is used, as in the list of dead letters.
	 */
	public void failed(Delivery delivery, RecordEvent.Kind kind, Throwable error) {
		Throwable cause = (error.getClass() == QueueRejectException.class) ? Errors.causeOf(error) : null;
		add(delivery, kind, Objects.requireNonNullElse(cause, error).getClass().getName(), null);
	}

	public void deadLetteredAsTooOld(Delivery delivery) {
		add(delivery, RecordEvent.Kind.DEAD_LETTERED, TOO_OLD, null);
	}

	public void skipped(Delivery delivery, OperatorAction action) {
		add(delivery, RecordEvent.Kind.SKIPPED, null, action);
	}

	/**
	 * Notes what a job has done with the dead letter of a record.
	 * @return the block with the event, or {@code null} if the event is lost
	 */
	public @Nullable JournalBlock addJobEvent(ConsumerRecord<?, ?> letter, RecordEvent.Kind kind,
			OperatorAction action) {
		Origin origin = Origin.ofCopy(letter);
		return add(new JournalBlock.Key(origin.topicPartition(), origin.topicId(), startOf(origin.offset()), 0, "",
				kind, null, action, true), origin.offset(), origin.timestamp());
	}

	private void add(Delivery delivery, RecordEvent.Kind kind, @Nullable String cause,
			@Nullable OperatorAction action) {
		Origin copied = delivery.polled().copiedFrom();
		TopicPartition source = (copied != null) ? copied.topicPartition() : delivery.source();
		long offset = delivery.polled().sourceOffset();
		String topicId = (copied != null) ? copied.topicId() : delivery.range().ranges().topicId();
		add(new JournalBlock.Key(source, topicId, startOf(offset), System.identityHashCode(delivery.range().ranges()),
				delivery.context().lane(), kind, cause, action, delivery.polled().history().merges() > 0), offset,
				delivery.polled().sourceTimestamp());
	}

	private static long startOf(long offset) {
		return offset - offset % JournalBlock.OFFSETS;
	}

	private @Nullable JournalBlock add(JournalBlock.Key key, long offset, long timestamp) {
		JournalBlock last = this.lastBlock;
		JournalBlock block = (last != null && last.key().equals(key)) ? last : this.blocks.get(key);
		// Repeats if take() has closed the block meanwhile.
		while (block == null || !block.add(offset, timestamp)) {
			if (this.blocks.size() >= MAX_BLOCKS) {
				return null;
			}
			block = this.blocks.computeIfAbsent(key,
					(absent) -> new JournalBlock(absent, this.created.incrementAndGet()));
		}
		if (block != last) {
			this.lastBlock = block;
		}
		return block;
	}

	/**
	 * Removes and returns all blocks, the oldest first. An event that is added meanwhile
	 * may be returned by the next call, too.
	 */
	public List<JournalBlock> take() {
		List<JournalBlock> taken = this.blocks.values()
			.stream()
			.sorted(Comparator.comparingLong(JournalBlock::number))
			.toList();
		for (JournalBlock block : taken) {
			this.blocks.remove(block.key(), block);
			block.close();
		}
		return taken;
	}

}
