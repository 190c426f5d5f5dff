package io.queuestarter.internal.engine.dispatch.limit;

import java.util.concurrent.TimeUnit;

/**
 * A number of tasks in flight that falls with refusals, and rises by one after as many
 * successes. A lane has one, and so has each tenant that is refused. <em>Not
 * thread-safe.</em>
 */
public final class RefusalLimit {

	/** One refusal on an idle queue must not stop all but one task. */
	public static final int LEAST_USED = 10;

	private static final double FACTOR = 0.7;

	/**
	 * A busy service lowers it once in this time, since many refusals arrive together.
	 */
	private static final long WINDOW_NANOS = TimeUnit.SECONDS.toNanos(1);

	private int tasks;

	private int successes;

	private long loweredNanos;

	public RefusalLimit(int tasks, long nowNanos) {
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
	 * Returns whether a refusal has changed the number.
	 * @param isByResource whether a bounded resource of this process has refused. That
	 * takes no time, so the task takes its slot with it, or the whole backlog would be
	 * tried.
	 * @param limit the limit in force, which may be lower for other reasons
	 */
	public boolean refused(boolean isByResource, int limit, int inFlight, long nowNanos) {
		if (isByResource) {
			set(limit - 1);
			return true;
		}
		if (nowNanos - this.loweredNanos < WINDOW_NANOS) {
			return false;
		}
		this.loweredNanos = nowNanos;
		set((int) (Math.min(limit, Math.max(LEAST_USED, inFlight)) * FACTOR));
		return true;
	}

	/** Keeps the number from rising while tasks are still refused. */
	public void forgetSuccesses() {
		this.successes = 0;
	}

	public void succeeded(int most) {
		if (this.tasks < most && ++this.successes >= this.tasks) {
			set(this.tasks + 1);
		}
	}

}
