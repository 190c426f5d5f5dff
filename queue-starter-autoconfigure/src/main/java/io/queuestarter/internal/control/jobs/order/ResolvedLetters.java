package io.queuestarter.internal.control.jobs.order;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.resolved.LetterLogs;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The resolved letters of later records. Nothing stores whether a letter was purged or
 * merged, but a merge in an ordered queue leaves a copy in the side topic. So a letter
 * without a copy has not run, if the side topic reaches back to it. Otherwise it counts
 * as finished. <em>Not thread-safe.</em>
 */
final class ResolvedLetters {

	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	private final Queue queue;

	private final KeyHistories histories;

	private final Map<TopicPartition, LetterLog> logs;

	/** For each side partition, the time since which it has all copies. */
	private final Map<TopicPartition, Long> completeSince = new HashMap<>();

	/** Those beyond the reach of the side topic. */
	private final List<Letter> letters = new ArrayList<>();

	/** Call it before the end of the side topic is read. Waits for the broker. */
	ResolvedLetters(Queue queue, KeyHistories histories, LetterScanner scanner) {
		this.queue = queue;
		this.histories = histories;
		LetterSource source = LetterSource.of(queue);
		this.logs = new LetterLogs(source.access(), List.of(source), TIMEOUT, false).of(source, () -> scanner);
	}

	/** Finds out how far the side partitions reach back. Waits for the broker. */
	void noteSideTopics(Map<TopicPartition, LogSpan> spans, LetterScanner scanner) {
		spans.forEach((partition, span) -> this.completeSince.put(partition,
				(span.start() == 0) ? Long.MIN_VALUE : retainedSince(partition, span, scanner)));
	}

	private long retainedSince(TopicPartition partition, LogSpan span, LetterScanner scanner) {
		TopicAdmin admin = this.queue.cluster().topics();
		Config config = admin.configs(List.of(admin.state(partition.topic()))).get(partition.topic());
		TopicRetention retention = (config != null) ? TopicRetention.of(config) : null;
		AtomicLong since = new AtomicLong(Long.MAX_VALUE);
		if (retention != null && retention.time() != null && retention.bytes() == null) {
			since.set(this.queue.time().brokerNow().minus(retention.time()).toEpochMilli());
		}
		scanner.scan(Map.of(partition, span), TIMEOUT, (first) -> {
			since.accumulateAndGet(first.record().timestamp(), Math::min);
			return false;
		});
		return since.get();
	}

	/** Adds the letter of a later record, if it is resolved. */
	void add(DeadLetter letter) {
		LetterLog log = this.logs.get(letter.partition());
		if (log == null || !log.resolved().contains(letter.offset())) {
			return;
		}
		KeyedLetter keyed = Objects.requireNonNull(this.histories.describe(letter.record()));
		TopicPartition side = LaterRecords.sideOf(this.queue, Origin.ofCopy(letter.record()));
		if (side == null || letter.record().timestamp() <= this.completeSince.getOrDefault(side, Long.MAX_VALUE)) {
			this.letters.add(new Letter(keyed, KeyHistories.Run.ofCopy(letter)));
		}
	}

	/** Call it once, after the side topic has been read. */
	void addThoseThatMayHaveRun() {
		for (Letter letter : this.letters) {
			if (!this.histories.hasTrace(letter.run())) {
				this.histories.addFinished(letter.keyed());
			}
		}
		this.letters.clear();
	}

	private record Letter(KeyedLetter keyed, KeyHistories.Run run) {
	}

}
