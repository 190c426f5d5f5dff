package io.queuestarter.internal.spring.outbox;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;

/**
 * Sends the outbox rows that the relay has claimed for a round, and stores the results in
 * the table. Different keys are sent in parallel. Within a key, a row is sent only after
 * the broker has acknowledged the previous row. <em>Relay thread only.</em>
 */
/*
 * A round does not wait for a slow send, because a partition without a leader would then
 * stop all others. The row is delayed in the table, and a later round processes the late
 * answer.
 */
final class OutboxSends {

	/**
	 * If no answer arrives for this time, the round ends and its unanswered sends count
	 * as slow.
	 */
	private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

	/**
	 * Once a round has lasted this long, the remaining rows of each key wait for the next
	 * round.
	 */
	private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	private static final int MAX_RESENDS = 2;

	private final OutboxClaims claims;

	private final OutboxProducer producer;

	private final TimeSource time;

	private final UnansweredSends unanswered;

	private final BooleanSupplier isRunning;

	/** Wakes the relay when a slow send is answered after its round has ended. */
	private final Runnable onLateAnswer;

	private final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();

	/** The unanswered sends that this round has started. */
	private final Set<Send> started = new HashSet<>();

	/** Results that are not stored in the table yet. */
	private OutboxClaims.Results results = new OutboxClaims.Results();

	private long startNanos;

	private long renewedNanos;

	OutboxSends(OutboxClaims claims, OutboxProducer producer, UnansweredSends unanswered, BooleanSupplier isRunning,
			Runnable onLateAnswer, TimeSource time) {
		this.onLateAnswer = onLateAnswer;
		this.isRunning = isRunning;
		this.claims = claims;
		this.producer = producer;
		this.unanswered = unanswered;
		this.time = time;
	}

	/**
	 * Whether more rows may be claimed. If the results of a round could not be stored,
	 * its sent rows are still in the table. Nothing is claimed until the results are
	 * stored, because those rows would be sent again.
	 */
	boolean mayClaim() {
		return this.results.isEmpty() && this.unanswered.isBelowMemoryLimit();
	}

	/** Sends the rows, and stores and returns all answers so far. */
	OutboxClaims.Results round(List<OutboxRow> rows) throws InterruptedException {
		this.producer.resetIfClockWasSetBack();
		this.producer.followLogin();
		this.startNanos = this.time.nanoTime();
		this.renewedNanos = this.startNanos;
		Map<Object, Deque<OutboxRow>> byKey = new LinkedHashMap<>();
		rows.forEach((row) -> byKey
			.computeIfAbsent((row.orderKey() != null) ? row.orderKey() : row.id(), (key) -> new ArrayDeque<>())
			.add(row));
		try {
			byKey.values().forEach(this::startFirst);
			for (Answer answer = nextAnswer(); answer != null; answer = nextAnswer()) {
				processAnswer(answer.send(), answer.error());
				renewLeaseIfDue();
			}
		}
		finally {
			for (Send send : this.started) {
				this.unanswered.noteSlow(send.partition);
				this.results.slow().add(send.row);
				send.laterRows.clear();
				send.isSlow = true;
			}
			this.started.clear();
		}
		return store();
	}

	/**
	 * Returns null if the round should end. Does not wait for silent partitions, which
	 * have acknowledged nothing since an earlier send was slow.
	 */
	private @Nullable Answer nextAnswer() throws InterruptedException {
		boolean waits = this.answers.isEmpty()
				&& this.started.stream().anyMatch((send) -> !this.unanswered.isSilent(send.partition));
		return this.answers.poll(waits ? SLOW_NANOS : 0, TimeUnit.NANOSECONDS);
	}

	private OutboxClaims.Results store() {
		OutboxClaims.Results stored = this.results;
		if (!stored.isEmpty()) {
			this.claims.finish(stored);
			this.results = new OutboxClaims.Results();
			stored.refused().values().forEach(this.producer::recoverFrom);
		}
		return stored;
	}

	/**
	 * Sends the first remaining row of a key, unless the lease is lost. A row for a
	 * stalled partition, which has acknowledged nothing for too long, is refused without
	 * a send, so that it does not fill the producer's memory.
	 */
	private void startFirst(Deque<OutboxRow> rowsOfKey) {
		renewLeaseIfDue();
		if (!this.claims.hasLease()) {
			return;
		}
		OutboxRow row = rowsOfKey.remove();
		TopicPartition partition;
		try {
			partition = this.producer.partitionOf(row);
		}
		catch (RuntimeException ex) {
			refuse(row, ex);
			return;
		}
		// The producer may still hold this row from an earlier round.
		if (this.unanswered.contains(partition, row)) {
			this.results.slow().add(row);
		}
		else if (this.unanswered.isStalled(partition)) {
			refuse(row, new QueueException("Earlier records for '"
					+ ((partition.partition() >= 0) ? partition : row.topic())
					+ "' are not acknowledged yet; their partition has no leader, or its broker does not answer",
					null));
		}
		else {
			Send send = new Send(partition, row, rowsOfKey);
			this.started.add(send);
			start(send);
		}
	}

	private void start(Send send) {
		this.unanswered.add(send.partition, send.row);
		Future<?> unused = this.producer.send(send.row).thenAccept((error) -> {
			this.answers.add(new Answer(send, error.orElse(null)));
			if (send.isSlow) {
				this.onLateAnswer.run();
			}
		});
	}

	private void processAnswer(Send send, @Nullable Exception error) {
		OutboxRow row = send.row;
		this.unanswered.remove(send.partition, row);
		// A valid record gets a plain KafkaException if its batch has an invalid record.
		// Resend it at once, because after equal delays both would share a batch again.
		// A producer that is being closed reports this error too, so do not resend
		// during a stop.
		if (error != null && error.getClass() == KafkaException.class && this.isRunning.getAsBoolean()
				&& send.resends++ < MAX_RESENDS) {
			start(send);
			return;
		}
		boolean isOfThisRound = this.started.remove(send);
		if (error != null) {
			refuse(row, error);
			return;
		}
		this.unanswered.noteAcknowledged(send.partition);
		this.results.sent().add(row);
		// The row was delayed in the table, so later rows of its key may be held behind
		// it.
		if (row.orderKey() != null && (!isOfThisRound || row.attempts() > 0)) {
			this.results.freedKeys().add(row.orderKey());
		}
		if (!send.laterRows.isEmpty() && this.time.nanoTime() - this.startNanos < BUSY_NANOS) {
			startFirst(send.laterRows);
		}
	}

	private void refuse(OutboxRow row, Exception error) {
		this.unanswered.noteFailing(row.topic());
		this.results.refused().put(row, error);
	}

	private void renewLeaseIfDue() {
		if (this.claims.hasLease()
				&& this.time.nanoTime() - this.renewedNanos >= OutboxLease.RENEWAL_INTERVAL.toNanos()) {
			this.renewedNanos = this.time.nanoTime();
			this.claims.renewLease();
		}
	}

	/** A row that is on its way, and the claimed rows of its key that follow it. */
	private static final class Send {

		private final TopicPartition partition;

		private final OutboxRow row;

		private final Deque<OutboxRow> laterRows;

		private int resends;

		/** Volatile; read by the producer's thread. */
		private volatile boolean isSlow;

		Send(TopicPartition partition, OutboxRow row, Deque<OutboxRow> laterRows) {
			this.partition = partition;
			this.row = row;
			this.laterRows = laterRows;
		}

	}

	private record Answer(Send send, @Nullable Exception error) {
	}

}
