package io.queuestarter.internal.control.commands;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;

import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.admission.KeyOutcome;

/**
 * A short form for {@link KeyCommand key commands}. In a stopped partition, none of them
 * ends until enough keys have one, so the store must hold them all at once.
 * <p>
 * A line has {@code KEYS}, and the outcome, partition, author and reason that its
 * commands share. Six numbers follow for each command: its time, and those of
 * {@link KeyCommand}. Each is the hexadecimal difference from the command before.
 */
final class PackedKeyCommands {

	private static final String MARKER = "KEYS";

	private static final int NUMBERS = 6;

	private PackedKeyCommands() {
	}

	/** Whether a command is the same after it was written and read. */
	static boolean canHold(Command stored) {
		KeyCommand command = KeyCommand.of(stored);
		return command != null && command.command(stored.since(), stored.by(), stored.reason()).equals(stored);
	}

	static List<String> write(List<Command> commands) {
		Map<String, StringJoiner> lines = new LinkedHashMap<>();
		Map<String, long[]> previous = new LinkedHashMap<>();
		for (Command stored : commands) {
			KeyCommand command = KeyCommand.required(stored);
			String shared = String.join(" ", MARKER, command.outcome().name(), encode(command.partition().toString()),
					encode(stored.by()), encode(stored.reason()), "");
			long[] numbers = { stored.since().toEpochMilli(), command.firstOffset(), command.lastOffset(),
					command.sampleOffset(), command.sampleTimestamp(), command.latestMillis() };
			long[] before = previous.getOrDefault(shared, new long[NUMBERS]);
			for (int index = 0; index < NUMBERS; index++) {
				lines.computeIfAbsent(shared, (start) -> new StringJoiner(".", start, ""))
					.add(Long.toString(numbers[index] - before[index], 16));
			}
			previous.put(shared, numbers);
		}
		return lines.values().stream().map(StringJoiner::toString).toList();
	}

	static String encode(String field) {
		return URLEncoder.encode(field, StandardCharsets.UTF_8);
	}

	/** Returns no command if the line has another form, or is damaged. */
	static List<Command> read(String line) {
		String[] fields = line.split(" ", -1);
		if (fields.length != 6 || !fields[0].equals(MARKER)) {
			return List.of();
		}
		try {
			TopicPartition partition = Command.partitionOf(decode(fields[2]));
			String[] differences = fields[5].split("\\.", -1);
			if (partition == null || differences.length % NUMBERS != 0) {
				return List.of();
			}
			List<Command> commands = new ArrayList<>();
			long[] numbers = new long[NUMBERS];
			for (int index = 0; index < differences.length; index++) {
				numbers[index % NUMBERS] += Long.parseLong(differences[index], 16);
				if (index % NUMBERS == NUMBERS - 1) {
					commands.add(new KeyCommand(KeyOutcome.valueOf(fields[1]), partition, numbers[1], numbers[2],
							numbers[3], numbers[4], numbers[5])
						.command(Instant.ofEpochMilli(numbers[0]), decode(fields[3]), decode(fields[4])));
				}
			}
			return commands.stream().allMatch(PackedKeyCommands::canHold) ? commands : List.of();
		}
		catch (DateTimeException | IllegalArgumentException ex) {
			return List.of();
		}
	}

	static String decode(String field) {
		return URLDecoder.decode(field, StandardCharsets.UTF_8);
	}

}
