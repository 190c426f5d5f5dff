package io.queuestarter.internal.engine.dispatch.limit;

import java.util.concurrent.TimeUnit;

/**
 * A limit of tasks in flight that falls when a busy service refuses tasks, and rises
 * slowly with successes. With 100 tasks in flight, a refusal lowers it to 70. After 70
 * successes it is 71. Each lane has such a limit, and so has each tenant or circuit key
 * that is refused. With batches, it falls and rises by whole batches, and always allows
 * one. <em>Not thread-safe.</em>
 */
public final class RefusalLimit {

	/**
	 * The limit falls as if at least this many tasks were in flight. Otherwise one
	 * refusal on an idle queue would lower it to 1.
	 */
	public static final int MIN_ASSUMED_IN_FLIGHT = 10;

	private static final double DECREASE_FACTOR = 0.7;

	/**
	 * A busy service lowers the limit only once in this time, because many refusals
	 * arrive together.
	 */
	private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

	private final int batchSize;

	private int tasks;

	private int successes;

	private long loweredNanos;

	public RefusalLimit(int tasks, int batchSize, long nowNanos) {
		this.batchSize = batchSize;
		this.tasks = tasks;
		this.loweredNanos = nowNanos - WINDOW_NANOS;
	}

	public int tasks() {
		return this.tasks;
	}

	public void set(int newTasks) {
		this.tasks = Math.max(1, newTasks);
		this.successes = 0;
	}

	/**
	 * Lowers the limit for a refusal.
	 * @param isByResource whether a bounded resource of this process, such as an
	 * executor, has refused. Each such refusal lowers the limit by one, because it takes
	 * no time, and the whole backlog would otherwise be tried.
	 * @param limit the limit in force, which may be lower for other reasons
	 * @return {@code false} if the refusal was ignored, because the limit has just been
	 * lowered
	 */
	public boolean refused(boolean isByResource, int limit, int inFlight, long nowNanos) {
		if (isByResource) {
			lower(limit - 1);
			return true;
		}
		if (nowNanos - this.loweredNanos < WINDOW_NANOS) {
			return false;
		}
		this.loweredNanos = nowNanos;
		lower((int) (Math.min(limit, Math.max(MIN_ASSUMED_IN_FLIGHT, inFlight)) * DECREASE_FACTOR));
		return true;
	}

	private void lower(int newTasks) {
		set(Math.min(this.tasks, Math.max(1, newTasks / this.batchSize) * this.batchSize));
	}

	/** Keeps the limit from rising while tasks are still refused. */
	public void forgetSuccesses() {
		this.successes = 0;
	}

	public void succeeded(int maxLimit) {
		if (this.tasks < maxLimit && ++this.successes >= this.tasks) {
			set(this.tasks + Math.min(this.batchSize, maxLimit - this.tasks));
		}
	}

}
