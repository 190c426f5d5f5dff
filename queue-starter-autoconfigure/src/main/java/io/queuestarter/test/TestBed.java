package io.queuestarter.test;

import java.util.List;
import java.util.function.BooleanSupplier;

import org.apache.kafka.common.header.Headers;

import io.queuestarter.internal.control.Queues;

/**
 * The environment in which a test's records are processed: an embedded broker or the
 * simulator. A {@link TestRecord} uses it to wait for its outcome in either.
 */
interface TestBed {

	/** The outcomes of all attempts so far. */
	AttemptJournal journal();

	/** The queues of the application. */
	Queues queues();

	/** The limit of {@link #await}, as words such as "30 seconds". */
	String limit();

	/** Headers of all dead letters. */
	List<Headers> deadLetters();

	/**
	 * Waits until a condition holds. Returns without an error if the time limit is
	 * reached first.
	 */
	void await(BooleanSupplier condition);

}
