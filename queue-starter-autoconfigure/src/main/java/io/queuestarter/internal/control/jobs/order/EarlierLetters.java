package io.queuestarter.internal.control.jobs.order;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.resolved.LetterLogs;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.jobs.order.OwnerAnswers.Position;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The unresolved letters that a job leaves behind, although it has later letters of their
 * keys. Running those would supersede them. <em>Not thread-safe.</em>
 */
final class EarlierLetters {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final Queue queue;

	private final Predicate<DeadLetter> isLeftBehind;

	private final Function<DeadLetter, @Nullable KeyedLetter> describe;

	private final Map<KeyedLetter.Key, OfKey> keys = new HashMap<>();

	private final LogCursor cursor = new LogCursor();

	private @Nullable Map<TopicPartition, LetterLog> logs;

	private int count;

	/**
	 * Begins without a letter.
	 * @param isLeftBehind whether another job could merge a letter, but this one does not
	 */
	EarlierLetters(Queue queue, Predicate<DeadLetter> isLeftBehind,
			Function<DeadLetter, @Nullable KeyedLetter> describe) {
		this.queue = queue;
		this.isLeftBehind = isLeftBehind;
		this.describe = describe;
	}

	/** Adds a letter of the job. Call it before {@link #read}. */
	void watch(KeyedLetter letter) {
		OfKey known = this.keys.computeIfAbsent(letter.key(), (key) -> new OfKey(letter));
		known.newest = known.newest.isBefore(letter) ? letter : known.newest;
	}

	/**
	 * Continues one pass over the unresolved letters. Waits for the broker.
	 * @param found gets each earlier letter
	 * @return whether the pass is complete
	 */
	boolean read(LetterScanner scanner, Deadline deadline, Consumer<KeyedLetter> found) {
		if (this.logs == null) {
			LetterSource source = LetterSource.of(this.queue);
			this.logs = new LetterLogs(source.access(), List.of(source), TIMEOUT, false).of(source, () -> scanner);
			this.logs.forEach((partition, log) -> this.cursor.extend(partition, log.firstUnresolved(), log.span()));
		}
		Map<TopicPartition, LetterLog> known = this.logs;
		return this.cursor.read(scanner, deadline, (letter) -> {
			KeyedLetter keyed = this.describe.apply(letter);
			OfKey ofKey = (keyed != null) ? this.keys.get(keyed.key()) : null;
			LetterLog log = known.get(letter.partition());
			if (keyed != null && ofKey != null && log != null && keyed.isBefore(ofKey.newest)
					&& this.count < LaterRecords.MAX_LETTERS && !log.resolved().contains(letter.offset())
					&& this.isLeftBehind.test(letter)) {
				this.count++;
				ofKey.earlier.add(new Earlier(Position.of(letter), keyed));
				found.accept(keyed);
			}
		});
	}

	/** Those that come before a letter of the job, in the order of their topic. */
	Stream<Earlier> before(KeyedLetter letter) {
		OfKey ofKey = this.keys.get(letter.key());
		return (ofKey != null) ? ofKey.earlier.stream().filter((other) -> other.keyed().isBefore(letter))
				: Stream.empty();
	}

	long scanned() {
		return this.cursor.scanned();
	}

	long left() {
		return this.cursor.left();
	}

	record Earlier(Position position, KeyedLetter keyed) {
	}

	private static final class OfKey {

		private final List<Earlier> earlier = new ArrayList<>(0);

		private KeyedLetter newest;

		OfKey(KeyedLetter newest) {
			this.newest = newest;
		}

	}

}
