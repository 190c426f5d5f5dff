package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.control.browse.scan.BrowseException;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.internal.control.browse.scan.Scan;
import io.queuestarter.internal.engine.admission.EndedRecords;
import io.queuestarter.internal.engine.admission.KeyDirective;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.consumer.snapshot.KeyWatch;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.deferred.PartyRule;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * One part of an action on all failing keys (ADR 19): some keys of one partition. The
 * failing record of each key is its {@link KeyCommand sample}, and its first covered
 * record. A part that has ended stays stored without samples, as its result.
 *
 * @param planMillis the time of the plan, and the latest for which a covered record may
 * be scheduled
 * @param number tells the parts of a plan apart
 * @param latestMillis the latest timestamp of a covered record
 * @param keys number of its keys in the plan
 * @param finished how many of them are finished, and so have no sample
 * @param samples ascending offsets
 */
public record FailingKeysCommand(KeyOutcome outcome, TopicPartition partition, long planMillis, int number,
		long lastOffset, long latestMillis, int keys, int finished, List<Long> samples) implements KeysCommand {

	/** The start of the target of each part. */
	public static final String TARGET = "/failing-keys/";

	/** So few that a part fits into 1,024 characters of metadata. */
	static final int MAX_KEYS = 300;

	/** Samples that are further apart are read separately. */
	private static final int SCAN_SPAN = 1_000;

	private static final Pattern TEXT = Pattern
		.compile(TARGET + "([\\w.-]+)-(\\d+)@(\\d+)-(\\d+)/(\\d+)_(\\d+)_(\\d+)_(\\d+)_([\\w-]*)");

	/** Returns null for any other command. */
	public static @Nullable FailingKeysCommand of(Command command) {
		KeyOutcome outcome = command.action().keyOutcome();
		return (outcome != null) ? parse(outcome, command.target() + command.value()) : null;
	}

	/** For a command that is known to be one. */
	public static FailingKeysCommand required(Command command) {
		return Objects.requireNonNull(of(command));
	}

	/** Returns null unless the text is the result of {@link #text()}. */
	public static @Nullable FailingKeysCommand parse(KeyOutcome outcome, String text) {
		Matcher parts = TEXT.matcher(text);
		try {
			return !parts.matches() ? null : new FailingKeysCommand(outcome,
					new TopicPartition(parts.group(1), Integer.parseInt(parts.group(2))),
					Long.parseLong(parts.group(3)), Integer.parseInt(parts.group(4)), Long.parseLong(parts.group(5)),
					Long.parseLong(parts.group(6)), Integer.parseInt(parts.group(7)), Integer.parseInt(parts.group(8)),
					OffsetsText.read(parts.group(9)));
		}
		catch (IllegalArgumentException ex) {
			return null;
		}
	}

	/** The text for the id of a plan, without the outcome. */
	public String text() {
		return target() + value();
	}

	private String target() {
		return TARGET + this.partition + "@" + this.planMillis + "-" + this.number + "/";
	}

	private String value() {
		return this.lastOffset + "_" + this.latestMillis + "_" + this.keys + "_" + this.finished + "_"
				+ OffsetsText.write(this.samples);
	}

	public Command command(Instant since, String by, String reason) {
		return new Command(Command.Action.of(this.outcome), target(), since, null, by, reason, value());
	}

	public boolean hasEnded() {
		return this.samples.isEmpty();
	}

	/** The result of this part, once it has finished some of its remaining keys. */
	FailingKeysCommand ended(int count) {
		return with(count, List.of());
	}

	/**
	 * Spares the keys whose failing record has ended since the plan. The group's commit
	 * tells that even while the partition moves. May wait for the broker.
	 */
	public FailingKeysCommand withoutRecovered(Queue queue, @Nullable OffsetAndMetadata commit) {
		if (commit == null) {
			return this;
		}
		AckedSet acked = AckedSetCodec.decode(commit.offset(), commit.metadata()).orElse(AckedSet.EMPTY);
		Set<Long> ended = this.samples.stream()
			.filter((offset) -> offset < commit.offset() || acked.settled().contains(offset))
			.collect(Collectors.toCollection(HashSet::new));
		// A commit lists the records of a deferred key as settled, so only a sample's
		// key tells whether it has ended. If the sample is deleted, the owner decides.
		NavigableSet<Long> unknown = ended.stream()
			.filter((offset) -> acked.deferred().stream().anyMatch((key) -> key.from() <= offset))
			.collect(Collectors.toCollection(TreeSet::new));
		ended.removeAll(unknown);
		if (!unknown.isEmpty()) {
			try (LetterScanner scanner = LetterScanner.open(ReadAccess.of(queue), queue.time()::nanoTime)) {
				read(unknown, scanner, (sample) -> {
					if (!isDeferred(sample, acked)) {
						ended.add(sample.offset());
					}
				});
			}
		}
		return with(ended.size(), this.samples.stream().filter((offset) -> !ended.contains(offset)).toList());
	}

	static boolean isDeferred(ConsumerRecord<byte[], byte[]> sample, AckedSet acked) {
		long digest = Digests.ofKey(sample.key());
		return PartyRule.isCovered(acked, sample)
				|| (!Schedule.hasHeader(sample) && acked.covers(digest, sample.offset()));
	}

	private FailingKeysCommand with(int moreFinished, List<Long> remaining) {
		return new FailingKeysCommand(this.outcome, this.partition, this.planMillis, this.number, this.lastOffset,
				this.latestMillis, this.keys, this.finished + moreFinished, remaining);
	}

	@Override
	public String describe(Command stored) {
		return Text
			.oneLine("all failing keys " + this.outcome.pastTense() + " by " + stored.by() + ": " + stored.reason());
	}

	/** The first owner has the samples in memory, even if compaction has deleted them. */
	@Override
	public List<KeyDirective> directives(Queue queue, Command stored, String topicId, EndedRecords ended,
			LetterScanner scanner) {
		List<KeyDirective> directives = new ArrayList<>();
		NavigableSet<Long> unknown = new TreeSet<>(this.samples);
		OpenRecords records = queue.recordsOf(this.partition);
		for (Delivery first : (records != null) ? KeyWatch.failingIn(records) : List.<Delivery>of()) {
			if (first.polled().timestamp() <= this.latestMillis && unknown.remove(first.offset())) {
				directives.add(directive(stored, topicId, ended, Objects.requireNonNull(first.polled().orderKey()),
						first.context().lane(), first.offset()));
			}
		}
		read(unknown, scanner,
				(sample) -> directives
					.add(directive(stored, topicId, ended, DeliveryOrder.keyOf(this.partition, sample.key()),
							queue.settings().lanes().rules().of(sample.headers()).lane(), sample.offset())));
		return directives;
	}

	private KeyDirective directive(Command stored, String topicId, EndedRecords ended, Object orderKey, String lane,
			long firstOffset) {
		return new KeyDirective(this.partition, topicId, orderKey, lane, firstOffset, this.lastOffset,
				this.latestMillis, this.planMillis, this.outcome, stored.operatorAction(), describe(stored), ended);
	}

	private void read(NavigableSet<Long> unread, LetterScanner scanner,
			Consumer<ConsumerRecord<byte[], byte[]>> visitor) {
		if (!unread.isEmpty()) {
			LogSpan log = Objects
				.requireNonNull(scanner.spans(List.of(this.partition), READ_TIMEOUT).get(this.partition));
			unread.removeIf((offset) -> !log.contains(offset));
		}
		while (!unread.isEmpty()) {
			long first = unread.first();
			LogSpan span = new LogSpan(first, unread.headSet(first + SCAN_SPAN).last() + 1);
			Scan scan = scanner.read(Map.of(this.partition, span), READ_TIMEOUT, (letter) -> {
				ConsumerRecord<byte[], byte[]> record = letter.record();
				if (unread.contains(record.offset()) && record.timestamp() <= this.latestMillis) {
					visitor.accept(record);
				}
			});
			long next = scan.next().getOrDefault(this.partition, first);
			if (next <= first) {
				throw new BrowseException(this.partition + "@" + first + " could not be read before the timeout", null);
			}
			unread.headSet(next).clear();
		}
	}

}
