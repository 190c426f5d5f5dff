package io.queuestarter.test;

import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

import org.apache.kafka.common.header.Headers;

import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The environment in which a test's records are processed: an embedded broker or the
 * simulator. A {@link TestRecord} uses it to wait for its outcome in either.
 *
 * @param journal the outcomes of all attempts so far
 * @param limit the limit of {@code waiter}, as words such as "30 seconds"
 * @param deadLetters returns the headers of all dead letters
 * @param waiter waits until a condition holds. It returns without an error if the time
 * limit is reached first
 */
record TestBed(AttemptJournal journal, Queues queues, String limit, Supplier<List<Headers>> deadLetters,
		Consumer<BooleanSupplier> waiter) {

	TestBed {
		queues.forEachPresentAndFuture((queue) -> queue.outcomes().onSuperseded(journal::superseded));
	}

	Queue queue(String id) {
		return this.queues.find(id)
			.orElseThrow(() -> new IllegalArgumentException("There is no queue '" + id + "'; the ids are "
					+ this.queues.all().stream().map(Queue::id).toList()));
	}

}
