package io.queuestarter.internal.engine.delivery.attempt;

import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;

/**
 * What an adopted listener did with the record of an attempt. Only the journal depends on
 * it. <em>Thread-safe.</em>
 */
public final class CallNotes {

	private final AtomicReference<Acknowledgement> acknowledgement = new AtomicReference<>(Acknowledgement.NOT_MISSING);

	/** Volatile; of the last call. */
	private volatile boolean isFiltered;

	/** Volatile; of the last call. */
	private volatile @Nullable Throwable swallowed;

	/** Notes whether a filter or interceptor keeps the record out of the call. */
	public void filtered(boolean isLeftOut) {
		this.isFiltered = isLeftOut;
	}

	public boolean isFiltered() {
		return this.isFiltered;
	}

	/**
	 * Notes a failure that the application has kept from the queue, or that there is
	 * none.
	 */
	public void swallowed(@Nullable Throwable error) {
		this.swallowed = error;
	}

	public @Nullable Throwable swallowed() {
		return this.swallowed;
	}

	/** The call has returned without the record's own acknowledgement. */
	public void unacknowledged() {
		this.acknowledgement.set(Acknowledgement.MISSING);
	}

	/**
	 * Call it once, when the record ends. Returns whether that acknowledgement is still
	 * missing.
	 */
	public boolean endUnacknowledged() {
		return this.acknowledgement.compareAndSet(Acknowledgement.MISSING, Acknowledgement.MISSED);
	}

	/** That acknowledgement has come. Returns whether the record has ended without it. */
	public boolean acknowledge() {
		return this.acknowledgement.getAndSet(Acknowledgement.NOT_MISSING) == Acknowledgement.MISSED;
	}

	private enum Acknowledgement {

		NOT_MISSING, MISSING, MISSED

	}

}
