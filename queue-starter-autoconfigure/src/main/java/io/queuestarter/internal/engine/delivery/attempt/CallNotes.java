package io.queuestarter.internal.engine.delivery.attempt;

import java.util.concurrent.atomic.AtomicReference;

import org.jspecify.annotations.Nullable;

/**
 * What an adopted listener (a plain {@code @KafkaListener} that runs as a queue) did with
 * the record of an attempt. Its call can return normally although the record was
 * filtered, failed or was not acknowledged. These notes let the journal, in which
 * operators look up how records have ended, distinguish such cases from a success.
 * <em>Thread-safe.</em>
 */
public final class CallNotes {

	private final AtomicReference<Acknowledgement> acknowledgement = new AtomicReference<>(Acknowledgement.NOT_MISSING);

	/** Volatile; describes the last call of the listener. */
	private volatile boolean isFiltered;

	/** Volatile; describes the last call of the listener. */
	private volatile @Nullable Throwable swallowed;

	/** Notes whether a filter or interceptor keeps the record out of the call. */
	public void filtered(boolean isLeftOut) {
		this.isFiltered = isLeftOut;
	}

	public boolean isFiltered() {
		return this.isFiltered;
	}

	/**
	 * Notes an exception that the application has handled without passing it to the
	 * queue, or null if there is none.
	 */
	public void swallowed(@Nullable Throwable error) {
		this.swallowed = error;
	}

	public @Nullable Throwable swallowed() {
		return this.swallowed;
	}

	/** Notes that the listener has returned without acknowledging this record. */
	public void unacknowledged() {
		this.acknowledgement.set(Acknowledgement.MISSING);
	}

	/**
	 * Notes that the record ends, and returns whether its acknowledgement is still
	 * missing. Call it once.
	 */
	public boolean endUnacknowledged() {
		return this.acknowledgement.compareAndSet(Acknowledgement.MISSING, Acknowledgement.MISSED);
	}

	/**
	 * Notes the record's acknowledgement. Returns whether it is late, because the record
	 * has already ended.
	 */
	public boolean acknowledge() {
		return this.acknowledgement.getAndSet(Acknowledgement.NOT_MISSING) == Acknowledgement.MISSED;
	}

	/**
	 * An acknowledgement is MISSING from the listener's return on, and MISSED once the
	 * record has ended without it.
	 */
	private enum Acknowledgement {

		NOT_MISSING, MISSING, MISSED

	}

}
