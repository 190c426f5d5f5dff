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

import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.TimeSource;

/**
 * Sends claimed rows: keys in parallel, and the rows of one key one after the other. It
 * holds no database connection. <em>Relay thread only.</em>
 */
/*
 * A round does not wait for a slow send, or a partition without a leader would stop all
 * others. Its row is put off in the table, the lease is kept, and a later round takes the
 * answer.
 */
final class OutboxSends {

	private static final long RENEW_NANOS = OutboxLease.LIFE.toNanos() / 4;

	/**
	 * After this time without an answer, the open sends are slow.
	 */
	private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

	/** After this time, the remaining rows of a busy key wait for the next round. */
	private static final long BUSY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	private static final long MOST_OPEN_BYTES = 8L * 1024 * 1024;

	private static final int MOST_REPEATS = 2;

	private final OutboxClaims claims;

	private final OutboxProducer producer;

	private final TimeSource time;

	private final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();

	/** The open sends of this round. */
	private final Set<Send> awaited = new HashSet<>();

	/** Of all open sends. */
	private long openBytes;

	private long startNanos;

	private long renewedNanos;

	private boolean hasLease;

	OutboxSends(OutboxClaims claims, OutboxProducer producer, TimeSource time) {
		this.claims = claims;
		this.producer = producer;
		this.time = time;
	}

	boolean areOpen() {
		return this.openBytes > 0;
	}

	boolean haveRoom() {
		return this.openBytes < MOST_OPEN_BYTES;
	}

	/** Sends the rows, stores all answers so far, and returns the refusals. */
	Map<OutboxRow, Exception> round(List<OutboxRow> rows) throws InterruptedException {
		this.startNanos = this.time.nanoTime();
		this.renewedNanos = this.startNanos;
		this.hasLease = true;
		Map<Object, Send> byKey = new LinkedHashMap<>();
		rows.forEach((row) -> byKey.computeIfAbsent((row.orderKey() != null) ? row.orderKey() : row.id(),
				(key) -> new Send()).rows
			.add(row));
		byKey.values().forEach(this::start);
		OutboxClaims.Results results = new OutboxClaims.Results();
		Answer answer = this.answers.poll(SLOW_NANOS, TimeUnit.NANOSECONDS);
		while (answer != null) {
			answered(answer.send(), answer.error(), results);
			renewIfDue();
			answer = this.answers.poll(this.awaited.isEmpty() ? 0 : SLOW_NANOS, TimeUnit.NANOSECONDS);
		}
		this.awaited.forEach((send) -> results.slow().add(send.rows.element()));
		this.awaited.clear();
		this.claims.finish(results, areOpen());
		results.refused().values().forEach(this.producer::recoverFrom);
		return results.refused();
	}

	private void start(Send send) {
		renewIfDue();
		if (this.hasLease) {
			this.awaited.add(send);
			this.openBytes += send.rows.element().bytes();
			Future<?> unused = this.producer.send(send.rows.element())
				.thenAccept((error) -> this.answers.add(new Answer(send, error.orElse(null))));
		}
	}

	private void answered(Send send, @Nullable Exception error, OutboxClaims.Results results) {
		OutboxRow row = send.rows.element();
		boolean isPrompt = this.awaited.remove(send);
		this.openBytes -= row.bytes();
		if (error == null) {
			results.sent().add(send.rows.remove());
			if (row.orderKey() != null && (!isPrompt || row.attempts() > 0)) {
				results.freedKeys().add(row.orderKey());
			}
			if (isPrompt && !send.rows.isEmpty() && this.time.nanoTime() - this.startNanos < BUSY_NANOS) {
				start(send);
			}
		}
		// A valid record gets this error if its batch has an invalid one. After the same
		// delay, they would meet again.
		else if (error.getClass() == KafkaException.class && send.repeats++ < MOST_REPEATS) {
			start(send);
			if (!isPrompt) {
				this.awaited.remove(send);
			}
		}
		else {
			results.refused().put(row, error);
		}
	}

	private void renewIfDue() {
		if (this.hasLease && this.time.nanoTime() - this.renewedNanos >= RENEW_NANOS) {
			this.renewedNanos = this.time.nanoTime();
			this.hasLease = this.claims.renew();
		}
	}

	/** The claimed rows of one key, of which the first is on its way. */
	private static final class Send {

		private final Deque<OutboxRow> rows = new ArrayDeque<>();

		private int repeats;

	}

	private record Answer(Send send, @Nullable Exception error) {

	}

}
