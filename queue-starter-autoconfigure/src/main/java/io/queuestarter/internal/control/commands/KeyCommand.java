package io.queuestarter.internal.control.commands;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.engine.admission.EndedRecords;
import io.queuestarter.internal.engine.admission.KeyDirective;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * A command to skip or dead-letter the records of one key. It does not hold the key,
 * which may be secret or long, but the offset of a <em>sample</em>: a record from which
 * each instance reads key and lane. The sample is the last record that the plan has
 * found, so retention and compaction delete it no earlier than the others.
 *
 * @param sampleTimestamp tells the sample from a later record with the same offset
 * @param latestMillis the latest timestamp of a covered record, and the latest time for
 * which it may be scheduled
 */
public record KeyCommand(KeyOutcome outcome, TopicPartition partition, long firstOffset, long lastOffset,
		long sampleOffset, long sampleTimestamp, long latestMillis) implements KeysCommand {

	private static final Pattern TEXT = Pattern.compile(
			"/key/([\\w.-]+)-(\\d{1,9})@(\\d{1,18})-(\\d{1,18})/(skip|dead-letter)_(\\d{1,18})_(-?\\d{1,19})_(\\d{1,19})");

	/** Returns null for any other command. */
	public static @Nullable KeyCommand of(Command command) {
		KeyOutcome outcome = command.action().keyOutcome();
		return (outcome != null) ? parse(command.target() + outcome.id() + "_" + command.value()) : null;
	}

	/** For a command that is known to be one. */
	public static KeyCommand required(Command command) {
		return Objects.requireNonNull(of(command));
	}

	/** Returns null unless the text is the result of {@link #text()}. */
	public static @Nullable KeyCommand parse(String text) {
		Matcher parts = TEXT.matcher(text);
		try {
			return !parts.matches() ? null : new KeyCommand(
					parts.group(5).equals(KeyOutcome.SKIP.id()) ? KeyOutcome.SKIP : KeyOutcome.DEAD_LETTER,
					new TopicPartition(parts.group(1), Integer.parseInt(parts.group(2))),
					Long.parseLong(parts.group(3)), Long.parseLong(parts.group(4)), Long.parseLong(parts.group(6)),
					Long.parseLong(parts.group(7)), Long.parseLong(parts.group(8)));
		}
		catch (NumberFormatException ex) {
			return null;
		}
	}

	/** The text for the id of a plan. */
	public String text() {
		return target() + this.outcome.id() + "_" + value();
	}

	/** The offsets for operators, such as {@code entries-1@15-44}. */
	public String range() {
		return this.partition + "@" + this.firstOffset + "-" + this.lastOffset;
	}

	public String target() {
		return "/key/" + range() + "/";
	}

	private String value() {
		return this.sampleOffset + "_" + this.sampleTimestamp + "_" + this.latestMillis;
	}

	/**
	 * It never expires, because its records may stay unread for any time, and would then
	 * run. The owner removes it when it is done.
	 */
	public Command command(Instant now, String by, String reason) {
		Instant since = now.truncatedTo(ChronoUnit.MILLIS);
		return new Command(Command.Action.of(this.outcome), target(), since, null, by, reason, value());
	}

	/**
	 * Reads the sample. Returns null if it is deleted. Waits for the broker.
	 * @throws BrowseException if the broker did not answer in time, or refused
	 */
	public @Nullable ConsumerRecord<byte[], byte[]> readSample(LetterScanner scanner, Duration timeout) {
		ConsumerRecord<byte[], byte[]> record = scanner.record(this.partition, this.sampleOffset, timeout);
		return (record != null && record.timestamp() == this.sampleTimestamp) ? record : null;
	}

	@Override
	public List<KeyDirective> directives(Queue queue, Command stored, String topicId, EndedRecords ended,
			LetterScanner scanner) {
		ConsumerRecord<byte[], byte[]> sample = readSample(scanner, READ_TIMEOUT);
		if (sample == null) {
			return List.of();
		}
		return List.of(new KeyDirective(this.partition, topicId, DeliveryOrder.keyOf(this.partition, sample.key()),
				queue.settings().lanes().rules().of(sample.headers()).lane(), this.firstOffset, this.lastOffset,
				this.latestMillis, this.latestMillis, this.outcome, stored.operatorAction(), describe(stored), ended));
	}

	@Override
	public String describe(Command stored) {
		return Text.oneLine("records of one key in " + range() + " " + this.outcome.pastTense() + " by " + stored.by()
				+ ": " + stored.reason());
	}

}
