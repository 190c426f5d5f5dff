package io.queuestarter.internal.control.commands;

import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.admission.KeyOutcome;

/**
 * The metadata of one commit that stores commands of operators, and its text format.
 * <p>
 * Kafka has no conditional commit, so instances can overwrite each other's changes. To
 * detect that, each change has a revision, a rising number, and the metadata lists the
 * last revision of each writer. If instance A wrote revision 7 and later reads {@code
 * A=5, B=8}, then B has overwritten A's change without knowing of it.
 *
 * @param queue id of the queue that wrote the commit, or {@code null} in format version 2
 * or an unknown format
 * @param source the source topic that the commands are for, or {@code null} before format
 * version 11
 * @param writers for each instance that changed the commit recently, the revision of its
 * last change
 * @param commands the commands, including expired ones
 * @param unreadable lines that this version cannot parse, which are written again
 * unchanged
 */
/*
 * Each line has six URL-encoded fields: action, target, start, end, author and reason.
 * The first line is a heading, with the format version as its target, the queue as its
 * author and the writers as its reason. It looks like a pause that ended in 1970. The
 * second line looks alike, with the source topic as its author and that topic's identity
 * as its reason.
 *
 * Actions other than a pause and those for one record are "wrapped": they are written as
 * a RETRY whose target names no record, but holds the real action, value and target. An
 * instance reports an unknown action as unreadable, so the format keeps these disguises.
 * An action on failing keys is a CANCEL_JOB, whose value begins with the outcome. Up to
 * format version 24, so was one on a single key. Commands for single keys and for tenants
 * have lines of their own; see PackedKeyCommands and TenantCommand.
 */
record CommandMetadata(@Nullable String queue, @Nullable Source source, Map<String, Long> writers,
		List<Command> commands, List<String> unreadable) {

	static final CommandMetadata EMPTY = new CommandMetadata(null, null, Map.of(), List.of(), List.of());

	private static final String SOURCE = "source";

	private static final String VERSION = "qc3";

	private static final Pattern HEADING = Pattern.compile("PAUSE qc[0-9]+ 1970-");

	private static final Pattern WRITER = Pattern.compile("([0-9a-z]+)-([0-9a-z]{1,12})");

	private static final int FIELDS = 6;

	/** The heading lists only this many writers, those with the latest changes. */
	private static final int MAX_WRITERS = 12;

	/** Characters that one writer takes in the heading. */
	private static final int WRITER_LENGTH = 17;

	/**
	 * Characters that a pause of the whole queue takes, with author and reason cut to
	 * their minimum.
	 */
	private static final int PAUSE_LENGTH = 140;

	/** Characters that an action on a few failing keys, or its plan, takes. */
	private static final int FAILING_KEYS_LENGTH = 260;

	private static final String ELLIPSIS = "...";

	/**
	 * Actions that are stored as {@code CANCEL_JOB}, by their target. An instance that
	 * does not know such a target takes it for an unknown job, and ignores it.
	 */
	private static final Map<String, Command.Action> STORED_AS_CANCEL_JOB = Map.of(Command.SEARCH,
			Command.Action.END_SEARCH, Command.RETRY_DELAYS, Command.Action.RETRY_ALL);

	/**
	 * Metadata with only a heading. Its revision is 0, so it is older than any change.
	 */
	static CommandMetadata emptyOf(String queue) {
		return new CommandMetadata(queue, null, Map.of(), List.of(), List.of());
	}

	static CommandMetadata of(@Nullable OffsetAndMetadata commit) {
		List<String> lines = (commit != null) ? commit.metadata().lines().filter((line) -> !line.isBlank()).toList()
				: List.of();
		String queue = null;
		Source source = null;
		Map<String, Long> writers = new HashMap<>();
		List<Command> commands = new ArrayList<>();
		List<String> unreadable = new ArrayList<>();
		for (String line : lines) {
			Command ofTenant = TenantCommand.read(line);
			Command command = (ofTenant != null) ? ofTenant : read(line);
			if (HEADING.matcher(line).lookingAt()) {
				if (command == null || !command.target().equals(VERSION)) {
					// The heading is damaged or has another version, so no line can be
					// trusted.
					return new CommandMetadata(null, null, Map.of(), List.of(), lines);
				}
				queue = command.by();
				WRITER.matcher(command.reason())
					.results()
					.forEach((writer) -> writers.put(writer.group(1),
							Long.parseLong(writer.group(2), Character.MAX_RADIX)));
			}
			else if (command != null && command.target().equals(SOURCE) && Instant.EPOCH.equals(command.until())) {
				source = new Source(command.by(), command.reason().stripTrailing());
			}
			else if (command != null) {
				commands.add(command);
			}
			else if (!commands.addAll(PackedKeyCommands.read(line))) {
				unreadable.add(line);
			}
		}
		return new CommandMetadata(queue, source, writers, commands, unreadable);
	}

	/** Returns null if the line is no command. */
	private static @Nullable Command read(String line) {
		try {
			List<String> fields = Stream.of(line.split(" ", -1))
				.map((field) -> URLDecoder.decode(field, StandardCharsets.UTF_8))
				.toList();
			if (fields.size() != FIELDS) {
				return null;
			}
			Command command = new Command(Command.Action.valueOf(fields.get(0)), fields.get(1),
					Instant.parse(fields.get(2)), fields.get(3).isEmpty() ? null : Instant.parse(fields.get(3)),
					fields.get(4), fields.get(5));
			boolean isPlain = command.action() == Command.Action.PAUSE
					|| (command.action().isForRecord() && command.target().matches("[^ ]+@[0-9]{1,18}"));
			return isPlain ? command : unwrap(command);
		}
		catch (DateTimeException | IllegalArgumentException ex) {
			return null;
		}
	}

	/**
	 * Restores a wrapped command, whose target is, for example, {@code LIMIT 50 /rate}.
	 * Returns null if the line is no valid wrapped command.
	 */
	private static @Nullable Command unwrap(Command line) {
		String[] parts = line.target().split(" ", 3);
		if (line.action() != Command.Action.RETRY || parts.length != 3) {
			return null;
		}
		boolean isForKeys = parts[2].equals(FailingKeysPlan.TARGET) || KeysCommand.partitionOf(parts[2]) != null;
		for (KeyOutcome outcome : KeyOutcome.values()) {
			if (isForKeys && parts[0].equals(Command.Action.CANCEL_JOB.name())
					&& parts[1].startsWith(outcome.id() + "_")) {
				String value = parts[1].substring(outcome.id().length() + 1);
				return new Command(Command.Action.of(outcome), parts[2], line.since(), line.until(), line.by(),
						line.reason(), value.isEmpty() ? null : value);
			}
		}
		Command.Action action = parts[0].equals(Command.Action.CANCEL_JOB.name())
				? STORED_AS_CANCEL_JOB.getOrDefault(parts[2], Command.Action.CANCEL_JOB)
				: Command.Action.valueOf(parts[0]);
		Command command = new Command(action, parts[2], line.since(), line.until(), line.by(), line.reason(),
				parts[1].isEmpty() ? null : parts[1]);
		return (isWrapped(command) && !action.concernsTenant()
				&& (command.action() != Command.Action.LIMIT || LiveSetting.isValid(command)))
						? StoredRate.restore(command) : null;
	}

	private static boolean isWrapped(Command command) {
		return command.action() != Command.Action.PAUSE && !command.action().isForRecord();
	}

	/**
	 * Formats the metadata for a commit.
	 * @param reservesPause whether to pad it, so that a broker that accepts this text
	 * also accepts it with a pause of the whole queue, and with an action on a few
	 * failing keys
	 */
	String text(boolean reservesPause) {
		String changes = this.writers.entrySet()
			.stream()
			.map((writer) -> writer.getKey() + "-" + Long.toString(writer.getValue(), Character.MAX_RADIX))
			.collect(Collectors.joining("."));
		int padding = reservesPause ? PAUSE_LENGTH + WRITER_LENGTH * Math.max(0, MAX_WRITERS - this.writers.size()) : 0;
		List<Command> ofKeys = this.commands.stream().filter(PackedKeyCommands::canHold).toList();
		if (reservesPause && !ofKeys.isEmpty()) {
			// Commands for single keys may wait until that action frees their partition.
			padding += FAILING_KEYS_LENGTH * (int) Stream.of(FailingKeysCommand.TARGET, FailingKeysPlan.TARGET)
				.filter((target) -> this.commands.stream().noneMatch((command) -> command.target().startsWith(target)))
				.count();
		}
		List<Command> lines = new ArrayList<>();
		lines.add(headingLine(VERSION, Objects.requireNonNull(this.queue), changes));
		if (this.source != null) {
			lines.add(headingLine(SOURCE, this.source.topic(), this.source.identity() + " ".repeat(padding)));
		}
		lines.addAll(this.commands);
		lines.removeAll(ofKeys);
		return Stream
			.of(lines.stream().map(StoredRate::escape).map(CommandMetadata::write),
					PackedKeyCommands.write(ofKeys).stream(), this.unreadable.stream())
			.flatMap(Function.identity())
			.collect(Collectors.joining("\n"));
	}

	private static Command headingLine(String target, String author, String reason) {
		return new Command(Command.Action.PAUSE, target, Instant.EPOCH, Instant.EPOCH, author, reason);
	}

	private static String write(Command command) {
		if (TenantCommand.of(command) != null) {
			return TenantCommand.line(command);
		}
		if (isWrapped(command)) {
			KeyOutcome outcome = command.action().keyOutcome();
			Command.Action action = (outcome != null || STORED_AS_CANCEL_JOB.containsValue(command.action()))
					? Command.Action.CANCEL_JOB : command.action();
			String target = action + " " + ((outcome != null) ? outcome.id() + "_" : "")
					+ Objects.toString(command.value(), "") + " " + command.target();
			return write(new Command(Command.Action.RETRY, target, command.since(), command.until(), command.by(),
					command.reason()));
		}
		return Stream
			.of(command.action().name(), command.target(), command.since().toString(),
					Objects.toString(command.until(), ""), command.by(), command.reason())
			.map(PackedKeyCommands::encode)
			.collect(Collectors.joining(" "));
	}

	/** Cuts each author and reason to a number of stored characters. */
	CommandMetadata shortened(int length) {
		return with(this.commands.stream()
			.map((command) -> new Command(command.action(), command.target(), command.since(), command.until(),
					cut(command.by(), length), cut(command.reason(), length), command.value()))
			.toList());
	}

	private static String cut(String text, int length) {
		if (PackedKeyCommands.encode(text).length() <= length) {
			return text;
		}
		StringBuilder kept = new StringBuilder();
		int remaining = length - ELLIPSIS.length();
		for (int point : text.codePoints().limit(length).toArray()) {
			remaining -= PackedKeyCommands.encode(Character.toString(point)).length();
			if (remaining >= 0) {
				kept.appendCodePoint(point);
			}
		}
		return kept + ELLIPSIS;
	}

	List<Command> inForce(Instant now) {
		return this.commands.stream().filter((command) -> !command.isOver(now)).toList();
	}

	/** Whether a command for a target is in force. */
	boolean has(String target, Instant now) {
		return inForce(now).stream().anyMatch((command) -> command.target().equals(target));
	}

	boolean isEmpty(Instant now) {
		return inForce(now).isEmpty() && this.unreadable.isEmpty();
	}

	/**
	 * Whether an unreadable line may be a pause. That is always so for the metadata of a
	 * later version, because its heading looks like a pause.
	 */
	boolean mayHidePause() {
		return this.unreadable.stream()
			.anyMatch((line) -> line.toUpperCase(Locale.ROOT).contains(Command.Action.PAUSE.name()));
	}

	/** Replaces the commands for a target, and drops expired commands. */
	CommandMetadata with(String target, List<Command> added, Instant now) {
		Stream<Command> others = inForce(now).stream().filter((other) -> !other.target().equals(target));
		return with(Stream.concat(others, added.stream()).toList());
	}

	/** Replaces all commands. */
	CommandMetadata with(List<Command> all) {
		return new CommandMetadata(this.queue, this.source, this.writers, all, this.unreadable);
	}

	/**
	 * Sets the source topic. If the topic was deleted and created again, its offsets now
	 * belong to other records, so commands for single records of it are dropped.
	 */
	CommandMetadata forSource(Source current) {
		boolean isSame = this.source == null || this.source.equals(current);
		return new CommandMetadata(this.queue, current, this.writers,
				this.commands.stream().filter((command) -> isSame || !isForSourceRecord(command)).toList(),
				this.unreadable);
	}

	boolean isForSourceRecord(Command command) {
		TopicPartition partition = command.action().isForRecord() ? Command.partitionOf(command.target())
				: KeysCommand.partitionOf(command.target());
		return partition != null && this.source != null && partition.topic().equals(this.source.topic());
	}

	/** The revision of the last change, or 0 in format version 2. */
	long revision() {
		return this.writers.values().stream().max(Comparator.naturalOrder()).orElse(0L);
	}

	/** Returns a copy whose heading names the queue, and lists a change by a writer. */
	CommandMetadata signed(String queueId, String writer, long revision) {
		Map<String, Long> all = new HashMap<>(this.writers);
		all.put(writer, revision);
		while (all.size() > MAX_WRITERS) {
			all.values().remove(Collections.min(all.values()));
		}
		return new CommandMetadata(queueId, this.source, all, this.commands, this.unreadable);
	}

	/**
	 * Whether this metadata was written with knowledge of a writer's change. A full list
	 * of writers drops its oldest entry. So if the writer is missing from a full list,
	 * its change counts as known unless it is newer than the oldest listed change.
	 */
	boolean includesChange(String writer, long revision) {
		Long last = this.writers.get(writer);
		return (last != null) ? last >= revision
				: this.writers.size() >= MAX_WRITERS && revision <= Collections.min(this.writers.values());
	}

	/**
	 * Whether this metadata includes all changes and unreadable lines of the other
	 * metadata.
	 */
	boolean covers(CommandMetadata other) {
		return this.unreadable.containsAll(other.unreadable) && other.writers.entrySet()
			.stream()
			.allMatch((writer) -> includesChange(writer.getKey(), writer.getValue()));
	}

	/**
	 * A source topic.
	 *
	 * @param identity distinguishes it from an earlier topic with the same name
	 */
	record Source(String topic, String identity) {
	}

}
