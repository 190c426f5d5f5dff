package io.queuestarter.internal.actuate.command;

import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.actuate.answer.CommandResult;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.verdict.Group;

/**
 * Gives commands to all instances, and waits some seconds for their answers. A command is
 * stored in Kafka, where each instance finds it. The answers are part of the reports that
 * instances publish. <em>Thread-safe.</em>
 *
 * @param reports the reports of the instances
 */
public record GroupCommands(Reports reports) {

	/** Time in which an instance must find a command for jobs or for an outage. */
	public static final Duration SHORT_VALIDITY = Duration.ofSeconds(15);

	/**
	 * Waits until each running instance reports that a pause or limit is in force, or
	 * that it has ended.
	 * @param command the command that was just stored for the target, or {@code null} if
	 * it was removed
	 */
	CommandResult awaitConfirmation(Queue queue, String target, @Nullable Command command) {
		Predicate<Report> follows = (report) -> report.status().state() == QueueState.STOPPED || report.status()
			.commands()
			.inForce()
			.stream()
			.filter((id) -> Command.targetOf(id).equals(target))
			.toList()
			.equals(Stream.ofNullable(command).map(Command::id).toList());
		BooleanSupplier isOver = () -> command != null && command.isOver(queue.time().brokerNow());
		Group group = this.reports.await(queue,
				(current) -> isOver.getAsBoolean() || current.fresh().stream().allMatch(follows));
		if (isOver.getAsBoolean()) {
			return new CommandResult(false,
					"It has ended before all instances confirmed it. Give it a longer duration.");
		}
		List<String> late = group.fresh().stream().filter(follows.negate()).map(group::nameOf).toList();
		if (late.isEmpty() && group.isComplete()) {
			int count = group.fresh().size();
			return new CommandResult(true, (count > 1) ? "All " + count + " instances follow it."
					: "The only instance that reports follows it.");
		}
		return new CommandResult(false, "It is stored, and instances follow within seconds. "
				+ (late.isEmpty() ? explainMissingAnswer(group) : "Not confirmed by " + String.join(", ", late) + "."));
	}

	/**
	 * Says why the answer of an instance may be missing. A problem with the reports may
	 * end with a shell command that repairs it. That command is cut off, and so is the
	 * sentence with a colon that introduces it.
	 */
	static String explainMissingAnswer(Group group) {
		return (group.problem() != null)
				? "Other instances cannot confirm it. "
						+ group.problem().lines().findFirst().orElse("").replaceFirst("(?<=\\.) [^.]*:$", "")
				: "The instance that should confirm it does not report.";
	}

	/**
	 * Stores a command that one instance carries out, and waits up to ten seconds for any
	 * result. Returns the latest reports, even if they have no result.
	 */
	public Group askOne(Queue queue, Command command) {
		QueueControl.of(queue).commands().give(command);
		return this.reports.await(queue, (group) -> !group.results(command).isEmpty());
	}

	/**
	 * Stores a command that each instance carries out, and waits up to ten seconds for
	 * the instances that have partitions. Returns the latest reports, even if results are
	 * missing.
	 */
	Group askAll(Queue queue, Command command) {
		QueueControl.of(queue).commands().give(command);
		return this.reports.await(queue, (group) -> haveAnswered(group, command));
	}

	static boolean haveAnswered(Group group, Command command) {
		return group.fresh()
			.stream()
			.map(Report::status)
			.allMatch(
					(status) -> status.partitions().isEmpty() || status.commands().results().containsKey(command.id()));
	}

}
