package io.queuestarter.pairwise;

import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.view.report.verdict.Group;

/**
 * The {@link Rules} about commands, live limits, the placement of side partitions, and
 * reports.
 *
 * @param world what is watched
 * @param rules notes what is broken
 */
record ControlRules(World world, Rules rules) {

	/** Time until a report topic is checked again, and an idle instance has written. */
	static final long REPORT_MILLIS = 16_000;

	/** Checks a call that has just started. It is among those that run. */
	void started(List<Handler.Run> call, List<Handler.Run> running) {
		Handler.Run first = call.get(0);
		if (!this.rules.coverage.appliesUnless(Coverage.Rule.PAUSES_AND_LIMITS,
				this.world.millis() <= first.instance().learnsUntil, "command not read yet")) {
			return;
		}
		call.forEach((run) -> this.rules.require(!this.world.operator.hasPaused(run.trip()), "Paused: %s starts",
				run.trip()));
		Integer limit = this.world.operator.limit(LiveSetting.MAX_IN_FLIGHT);
		if (limit != null) {
			long count = running.stream()
				.filter((run) -> run.instance() == first.instance() && run.trip().lane.equals(first.trip().lane))
				.count();
			this.rules.require(count <= limit, "Limited: %d records run instead of %d", count, limit);
		}
	}

	/** Checks what holds once nothing has disturbed the group for some time. */
	void calm(long millis) {
		for (Instance instance : this.world.instances) {
			requireCommands(instance);
			requirePlacement(instance);
			if (this.world.hasReports && millis > REPORT_MILLIS) {
				requireReports(instance);
			}
		}
		if (this.world.hasReports && millis > REPORT_MILLIS) {
			this.rules.outcomes.calm();
		}
	}

	/** Those that do not end by themselves. */
	private static Set<String> lasting(Stream<Command> commands) {
		return commands.filter((command) -> command.until() == null).map(Command::id).collect(Collectors.toSet());
	}

	private void requireCommands(Instance instance) {
		Set<String> given = lasting(this.world.operator.inForce());
		Set<String> followed = lasting(instance.commands.followed().stream());
		this.rules.require(followed.equals(given), "Commands: an instance follows %s instead of %s", followed, given);
	}

	/** {@link Accounts} notices a side partition that nobody reads. */
	private void requirePlacement(Instance instance) {
		for (PartitionView view : instance.queue.partitions()) {
			String topic = view.partition().topic();
			if (topic.endsWith("-billing-retry")) {
				TopicPartition source = new TopicPartition(topic.replace("-billing-retry", ""),
						view.partition().partition());
				this.rules.require(this.world.kafka.owners.get(source) == instance.member,
						"Placement: %s is read apart from its source", view.partition());
			}
		}
	}

	private void requireReports(Instance instance) {
		Group group = instance.reports.of(instance.queue);
		this.rules.require(group.isComplete() && group.fresh().size() == this.world.instances.size(),
				"Reports: %d of %d instances are shown, without %s (%s)", group.fresh().size(),
				this.world.instances.size(), group.unreported(), group.problem());
		Set<String> given = lasting(this.world.operator.inForce());
		group.fresh()
			.forEach((report) -> this.rules.require(report.status().commands().inForce().containsAll(given),
					"Reports: %s are not confirmed", given));
	}

}
