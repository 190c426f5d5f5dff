package io.queuestarter.pairwise;

import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.springframework.test.util.ReflectionTestUtils;

import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.handler.decode.PartDecoder;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;

/**
 * A deserializer that takes simulated time and ignores interrupts, like one that waits
 * for a schema registry. The simulation must go on meanwhile, so such a worker gets a
 * thread of its own. Only one of the two threads runs at a time, so that a seed is still
 * one life.
 */
final class SlowDecoding extends ByteArrayDeserializer {

	private final World world;

	private final Instance instance;

	SlowDecoding(World world, Instance instance) {
		this.world = world;
		this.instance = instance;
	}

	/**
	 * A pool of deserializers would wait in real time, so all calls share this instance.
	 */
	PartDecoder decoder() {
		PartDecoder decoder = PartDecoder.single("value", this);
		ReflectionTestUtils.setField(decoder, "instances", null);
		return decoder;
	}

	/** Runs a worker until it ends, or has to wait for this deserializer or its call. */
	void run(Runnable worker) {
		if (this.world.slowToDecode.isEmpty() && this.world.slowToReturn.isEmpty()) {
			worker.run();
			return;
		}
		Worker thread = new Worker(worker);
		thread.start();
		thread.proceed();
	}

	@Override
	public byte[] deserialize(String topic, byte[] data) {
		// Keys are text, and values begin with the number of their record.
		Trip trip = (data != null && data.length >= Integer.BYTES && data[0] == 0) ? this.world.tripOf(data) : null;
		if (Thread.currentThread() instanceof Worker worker && this.world.slowToDecode.remove(trip)) {
			this.world.history.add(trip, "takes %d ms to decode on %s", trip.decodeMillis, this.instance);
			List<Handler.Run> runs = this.instance.queue.figures()
				.attempts()
				.stream()
				.filter((attempt) -> attempt.cancellation().worker() == worker)
				.map((attempt) -> new Handler.Run(this.world.tripOf(attempt.record().value()), asSent(attempt), attempt,
						this.instance, this.world.millis()))
				.sorted(Comparator.comparingLong((Handler.Run run) -> run.trip().due)
					.thenComparingLong((run) -> run.trip().offset))
				.toList();
			this.instance.handler.isDelayed(runs, trip.decodeMillis);
			block(this.world, trip.decodeMillis);
		}
		return data;
	}

	/** Lets the calling worker wait, whether or not it is interrupted. */
	static void block(World world, long millis) {
		Worker worker = (Worker) Thread.currentThread();
		world.callsEnd = Math.max(world.callsEnd, world.millis() + millis);
		world.blockedWorkers.schedule(worker::proceed, millis, TimeUnit.MILLISECONDS);
		worker.giveWay();
	}

	@SuppressWarnings({ "unchecked", "rawtypes" })
	private static ConsumerRecord<Object, Object> asSent(Attempt attempt) {
		return (ConsumerRecord) RecordDecoder.asSent(attempt);
	}

	private static final class Worker extends Thread {

		private final Semaphore mayRun = new Semaphore(0);

		private final Semaphore hasStopped = new Semaphore(0);

		private final AtomicReference<Throwable> failure = new AtomicReference<>();

		private final Runnable work;

		Worker(Runnable work) {
			this.work = work;
			setDaemon(true);
		}

		@Override
		public void run() {
			this.mayRun.acquireUninterruptibly();
			try {
				this.work.run();
			}
			catch (Throwable ex) {
				this.failure.set(ex);
			}
			this.hasStopped.release();
		}

		/** Called by the worker. */
		void giveWay() {
			this.hasStopped.release();
			this.mayRun.acquireUninterruptibly();
		}

		/** Called by the simulation, which waits until the worker stops again. */
		void proceed() {
			this.mayRun.release();
			this.hasStopped.acquireUninterruptibly();
			if (this.failure.get() != null) {
				throw new AssertionError("A worker has failed", this.failure.get());
			}
		}

	}

}
