package io.queuestarter.internal.actuate.command;

import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobOptions;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.queue.Queue;

/** What a merge or replay means for the order of a queue's keys. */
final class OrderedMerge {

	private OrderedMerge() {
	}

	/**
	 * Returns a warning if the job can take keys back to an old version; otherwise null.
	 */
	static @Nullable String warning(Queue queue, JobRequest request) {
		if (!queue.settings().properties().isOrdered() || request.action() == JobAction.PURGE) {
			return null;
		}
		return switch (request.target().kind()) {
			case HANDLER -> request.options().beforeWaiting()
					? "This queue is ordered. The letters run before the waiting records of their keys, but after newer records that have already run, and may overwrite their changes."
					: "This queue is ordered, but the letters run after newer records of their keys, and may overwrite their changes."
							+ (hasSideTopic(queue)
									? " With the option beforeWaiting, they at least run before the records that still wait."
									: "");
			case SOURCE ->
				"This queue is ordered, but the letters are appended to their source topic after newer records of their keys. "
						+ "They may overwrite those changes in every group that reads the topic, and a compacted topic keeps the old version.";
			case TOPIC -> null;
		};
	}

	/** Rejects the option {@code beforeWaiting} where it could not keep its promise. */
	static void checkOption(Queue queue, JobRequest request) {
		if (!request.options().beforeWaiting()) {
			return;
		}
		require(request.action() != JobAction.PURGE && request.target().kind() == JobTarget.Kind.HANDLER,
				"omit it unless letters go to the handler");
		require(queue.settings().properties().isOrdered() && hasSideTopic(queue),
				"omit it unless the queue has ordering and a side topic");
		require(request.options().tryFirst() == 0,
				"omit either it or tryFirst, because no letter runs while the queue is paused");
	}

	private static boolean hasSideTopic(Queue queue) {
		return queue.topics().sideTopics().areConfigured();
	}

	private static void require(boolean condition, String advice) {
		if (!condition) {
			throw new InvalidParameterException(JobOptions.BEFORE_WAITING, "true", List.of(advice));
		}
	}

}
