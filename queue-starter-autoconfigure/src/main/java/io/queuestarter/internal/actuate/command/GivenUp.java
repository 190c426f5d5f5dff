package io.queuestarter.internal.actuate.command;

import java.time.Instant;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.verdict.Group;

/**
 * Runs the action {@code give-up}, and is its response. With this action, an operator
 * dead-letters the records that wait in an outage pause, on all instances.
 *
 * @param dryRun whether the records were only counted
 * @param records number of paused records that are dead-lettered, or would be
 * @param complete whether the number covers all instances
 */
public record GivenUp(boolean dryRun, int records, boolean complete) {

	private static final Logger LOGGER = LoggerFactory.getLogger(GivenUp.class);

	/** Counts the records for a dry run, from the recent reports of the instances. */
	static GivenUp count(Queue queue, Reports reports) {
		Group group = reports.of(queue);
		return new GivenUp(true,
				group.fresh().stream().mapToInt((report) -> report.status().commands().toGiveUp()).sum(),
				group.isComplete());
	}

	/**
	 * Sends the command to all instances and adds up their results. If it cannot be
	 * stored in Kafka, only this instance dead-letters its records.
	 */
	static GivenUp execute(Queue queue, Reports reports, String by, String reason) {
		Instant now = queue.time().brokerNow();
		Command command = new Command(Command.Action.GIVE_UP, "/outage", now, now.plus(GroupCommands.SHORT_VALIDITY),
				by, reason);
		try {
			Group group = new GroupCommands(reports).askAll(queue, command);
			return new GivenUp(false, group.results(command).stream().mapToInt(Integer::intValue).sum(),
					group.isComplete() && GroupCommands.haveAnswered(group, command));
		}
		catch (ClusterException | UnreadableException ex) {
			LOGGER.warn(
					"Queue '{}' dead-letters only the waiting records of this instance, because the command does not reach the others. {}",
					queue.id(), ex.getMessage());
			return new GivenUp(false, queue.deadLetterPaused(false), false);
		}
	}

}
