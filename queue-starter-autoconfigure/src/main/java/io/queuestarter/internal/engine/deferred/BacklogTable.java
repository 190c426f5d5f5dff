package io.queuestarter.internal.engine.deferred;

import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;
import io.queuestarter.internal.engine.delivery.range.LostRecords;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.Progress;

/**
 * The backlogs of one partition that wait in its log: those of {@linkplain DeferredKeys
 * keys} or of {@linkplain DeferredParties tenants and lanes}. The ledger settles their
 * records as if they had run. So a record is finished if the ledger has settled it, and
 * no backlog covers it. <em>Consumer thread only</em>, except where a method says
 * otherwise.
 *
 * @param <B> the kind of backlog
 */
public abstract class BacklogTable<B extends BacklogInLog> implements BacklogStrategy {

	final PartitionRange range;

	/** Makes room among the records that stay in the ledger. */
	private final BacklogStrategy ofOthers;

	/** Volatile; in the order in which they were deferred. */
	private volatile List<B> all = List.of();

	private long recordsTaken;

	private long turns;

	BacklogTable(PartitionRange range, BacklogStrategy ofOthers) {
		this.range = range;
		this.ofOthers = ofOthers;
	}

	/** The backlog that must still get this record, or null. */
	public abstract @Nullable B covering(ConsumerRecord<byte[], byte[]> record);

	/** Whether a backlog may take a further record into memory. */
	public abstract boolean hasRoom(B backlog);

	/** Whether a backlog has used so many of its records that a sweep is worth it. */
	abstract boolean isRunningOut(B backlog);

	/** Sets the memory for all backlogs together. */
	public abstract void setBytes(long bytes);

	/**
	 * Gives a backlog its next record, which was read again.
	 * @param dispatch admits a record, by a function that takes it into its backlog
	 */
	public abstract void readAgain(B backlog, ConsumerRecord<byte[], byte[]> record, Dispatch dispatch, long nowNanos);

	/**
	 * The backlog whose turn it is to be read, or null. Those that run get at least every
	 * second turn, however many others wait.
	 */
	public @Nullable B nextToRead() {
		boolean prefersRunning = this.turns % 2 == 0;
		B next = this.all.stream()
			.filter((backlog) -> backlog.hasRecordsInLog() && isRunningOut(backlog))
			.min(Comparator.comparing((B backlog) -> prefersRunning && !backlog.isRunning())
				.thenComparingLong((backlog) -> backlog.turn))
			.orElse(null);
		if (next != null) {
			next.turn = ++this.turns;
		}
		return next;
	}

	void add(B backlog) {
		this.all = Stream.concat(this.all.stream(), Stream.of(backlog)).toList();
	}

	/** Forgets a backlog that is empty. */
	void remove(B backlog) {
		this.all = this.all.stream().filter((other) -> other != backlog).toList();
	}

	/** Creates the state of a record that a backlog tracks. */
	Delivery deliveryOf(ConsumerRecord<byte[], byte[]> record, RecordContext context, long nowNanos) {
		this.recordsTaken++;
		return this.range.admitOutsideLedger(record, context, nowNanos);
	}

	/**
	 * No backlog is released while restored offsets lie ahead, because a former owner may
	 * have passed its records there.
	 */
	@Override
	public void advance() {
		for (B backlog : this.all) {
			backlog.advance();
			if (backlog.isEmpty() && backlog.isReadToEnd()) {
				remove(backlog);
			}
		}
	}

	@Override
	public boolean holdOr(Delivery delivery, Runnable enter) {
		return this.ofOthers.holdOr(delivery, enter);
	}

	@Override
	public boolean makeRoom(PartitionRange range, long nowNanos) {
		return this.ofOthers.makeRoom(range, nowNanos);
	}

	@Override
	public void dropIfBehindDropped(Delivery delivery) {
		// A backlog limits its own memory.
		if (!delivery.isInBacklog()) {
			this.ofOthers.dropIfBehindDropped(delivery);
		}
	}

	@Override
	public void lowerTo(long offset) {
		this.all.forEach((backlog) -> backlog.lowerTo(offset));
	}

	@Override
	public void lose(long from, long logStart, LostRecords lost) {
		LostRecords.Count count = LostRecords.Count.NONE;
		for (B backlog : this.all) {
			count = count.plus(backlog.lose(from, logStart, lost));
		}
		lost.inBacklogs(this.range.partition(), count, logStart);
	}

	@Override
	public Progress addTo(Progress ofLedger) {
		return isEmpty() ? ofLedger : ofLedger.withDeferred(this.all.stream().map(BacklogInLog::stored).toList());
	}

	@Override
	public void forEachOutstanding(Consumer<? super Delivery> visitor) {
		for (B backlog : this.all) {
			for (Delivery delivery : backlog.inMemory()) {
				if (!delivery.isEnded() || delivery.state() == DeliveryState.RELEASED) {
					visitor.accept(delivery);
				}
			}
		}
	}

	@Override
	public boolean isInherited(long offset) {
		return !isEmpty() && this.all.stream().anyMatch((backlog) -> backlog.isInherited(offset));
	}

	@Override
	public boolean hasUntried() {
		return this.all.stream().anyMatch((backlog) -> backlog.isUntried() && !backlog.isEmpty());
	}

	@Override
	public boolean awaitsRecords() {
		return this.all.stream().anyMatch((backlog) -> backlog.first() == null && !backlog.isEmpty());
	}

	@Override
	public long recordsTaken() {
		return this.recordsTaken;
	}

	@Override
	public List<B> all() {
		return this.all;
	}

	/** Applies the rules of admission to a record of a backlog, and dispatches it. */
	@FunctionalInterface
	public interface Dispatch {

		/**
		 * Admits a record.
		 * @param take adds it to its backlog
		 */
		void admit(ConsumerRecord<byte[], byte[]> record, Function<RecordContext, Delivery> take);

	}

}
