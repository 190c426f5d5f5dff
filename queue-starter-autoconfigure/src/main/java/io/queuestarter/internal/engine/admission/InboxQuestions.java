package io.queuestarter.internal.engine.admission;

import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;

/**
 * Parks the records of a lane that are too old until the inbox has said whether they were
 * processed. One worker thread asks for them in batches. While the inbox fails, they keep
 * waiting, and it is asked again every second. <em>Thread-safe; never blocks.</em>
 */
/*
 * A record's release action takes this object's lock, and may run under the record's own.
 * So no record is claimed or fetched under this object's lock.
 */
public final class InboxQuestions {

	private static final Logger LOGGER = LoggerFactory.getLogger(InboxQuestions.class);

	/** With two ids for each record, a query stays below Oracle's 1,000 values. */
	private static final int BATCH_SIZE = 250;

	private static final long RETRY_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** After this time without an answer, a further worker asks on another connection. */
	private static final long HANG_NANOS = TimeUnit.MINUTES.toNanos(1);

	private static final int MAX_WORKERS = 3;

	private final String queue;

	private final ProcessedRecords inbox;

	private final Executor workers;

	private final TimeSource time;

	private final Predicate<Delivery> isPaused;

	private final BiConsumer<Delivery, ProcessedRecords.Answer> answers;

	private final LogLimit failures;

	@GuardedBy("this")
	private final Set<Delivery> waiting = new LinkedHashSet<>();

	@GuardedBy("this")
	private int running;

	/** No worker starts before this time. */
	@GuardedBy("this")
	private long nextStartNanos;

	/**
	 * Creates the waiting list of a lane.
	 * @param isPaused whether an operator has paused a record, which must then stay
	 * @param answers gets each answered record in the state {@code DECIDING}
	 */
	public InboxQuestions(String queue, ProcessedRecords inbox, Executor workers, TimeSource time,
			Predicate<Delivery> isPaused, BiConsumer<Delivery, ProcessedRecords.Answer> answers) {
		this.queue = queue;
		this.inbox = inbox;
		this.workers = workers;
		this.time = time;
		this.isPaused = isPaused;
		this.answers = answers;
		this.failures = new LogLimit(time::nanoTime);
		this.nextStartNanos = time.nanoTime();
	}

	/** Parks a queued record. */
	void add(Delivery delivery) {
		if (delivery.park(DeliveryState.QUEUED, WaitReason.INBOX, Delivery.NOT_KNOWN)) {
			delivery.onRelease(() -> remove(delivery));
			synchronized (this) {
				this.waiting.add(delivery);
			}
			askIfDue();
		}
	}

	private synchronized void remove(Delivery delivery) {
		this.waiting.remove(delivery);
	}

	synchronized boolean isEmpty() {
		return this.waiting.isEmpty();
	}

	/** Starts a worker, unless one is asking or has just failed. Call it regularly. */
	void askIfDue() {
		synchronized (this) {
			if (this.waiting.isEmpty() || this.running == MAX_WORKERS
					|| this.time.nanoTime() - this.nextStartNanos < 0) {
				return;
			}
			this.running++;
			this.nextStartNanos = this.time.nanoTime() + HANG_NANOS;
		}
		try {
			this.workers.execute(this::askForAll);
		}
		catch (RejectedExecutionException ex) {
			LOGGER.debug("Queue '{}' is closing, and releases the records that wait for the inbox", this.queue, ex);
			workerEnded(RETRY_NANOS);
		}
	}

	private void askForAll() {
		Map<Delivery, ConsumerRecord<byte[], byte[]>> batch = Map.of();
		try {
			for (batch = nextBatch(); !batch.isEmpty(); batch = nextBatch()) {
				this.inbox.lookUp(batch, this::answered);
			}
		}
		catch (Throwable ex) {
			failed(batch.keySet());
			this.failures.warn(LOGGER,
					"Queue '{}' could not ask the inbox whether records that are older than max-age were processed; they wait until it answers: {}",
					this.queue, Errors.describe(ex));
		}
	}

	/**
	 * Puts the unanswered records behind all others. The first of them goes last, because
	 * it may be the cause.
	 */
	private synchronized void failed(Set<Delivery> batch) {
		List<Delivery> unanswered = new ArrayList<>();
		for (Delivery delivery : batch) {
			if (this.waiting.remove(delivery)) {
				unanswered.add(delivery);
			}
		}
		Collections.rotate(unanswered, -1);
		this.waiting.addAll(unanswered);
		workerEnded(RETRY_NANOS);
	}

	private synchronized void workerEnded(long pauseNanos) {
		this.running--;
		this.nextStartNanos = this.time.nanoTime() + pauseNanos;
	}

	/**
	 * The records to ask for next. If there are none, the worker has ended. Dropped
	 * records follow once they are fetched.
	 */
	private Map<Delivery, ConsumerRecord<byte[], byte[]>> nextBatch() {
		Map<Delivery, ConsumerRecord<byte[], byte[]>> batch = new LinkedHashMap<>();
		List<Delivery> dropped = new ArrayList<>();
		synchronized (this) {
			for (var all = this.waiting.iterator(); all.hasNext() && batch.size() < BATCH_SIZE;) {
				Delivery delivery = all.next();
				ConsumerRecord<byte[], byte[]> record = delivery.record();
				if (delivery.waitsFor() != WaitReason.INBOX) {
					all.remove();
				}
				else if (record == null) {
					dropped.add(delivery);
				}
				else if (!this.isPaused.test(delivery)) {
					batch.put(delivery, record);
				}
			}
			this.nextStartNanos = this.time.nanoTime() + HANG_NANOS;
			if (batch.isEmpty()) {
				workerEnded(this.waiting.isEmpty() ? 0 : RETRY_NANOS);
			}
		}
		dropped.stream()
			.limit(BATCH_SIZE)
			.filter((delivery) -> !delivery.polled().hasRestoreAction())
			.forEach((delivery) -> delivery.polled().refetchThen(this::askIfDue));
		return batch;
	}

	private void answered(Delivery delivery, ProcessedRecords.Answer answer) {
		if (delivery.waitsFor() == WaitReason.INBOX && !this.isPaused.test(delivery) && delivery.claimWaiting(true)) {
			this.answers.accept(delivery, answer);
		}
	}

}
