package io.queuestarter.internal.spring.outbox;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Future;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;
import org.springframework.core.NestedExceptionUtils;

import io.queuestarter.QueueException;
import io.queuestarter.delivery.TimeSource;

/**
 * Sends the claimed rows: keys in parallel, and the rows of one key one after the other.
 * It holds no database connection. <em>Relay thread only.</em>
 */
final class OutboxRound {

	private static final long RENEW_NANOS = OutboxLease.LIFE.toNanos() / 4;

	/** After this time, the remaining rows of a busy key wait for the next round. */
	private static final long LONGEST_NANOS = TimeUnit.MILLISECONDS.toNanos(250);

	private final OutboxClaims claims;

	private final OutboxProducer producer;

	private final TimeSource time;

	private final BlockingQueue<Answer> answers = new LinkedBlockingQueue<>();

	private final List<OutboxRow> sent = new ArrayList<>();

	private final Map<OutboxRow, Exception> refused = new LinkedHashMap<>();

	private final long startNanos;

	private long renewedNanos;

	private boolean hasLease = true;

	private int open;

	OutboxRound(OutboxClaims claims, OutboxProducer producer, TimeSource time) {
		this.claims = claims;
		this.producer = producer;
		this.time = time;
		this.startNanos = time.nanoTime();
		this.renewedNanos = this.startNanos;
	}

	/** Returns the rows that were refused. */
	Map<OutboxRow, Exception> run(List<OutboxRow> rows) throws InterruptedException {
		Map<Object, Deque<OutboxRow>> byKey = new LinkedHashMap<>();
		rows.forEach((row) -> byKey
			.computeIfAbsent((row.orderKey() != null) ? row.orderKey() : row.id(), (key) -> new ArrayDeque<>())
			.add(row));
		byKey.values().forEach(this::sendFirst);
		while (this.open > 0) {
			Answer answer = this.answers.poll(RENEW_NANOS, TimeUnit.NANOSECONDS);
			renewIfDue();
			if (answer != null) {
				answered(answer);
			}
		}
		Map<OutboxRow, String> errors = new HashMap<>();
		this.refused.forEach((row, error) -> errors.put(row, textOf(error)));
		this.claims.finish(this.sent, errors);
		this.refused.values().forEach(this.producer::recoverFrom);
		return this.refused;
	}

	static String textOf(Exception error) {
		return (error instanceof QueueException) ? String.valueOf(error.getMessage())
				: NestedExceptionUtils.getMostSpecificCause(error).toString();
	}

	private void sendFirst(Deque<OutboxRow> ofKey) {
		renewIfDue();
		if (this.hasLease) {
			this.open++;
			Future<?> unused = this.producer.send(ofKey.element())
				.thenAccept((error) -> this.answers.add(new Answer(ofKey, error.orElse(null))));
		}
	}

	private void answered(Answer answer) {
		this.open--;
		OutboxRow row = answer.ofKey().remove();
		if (answer.error() != null) {
			this.refused.put(row, answer.error());
			return;
		}
		this.sent.add(row);
		if (!answer.ofKey().isEmpty() && this.time.nanoTime() - this.startNanos < LONGEST_NANOS) {
			sendFirst(answer.ofKey());
		}
	}

	private void renewIfDue() {
		if (this.hasLease && this.time.nanoTime() - this.renewedNanos >= RENEW_NANOS) {
			this.renewedNanos = this.time.nanoTime();
			this.hasLease = this.claims.renew();
		}
	}

	private record Answer(Deque<OutboxRow> ofKey, @Nullable Exception error) {

	}

}
