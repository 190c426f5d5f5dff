package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * What one instance reports on the actions that skip or dead-letter the records of keys
 * or tenants. It includes those that have left the store within the last minute.
 *
 * @param counts by the id of the command; none for a command whose partitions are
 * elsewhere, unless it has ended records here
 * @param done the actions on single keys that are done here
 */
public record ActionReport(Map<String, Count> counts, List<Done> done) {

	/** Whether a command for one key is among those that are done. */
	public boolean isDone(Command stored) {
		return this.done.stream()
			.filter((action) -> action.since().equals(stored.since()))
			.flatMap(Done::command)
			.anyMatch(stored::isSame);
	}

	/**
	 * The records that a command has ended on one instance.
	 *
	 * @param hasTakenOver whether the instance got one of the command's partitions only
	 * after the command was given, so that a former owner may have ended further records
	 */
	public record Count(long records, boolean hasTakenOver) {

	}

	/**
	 * An action on one key, for instances that no longer find it in the store.
	 *
	 * @param text the {@link KeyCommand#text() text} of its command
	 */
	public record Done(String text, Instant since, String by, String reason) {

		/** The command as it was stored, or nothing if the report is damaged. */
		public Stream<Command> command() {
			KeyCommand command = KeyCommand.parse(this.text);
			return (command != null) ? Stream.of(command.command(this.since, this.by, this.reason)) : Stream.empty();
		}

	}

}
