package io.queuestarter.internal.actuate.command;

import java.util.List;

import io.queuestarter.internal.control.browse.search.InvalidParameterException;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobOptions;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.queue.Queue;

/** Checks the option with which the letters of an ordered queue go first. */
final class OrderedMerge {

	private OrderedMerge() {
	}

	/** Rejects an explicit {@code beforeWaiting} where it could not keep its promise. */
	static void checkOption(Queue queue, JobRequest request) {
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
