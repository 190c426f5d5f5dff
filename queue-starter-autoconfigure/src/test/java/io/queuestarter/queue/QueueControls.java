package io.queuestarter.queue;

import java.util.List;

import io.queuestarter.waiting.SideTopics;

/**
 * Does for a queue without a broker what its background checks do with one.
 */
public final class QueueControls {

	private QueueControls() {
	}

	/** Applies the commands of operators. */
	public static void follow(Queue queue, List<Command> commands) {
		queue.commands().follow(commands);
	}

	/** Side and schedule topics of a queue. */
	public static SideTopics sideTopics(Queue queue) {
		return queue.topics().sideTopics();
	}

}
