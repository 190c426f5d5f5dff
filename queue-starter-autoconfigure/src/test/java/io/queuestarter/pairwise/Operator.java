package io.queuestarter.pairwise;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import io.queuestarter.QueueException;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.KeyCommand;
import io.queuestarter.internal.control.commands.LiveSetting;
import io.queuestarter.internal.control.commands.RetryAll;
import io.queuestarter.internal.control.commands.TenantCommand;
import io.queuestarter.internal.engine.admission.KeyOutcome;

/**
 * Gives commands, each through another instance, and remembers what should be in force.
 */
final class Operator {

	/**
	 * Time in which an idle instance reads the commands: maintainers/engine.md,
	 * "Threads".
	 */
	static final long LEARN_MILLIS = 6_500;

	private static final long BRIEF_MILLIS = 15_000;

	private static final int SMALL_STORE = 512;

	/** A retry delay that has begun before this time may end early. */
	long retriesEndUntil = -1;

	/** Whether all instances happen to read the commands right after each change. */
	boolean isHeardAtOnce = true;

	private final World world;

	/** Pauses and limits, by target. */
	private final Map<String, Command> inForce = new HashMap<>();

	private int turn;

	private long resumed = Long.MIN_VALUE;

	Operator(World world) {
		this.world = world;
	}

	/** Pauses a lane, a partition, or with an empty name the queue. */
	void pause(String target) {
		give(new Command(Command.Action.PAUSE, target, this.world.now(), null, "operator", "test"));
	}

	void pauseTenant(String tenant) {
		give(new TenantCommand(Command.Action.PAUSE_TENANT, TenantCommand.nameOf(tenant), "").command(this.world.now(),
				null, "operator", "test"));
	}

	void resumeTenant(String tenant) {
		resume(pauseOf(tenant));
	}

	private static String pauseOf(String tenant) {
		return TenantCommand.target(Command.Action.PAUSE_TENANT, TenantCommand.nameOf(tenant));
	}

	private static boolean isPause(Command command) {
		return command.action() == Command.Action.PAUSE || command.action() == Command.Action.PAUSE_TENANT;
	}

	/** Notes the pauses and rates of tenants that requests to an instance have stored. */
	void noteTenantCommands(Instance receiver) {
		this.inForce.values().removeIf((command) -> TenantCommand.of(command) != null);
		receiver.commands.ofTenants().forEach((command) -> this.inForce.put(command.target(), command));
	}

	void limit(LiveSetting setting, Object value) {
		give(new Command(Command.Action.LIMIT, setting.target(""), this.world.now(), null, "operator", "test",
				value.toString()));
	}

	/** Acts on a record that is still in its source partition. */
	void command(Command.Action action, Trip trip) {
		command(action, trip, trip.source() + "@" + trip.offset);
	}

	/** Acts on a record at its current position, such as {@code trips-0@42}. */
	void command(Command.Action action, Trip trip, String position) {
		trip.command = action;
		Instant now = this.world.now();
		give(new Command(action, position, now, now.plusSeconds(60), "operator", "test"));
	}

	/**
	 * Skips or dead-letters the unfinished records of a key, which are in its source
	 * partition.
	 */
	KeyCommand endKey(boolean skips, List<Trip> trips) {
		trips.forEach((trip) -> trip.command = skips ? Command.Action.SKIP : Command.Action.DEAD_LETTER);
		// The rules know no other end of a record than a success and a dead letter.
		trips.stream().filter((trip) -> skips).forEach((trip) -> trip.processed = this.world.millis());
		Trip first = trips.get(0);
		Trip last = trips.get(trips.size() - 1);
		long timestamp = this.world.kafka.records(last.topic)
			.stream()
			.filter((record) -> record.partition() == last.partition && record.offset() == last.offset)
			.findAny()
			.orElseThrow()
			.timestamp();
		Instant now = this.world.now();
		KeyCommand command = new KeyCommand(skips ? KeyOutcome.SKIP : KeyOutcome.DEAD_LETTER, first.source(),
				first.offset, last.offset, last.offset, timestamp, now.toEpochMilli());
		give(command.command(now, "operator", "test"));
		return command;
	}

	/** Sends a request to an endpoint. The world runs whenever that waits. */
	<T> T request(Instance receiver, Supplier<T> request) {
		Runnable usual = receiver.clock.onSleep;
		receiver.clock.onSleep = () -> {
			Runnable waiting = receiver.clock.onSleep;
			receiver.clock.onSleep = usual;
			this.world.run(200);
			receiver.clock.onSleep = waiting;
		};
		try {
			return request.get();
		}
		finally {
			receiver.clock.onSleep = usual;
		}
	}

	void retryAll() {
		this.retriesEndUntil = this.world.millis() + BRIEF_MILLIS;
		tell((receiver) -> receiver.commands.give(RetryAll.command(receiver.queue, "operator", "test")));
	}

	void give(Command command) {
		tell((receiver) -> receiver.commands.give(command));
		if (isPause(command) || command.action() == Command.Action.LIMIT) {
			this.inForce.put(command.target(), command);
		}
	}

	/**
	 * Gives a command that the smallest stores may refuse: maintainers/rare-limits.md,
	 * "all stored commands of a queue".
	 */
	void ifItFits(Runnable command) {
		try {
			command.run();
		}
		catch (QueueException ex) {
			if (this.world.kafka.metadataLimit > SMALL_STORE || !ex.getMessage().startsWith("Too many commands")) {
				throw ex;
			}
			this.world.history.add("the command is refused");
		}
	}

	/** Ends a pause or limit. */
	void resume(String target) {
		Command ended = this.inForce.remove(target);
		if (ended != null && isPause(ended)) {
			this.resumed = this.world.millis() + (this.isHeardAtOnce ? 0 : LEARN_MILLIS);
		}
		tell((receiver) -> receiver.commands.end(target));
	}

	/** If no instance is reachable, it takes one whose queue is not started. */
	private void tell(Consumer<Instance> change) {
		List<Instance> reachable = this.world.instances.stream()
			.filter((instance) -> !instance.member.isCutOff)
			.toList();
		Instance receiver = reachable.isEmpty() ? new Instance(this.world)
				: reachable.get(this.turn++ % reachable.size());
		change.accept(receiver);
		for (Instance instance : this.world.instances) {
			if (instance.member.isCutOff) {
				instance.learnsUntil = Trip.NEVER;
			}
			else if (this.isHeardAtOnce) {
				instance.commands.refresh();
			}
			else if (instance != receiver) {
				instance.learnsUntil = this.world.millis() + LEARN_MILLIS;
			}
		}
		this.world.rules.disturbed(this.isHeardAtOnce ? 0 : LEARN_MILLIS);
	}

	Stream<Command> inForce() {
		return this.inForce.values().stream().filter((command) -> !command.isOver(this.world.clock.now()));
	}

	/** The latest time at which an instance may have followed any pause. */
	long lastPaused() {
		return inForce().anyMatch(Operator::isPause) ? this.world.millis() : this.resumed;
	}

	boolean hasPaused(Trip trip) {
		return !this.inForce.isEmpty() && inForce().anyMatch((command) -> isPause(command) && holds(command, trip));
	}

	/** A deployment may have removed the header that names tenants. */
	private boolean holds(Command pause, Trip trip) {
		String target = pause.target();
		if (pause.action() == Command.Action.PAUSE_TENANT) {
			return this.world.settings.properties().dispatch().tenantHeader() != null
					&& target.equals(pauseOf(trip.tenant));
		}
		return target.isEmpty() || target.equals(trip.lane) || target.equals(trip.source().toString());
	}

	/** The value of a live limit of the whole queue, or null. */
	Integer limit(LiveSetting setting) {
		String value = liveValue(setting);
		return (value != null) ? Integer.valueOf(value) : null;
	}

	/** The value that the operator has set for the whole queue, or null. */
	String liveValue(LiveSetting setting) {
		Command command = this.inForce.get(setting.target(""));
		return (command != null && !command.isOver(this.world.clock.now())) ? command.value() : null;
	}

}
