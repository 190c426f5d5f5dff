package io.queuestarter.internal.engine.admission;

import java.util.function.LongConsumer;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.RecordAge;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;

/**
 * Tells the meters how long each record of a lane was due before its first attempt.
 * Without meters, it computes nothing. <em>Thread-safe.</em>
 */
public final class WaitTimes {

	private final RecordAge age;

	/** Volatile; written under this object's lock. */
	private volatile @Nullable LongConsumer listener;

	public WaitTimes(RecordAge age) {
		this.age = age;
	}

	/** Adds a listener, which gets milliseconds on the worker thread. */
	public synchronized void addListener(LongConsumer added) {
		LongConsumer before = this.listener;
		this.listener = (before != null) ? before.andThen(added) : added;
	}

	/** Notes the first attempt of a record. */
	public void started(Attempt first) {
		LongConsumer current = this.listener;
		long millis = (current != null) ? this.age.millisOf(first.delivery(), first.record()) : RecordAge.NONE;
		if (current != null && millis != RecordAge.NONE) {
			current.accept(millis);
		}
	}

}
