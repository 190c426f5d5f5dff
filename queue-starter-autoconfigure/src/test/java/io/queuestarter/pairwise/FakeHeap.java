package io.queuestarter.pairwise;

import io.queuestarter.internal.engine.dispatch.limit.Heap;

/**
 * The heap of an {@link Instance}. Whatever survives a young collection stays as garbage
 * until a full one, as with the serial collector.
 */
final class FakeHeap extends Heap {

	static final long MB = 1 << 20;

	private static final long MAX = 512 * MB;

	private static final long EDEN = 128 * MB;

	/** Number of collections that the queue has asked for. */
	int requests;

	private long live;

	private long young;

	private long youngLive;

	private long old;

	private long collections;

	FakeHeap(long applicationBytes) {
		this.live = applicationBytes;
		this.old = applicationBytes;
	}

	/** Returns what frees the memory again. */
	Runnable allocate(long bytes) {
		if (this.young + bytes > Math.min(EDEN, MAX - this.old)) {
			keep((this.old + this.youngLive > MAX - EDEN) ? this.live : this.old + this.youngLive);
		}
		this.live += bytes;
		this.young += bytes;
		this.youngLive += bytes;
		long birth = this.collections;
		return () -> {
			this.live -= bytes;
			this.youngLive -= (birth == this.collections) ? bytes : 0;
		};
	}

	boolean isExhausted() {
		return this.live > MAX;
	}

	private void keep(long bytes) {
		this.old = bytes;
		this.young = 0;
		this.youngLive = 0;
		this.collections++;
	}

	@Override
	protected long maxBytes() {
		return MAX;
	}

	@Override
	protected long usedBytes() {
		return this.old + this.young;
	}

	@Override
	protected long collect() {
		this.requests++;
		keep(this.live);
		return 100_000_000;
	}

}
