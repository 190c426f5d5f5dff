package io.queuestarter.internal.engine.dispatch;

/**
 * Counts the tasks of a {@link Dispatcher} that wait for a slot, and notes when the
 * consumer should add more. That is so when their number falls to a <em>low mark</em>.
 * Tasks of paused queues do not count, and neither do those of most closed lines, because
 * no free slot would help them. The dispatcher's lock guards all changes.
 */
final class WaitingCounts {

	final int lowMark;

	/** Tasks in all queues. */
	private int all;

	/** Tasks in queues that yield. */
	private int yielding;

	/** Tasks in regular queues. */
	private int regular;

	/** Tasks that count towards the common record buffer. */
	private int buffered;

	/** Tasks that count towards the buffer of the backlog. */
	private int backlog;

	/**
	 * Tasks that an obstacle has parked, whether or not their queue is paused.
	 */
	private int parked;

	private boolean hasRoom;

	final Shown shown = new Shown();

	WaitingCounts(int lowMark) {
		this.lowMark = lowMark;
	}

	/** Counts added tasks of a part, or removed ones with a negative number. */
	void add(LinePart<?> part, int change) {
		TaskQueue<?> queue = part.queue;
		queue.size += change;
		if (part.line.isParked()) {
			queue.parked += change;
			this.parked += change;
		}
		if (queue.paused || !part.line.fillsBuffer()) {
			return;
		}
		queue.counted += change;
		this.all += change;
		this.yielding += queue.yields ? change : 0;
		if (queue.regular) {
			this.regular += change;
		}
		if (queue.buffer == TaskQueue.Buffer.COMMON) {
			this.buffered += change;
		}
		else if (queue.buffer == TaskQueue.Buffer.BACKLOG) {
			this.backlog += change;
		}
	}

	/**
	 * Notes room if the tasks that have just left a queue have crossed the common mark.
	 */
	void noteLeft(TaskQueue<?> queue, int left) {
		this.hasRoom |= queue.buffer != TaskQueue.Buffer.NONE
				&& stepsAbove(this.lowMark, bufferOf(queue) + left) < left;
	}

	/** Notes room if the next start of a queue reaches its own mark. */
	void noteStart(TaskQueue<?> queue) {
		this.hasRoom |= stepsAboveLowMark(queue) == 0;
	}

	/** Notes room if the tasks that have just ceased to count were in a buffer. */
	void noteClosed(TaskQueue<?> queue) {
		this.hasRoom |= queue.buffer != TaskQueue.Buffer.NONE && !queue.paused;
	}

	/** Whether room was noted since the last call. */
	boolean takeRoom() {
		boolean had = this.hasRoom;
		this.hasRoom = false;
		return had;
	}

	/** How many tasks can leave a queue before one reaches its own low mark. */
	static int stepsAboveLowMark(TaskQueue<?> queue) {
		return stepsAbove(queue.lowMark, queue.counted);
	}

	/** How many tasks can leave the buffers before one reaches the common low mark. */
	int stepsAboveLowMark() {
		return Math.min(stepsAbove(this.lowMark, this.buffered), stepsAbove(this.lowMark, this.backlog));
	}

	private static int stepsAbove(int mark, int count) {
		return (mark >= 0 && count > mark) ? count - mark - 1 : Integer.MAX_VALUE;
	}

	private int bufferOf(TaskQueue<?> queue) {
		return (queue.buffer == TaskQueue.Buffer.BACKLOG) ? this.backlog : this.buffered;
	}

	int all() {
		return this.all;
	}

	int yielding() {
		return this.yielding;
	}

	int regular() {
		return this.regular;
	}

	/** Lets other threads see the counts. */
	void show() {
		this.shown.regular = this.regular;
		this.shown.buffered = this.buffered;
		this.shown.backlog = this.backlog;
		this.shown.parked = this.parked;
	}

	/** The counts when the lock was last released. Any thread may read them. */
	static final class Shown {

		volatile int regular;

		volatile int buffered;

		volatile int backlog;

		volatile int parked;

	}

}
