package io.queuestarter.sample.demo;

import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

import io.queuestarter.sample.trips.Trip;

/**
 * Handler of the test build's trips. Until it is repaired, every other trip fails and the
 * rest hang. <em>Thread-safe.</em>
 */
@DemoComponent
final class BrokenBuild {

	private final Map<String, Long> seen = new ConcurrentHashMap<>();

	private final Set<Long> handled = ConcurrentHashMap.newKeySet();

	private final AtomicInteger running = new AtomicInteger();

	private final AtomicInteger mostRunning = new AtomicInteger();

	private final CountDownLatch repaired = new CountDownLatch(1);

	void charge(Trip trip, String tenancy) throws InterruptedException {
		this.seen.merge(tenancy, 1L, Long::sum);
		this.mostRunning.accumulateAndGet(this.running.incrementAndGet(), Math::max);
		try {
			if (this.repaired.getCount() > 0 && trip.id() % 2 == 0) {
				throw new IllegalStateException("The test build is broken");
			}
			this.repaired.await();
			this.handled.add(trip.id());
		}
		finally {
			this.running.decrementAndGet();
		}
	}

	/** Lets all trips succeed from now on, hanging ones included. */
	void repair() {
		this.repaired.countDown();
	}

	/** Number of trips received, by tenancy header. */
	Map<String, Long> seen() {
		return Map.copyOf(this.seen);
	}

	/** Numbers of the trips handled. */
	Set<Long> handled() {
		return Set.copyOf(this.handled);
	}

	int handledCount() {
		return this.handled.size();
	}

	int running() {
		return this.running.get();
	}

	/** Highest number of trips processed at the same time. */
	int mostRunning() {
		return this.mostRunning.get();
	}

}
