package io.queuestarter.internal.spring.background;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Predicate;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.Sample;

/**
 * Does the frequent background work for all queues in one pass each second. Queues in
 * which nothing changes take part only every fourth second. No step may wait for a
 * broker, because pauses must also end while it is down. <em>Thread-safe</em>; one thread
 * runs the passes.
 */
final class QueuePass {

	private static final Logger LOGGER = LoggerFactory.getLogger(QueuePass.class);

	/** As often as an idle queue writes its report. */
	private static final int UNCHANGED_SECONDS = 4;

	/** The samples of all instances are added up, so none may be late. */
	private static final int SAMPLE_SECONDS = (int) Sample.STEP.toSeconds();

	private final TimeSource time;

	private final LogLimit logLimit;

	private final List<Step> steps = new CopyOnWriteArrayList<>();

	/** The epoch second of the last pass. Confined to the thread of the passes. */
	private long lastSecond;

	QueuePass(TimeSource time) {
		this.time = time;
		this.logLimit = new LogLimit(time::nanoTime);
	}

	/**
	 * Adds a step for every first or second pass. It gets the queues that take part,
	 * which may be none.
	 */
	void every(int seconds, String name, Consumer<List<Queue>> work) {
		this.steps.add(new Step(seconds, name, work));
	}

	/** Runs a pass, and returns the time until just after the next full second. */
	Duration run(Collection<Queue> queues, Predicate<Queue> needsEachPass) {
		long second = this.time.now().getEpochSecond();
		boolean takesAll = isDue(UNCHANGED_SECONDS, second) || isDue(SAMPLE_SECONDS, second);
		List<Queue> visited = new ArrayList<>(queues);
		runLogged("pass", () -> visited.removeIf((queue) -> !needsEachPass.test(queue) && !takesAll));
		for (Step step : this.steps) {
			if (isDue(step.seconds(), second)) {
				runLogged(step.name(), () -> step.work().accept(visited));
			}
		}
		this.lastSecond = second;
		return Duration.ofMillis(1010 - this.time.now().toEpochMilli() % 1000);
	}

	private boolean isDue(int interval, long second) {
		return second / interval != this.lastSecond / interval;
	}

	/** Runs frequent work. Its failure stops nothing else, and does not flood the log. */
	void runLogged(String name, Runnable work) {
		try {
			work.run();
		}
		catch (Throwable ex) {
			// An interrupt means that the application is closing.
			if (!Thread.currentThread().isInterrupted()) {
				this.logLimit.warn(LOGGER, "Background task '{}' failed; it runs again within seconds", name, ex);
			}
		}
	}

	private record Step(int seconds, String name, Consumer<List<Queue>> work) {
	}

}
