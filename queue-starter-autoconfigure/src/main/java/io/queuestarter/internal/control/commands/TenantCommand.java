package io.queuestarter.internal.control.commands;

import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.names.WrittenRate;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.pace.TenantDirective;

/**
 * A command for one tenant, and its stored line. Its target has only a digest of the
 * name, because targets appear in reports, which must not have the values of headers.
 * <p>
 * The line has seven fields: action, tenant, argument, start, end, author and reason.
 *
 * @param tenant its name, as records in memory have it
 * @param argument the rate, the text of a {@link TenantPlan} or of a
 * {@link TenantProgress}, or empty for a pause
 */
public record TenantCommand(Command.Action action, String tenant, String argument) {

	/** Pauses and rates of tenants that a queue may have. They fit into two commits. */
	public static final int MAX_IN_FORCE = 50;

	private static final int FIELDS = 7;

	/** Reads a name as the value of a header is read, so that the two match. */
	public static String nameOf(String typed) {
		return Digests.ifLong(Objects.toString(LenientHeaders.text(typed.getBytes(StandardCharsets.UTF_8)), ""));
	}

	/** A tenant has at most one command for each action. */
	public static String target(Command.Action action, String tenant) {
		return "/tenant/" + Long.toHexString(Digests.ofKey(tenant.getBytes(StandardCharsets.UTF_8))) + "/"
				+ action.id();
	}

	/** Returns null for any other command. */
	public static @Nullable TenantCommand of(Command command) {
		String value = command.value();
		int space = (value != null && command.action().concernsTenant()) ? value.indexOf(' ') : -1;
		return (value != null && space >= 0)
				? new TenantCommand(command.action(), value.substring(space + 1), value.substring(0, space)) : null;
	}

	/** For a command that is known to be one. */
	public static TenantCommand required(Command command) {
		return Objects.requireNonNull(of(command));
	}

	public Command command(Instant now, @Nullable Instant until, String by, String reason) {
		return new Command(this.action, target(this.action, this.tenant), now.truncatedTo(ChronoUnit.MILLIS),
				(until != null) ? until.truncatedTo(ChronoUnit.MILLIS) : null, by, reason,
				this.argument + " " + this.tenant);
	}

	/** What pauses and rates of tenants ask of the engine. */
	static Map<String, TenantDirective> directives(List<Command> inForce) {
		Map<String, TenantDirective> directives = new LinkedHashMap<>();
		inForce.stream()
			.map(TenantCommand::required)
			.forEach((command) -> directives.merge(command.tenant, command.directive(),
					(one, other) -> new TenantDirective(true, (one.rate() != null) ? one.rate() : other.rate())));
		return directives;
	}

	private TenantDirective directive() {
		return (this.action == Command.Action.PAUSE_TENANT) ? new TenantDirective(true, null)
				: new TenantDirective(false, WrittenRate.parse(this.argument).perSecond());
	}

	private boolean isValid() {
		return switch (this.action) {
			case PAUSE_TENANT -> this.argument.isEmpty();
			case LIMIT_TENANT -> !this.argument.contains(" ") && WrittenRate.tryParse(this.argument).isPresent();
			case END_TENANT -> TenantPlan.parse(this.tenant, this.argument) != null;
			case TENANT_PROGRESS -> TenantProgress.parse(this.argument) != null;
			default -> false;
		};
	}

	/** The stored line of a command, which must be one for a tenant. */
	static String line(Command stored) {
		TenantCommand command = required(stored);
		Instant until = stored.until();
		return command.action + " "
				+ Stream
					.of(command.tenant, command.argument, text(stored.since()), (until != null) ? text(until) : "",
							stored.by(), stored.reason())
					.map(PackedKeyCommands::encode)
					.collect(Collectors.joining(" "));
	}

	private static String text(Instant time) {
		return Long.toHexString(time.toEpochMilli());
	}

	/** Returns null if the line has another form, or is damaged. */
	static @Nullable Command read(String line) {
		try {
			List<String> fields = Stream.of(line.split(" ", -1)).map(PackedKeyCommands::decode).toList();
			if (fields.size() != FIELDS) {
				return null;
			}
			TenantCommand command = new TenantCommand(Command.Action.valueOf(fields.get(0)), fields.get(1),
					fields.get(2));
			return command.isValid() ? command.command(time(fields.get(3)),
					fields.get(4).isEmpty() ? null : time(fields.get(4)), fields.get(5), fields.get(6)) : null;
		}
		catch (IllegalArgumentException ex) {
			return null;
		}
	}

	private static Instant time(String text) {
		return Instant.ofEpochMilli(Long.parseUnsignedLong(text, 16));
	}

}
