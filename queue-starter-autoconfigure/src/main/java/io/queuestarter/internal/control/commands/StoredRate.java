package io.queuestarter.internal.control.commands;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import io.queuestarter.internal.base.names.WrittenRate;

/**
 * How a command for the rate of a queue or lane is stored. Release 7 reads only whole
 * numbers per second, and would run without a limit after any other value. So the stored
 * value is the next lower whole number, at least 1, and the reason begins with the exact
 * rate, as in {@code (30/m) INC-7}.
 */
final class StoredRate {

	private static final long HIGHEST_VALUE = 999_999_999;

	private static final Pattern EXACT = Pattern.compile("\\(([^ )]+)\\) (.*)", Pattern.DOTALL);

	private StoredRate() {
	}

	/** The stored form of a command. Other commands than rates stay as they are. */
	static Command disguise(Command command) {
		Optional<String> whole = wholeOf(command, String.valueOf(command.value()));
		// A reason that looks like an exact rate must not be taken for one.
		if (whole.isEmpty() || (whole.get().equals(command.value()) && !EXACT.matcher(command.reason()).matches())) {
			return command;
		}
		return with(command, whole.get(), "(" + command.value() + ") " + command.reason());
	}

	/** Reverses {@link #disguise}. */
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
