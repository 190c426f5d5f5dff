package io.queuestarter.internal.control.commands;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.queuestarter.internal.base.names.WrittenRate;

/**
 * Reads the rates of format versions 23 and 24. Their value is the next lower whole
 * number per second, at least 1, and their reason begins with the exact rate, as in
 * {@code (30/m) INC-7}.
 */
final class StoredRate {

	private static final long HIGHEST_VALUE = 999_999_999;

	private static final Pattern EXACT = Pattern.compile("\\(([^ )]+)\\) (.*)", Pattern.DOTALL);

	private StoredRate() {
	}

	/** Keeps {@link #restore} from taking a reason for the rate. */
	static Command escape(Command command) {
		return restore(command).equals(command) ? command
				: with(command, String.valueOf(command.value()), "(" + command.value() + ") " + command.reason());
	}

	/** The command with its exact rate. Any other command stays as it is. */
	static Command restore(Command stored) {
		Matcher exact = EXACT.matcher(stored.reason());
		return (exact.matches()
				&& wholeOf(stored, exact.group(1)).filter((whole) -> whole.equals(stored.value())).isPresent())
						? with(stored, exact.group(1), exact.group(2)) : stored;
	}

	private static Optional<String> wholeOf(Command command, String rate) {
		return (command.action() == Command.Action.LIMIT && command.target().endsWith(LiveSetting.RATE.target(""))
				&& LiveSetting.RATE.accepts(rate))
						? Optional
							.of(Long.toString(Math.clamp((long) WrittenRate.parse(rate).perSecond(), 1, HIGHEST_VALUE)))
						: Optional.empty();
	}

	private static Command with(Command command, String value, String reason) {
		return new Command(command.action(), command.target(), command.since(), command.until(), command.by(), reason,
				value);
	}

}
