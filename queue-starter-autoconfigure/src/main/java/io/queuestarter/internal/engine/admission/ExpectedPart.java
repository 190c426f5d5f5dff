package io.queuestarter.internal.engine.admission;

import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Detects that no record has a part that the settings rely on, such as a key or a header.
 * <em>Thread-safe.</em>
 */
public final class ExpectedPart {

	/**
	 * Records that must lack it before it is reported, because a few may lack it by
	 * chance.
	 */
	private static final int ENOUGH_RECORDS = 10;

	private final Predicate<ConsumerRecord<?, ?>> hasIt;

	private final LongAdder misses = new LongAdder();

	/** Volatile; set once. */
	private volatile boolean isSeen;

	public ExpectedPart(Predicate<ConsumerRecord<?, ?>> hasIt) {
		this.hasIt = hasIt;
	}

	public void observe(ConsumerRecord<?, ?> record) {
		if (this.isSeen) {
			return;
		}
		if (this.hasIt.test(record)) {
			this.isSeen = true;
		}
		else {
			this.misses.increment();
		}
	}

	/** Whether enough records have come, and none had it. */
	public boolean isMissing() {
		return !this.isSeen && this.misses.sum() >= ENOUGH_RECORDS;
	}

}
