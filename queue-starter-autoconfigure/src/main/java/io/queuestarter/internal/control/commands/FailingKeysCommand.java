package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.admission.KeyOutcome;

/**
 * A command to skip or dead-letter all keys that failed when a plan was made. It names
 * only the plan, because {@link FailingKeys each instance} remembers its own keys.
 *
 * @param planMillis the time of the command that asked for the plan
 * @param keys number of keys in the plan, on all instances
 * @param finished number of finished keys, by a random name of each instance that has
 * ended its part
 */
public record FailingKeysCommand(KeyOutcome outcome, long planMillis, int keys, Map<String, Integer> finished) {

	/** The target of the command. A queue has at most one. */
	public static final String TARGET = "/failing-keys/";

	/** The target of the command that asks for a plan. */
	public static final String PLAN = TARGET + "plan";

	/** A command that is done stays this long, for the request that waits for it. */
	private static final Duration SHOWN_FOR = Duration.ofMinutes(1);

	private static final Pattern VALUE = Pattern.compile("(\\d{1,18})_(\\d{1,9})(.*)");

	private static final Pattern PART = Pattern.compile("_([0-9a-z]+)-(\\d{1,9})");

	/** Returns null for any other command. */
	public static @Nullable FailingKeysCommand of(Command command) {
		KeyOutcome outcome = command.action().keyOutcome();
		Matcher value = VALUE.matcher(Objects.toString(command.value(), ""));
		if (outcome == null || !command.target().equals(TARGET) || !value.matches()) {
			return null;
		}
		Map<String, Integer> finished = new TreeMap<>();
		PART.matcher(value.group(3))
			.results()
			.forEach((part) -> finished.put(part.group(1), Integer.valueOf(part.group(2))));
		return new FailingKeysCommand(outcome, Long.parseLong(value.group(1)), Integer.parseInt(value.group(2)),
				finished);
	}

	public Command command(Instant since, String by, String reason) {
		return command(since, null, by, reason);
	}

	private Command command(Instant since, @Nullable Instant until, String by, String reason) {
		return new Command(Command.Action.of(this.outcome), TARGET, since, until, by, reason,
				this.planMillis + "_" + this.keys
						+ this.finished.entrySet()
							.stream()
							.map((part) -> "_" + part.getKey() + "-" + part.getValue())
							.collect(Collectors.joining()));
	}

	/**
	 * Adds the part of an instance to the stored command. Unless all keys are finished,
	 * it stays until an operator removes or replaces it, so that nobody misses that.
	 */
	Command withPart(Command stored, String name, int count, Instant now) {
		Map<String, Integer> parts = new TreeMap<>(this.finished);
		parts.put(name, count);
		boolean isDone = parts.values().stream().mapToInt(Integer::intValue).sum() >= this.keys;
		return new FailingKeysCommand(this.outcome, this.planMillis, this.keys, parts).command(stored.since(),
				isDone ? now.plus(SHOWN_FOR) : stored.until(), stored.by(), stored.reason());
	}

}
