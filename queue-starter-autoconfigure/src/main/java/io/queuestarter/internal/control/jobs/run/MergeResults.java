package io.queuestarter.internal.control.jobs.run;

import java.util.Collection;
import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * A job's access to the results of letters in the stored journal. It tells what has
 * become of letters that the job has handed to the owners of their partitions, which may
 * be other instances.
 */
@FunctionalInterface
public interface MergeResults {

	/** For an instance without reports. */
	MergeResults UNKNOWN = (queue, records) -> null;

	/**
	 * Begins to look for a success. Waits for the broker.
	 * @param records the originals of the letters
	 * @return tells at each call whether one of them has been processed; {@code null} if
	 * that cannot be known
	 */
	@Nullable BooleanSupplier watch(Queue queue, Collection<Origin> records);

	/**
	 * Has the latest events of a queue's journal written now. Never blocks.
	 * @return {@code false} if the journal cannot be written
	 */
	default boolean storeJournal(Queue queue) {
		return false;
	}

}
