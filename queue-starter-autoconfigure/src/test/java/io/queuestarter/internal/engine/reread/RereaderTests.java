package io.queuestarter.internal.engine.reread;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.step.PollStep;
import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.withSettings;

/**
 * Two partitions with 1,000 records of 10 KB each. A poll returns ten offsets of each.
 */
class RereaderTests {

	private static final TopicPartition ONE = new TopicPartition("trips", 0);

	private static final TopicPartition TWO = new TopicPartition("trips", 1);

	private static final byte[] VALUE = new byte[10_000];

	private final ManualClock clock = new ManualClock();

	private final Map<TopicPartition, Log> logs = Map.of(ONE, new Log(), TWO, new Log());

	private final List<LogConsumer> consumers = new ArrayList<>();

	private final List<Readers.Purpose> purposes = new ArrayList<>();

	private final List<OffsetAndMetadata> seeks = new ArrayList<>();

	private final Client keys = new Client("keys");

	private final Client gaps = new Client("gaps");

	private long maxDeclinedBytes = Long.MAX_VALUE;

	private String waiting;

	private final Rereader reader = new Rereader(List.of(this.keys, this.gaps), (purpose) -> {
		this.purposes.add(purpose);
		this.consumers.add(new LogConsumer());
		return this.consumers.get(this.consumers.size() - 1);
	}, () -> this.maxDeclinedBytes, (subject, error) -> this.waiting = (error != null) ? subject : null, this.clock);

	@Test
	void consumerExistsOnlyWhileAClientHasRecordsInTheLog() {
		run(5);
		assertThat(this.consumers).isEmpty();

		Span span = this.keys.want(ONE, 5, 25);
		run(5);

		assertThat(span.taken).isEqualTo(offsets(5, 25));
		assertThat(this.consumers).singleElement().matches(MockConsumer::closed);
		assertThat(this.reader.nanosUntilDue(this.clock.nanoTime())).isEqualTo(PollStep.NO_DEADLINE);
	}

	@Test
	void clientsTakeTurnsInOnePartition() {
		Span early = this.keys.want(ONE, 0, 1_000);
		Span late = this.gaps.want(ONE, 600, 1_000);

		run(42);
		assertThat(early.taken).hasSize(210);
		assertThat(late.taken).hasSize(210);
		run(100);

		assertThat(early.taken).isEqualTo(offsets(0, 1_000));
		assertThat(late.taken).isEqualTo(offsets(600, 1_000));
	}

	@Test
	void clientWithoutARivalSeeksOnce() {
		Span span = this.keys.want(ONE, 0, 1_000);

		for (int round = 0; round < 100; round++) {
			span.room = 13;
			run(3);
		}

		assertThat(span.taken).isEqualTo(offsets(0, 1_000));
		assertThat(this.seeks).hasSize(1);
	}

	@Test
	void clientThatDeclinesDelaysNoOtherAndIsNotFetchedFor() {
		Span slow = this.keys.want(ONE, 0, 1_000);
		slow.room = 3;
		Span fast = this.gaps.want(ONE, 900, 1_000);

		run(20);
		assertThat(fast.taken).hasSize(100);
		assertThat(this.logs.get(ONE).fetches).isEqualTo(11);
		slow.room = 3;
		run(1);

		assertThat(slow.taken).isEqualTo(offsets(0, 6));
	}

	@Test
	void partitionWithoutALeaderDelaysNoOther() {
		this.logs.get(ONE).hasLeader = false;
		Span stuck = this.keys.want(ONE, 0, 100);
		Span healthy = this.keys.want(TWO, 0, 100);

		run(10);
		assertThat(healthy.taken).hasSize(100);
		run(200);
		assertThat(this.reader.nanosUntilDue(this.clock.nanoTime())).isGreaterThan(PollStep.SOON_NANOS);
		this.logs.get(ONE).hasLeader = true;
		run(10);

		assertThat(stuck.taken).isEqualTo(offsets(0, 100));
	}

	@Test
	void declinedRecordsBeyondTheBudgetAreFetchedAgain() {
		this.maxDeclinedBytes = 50_000;
		List<Span> spans = List.of(this.keys.want(ONE, 0, 6), this.keys.want(TWO, 0, 6));

		for (int round = 0; round < 2; round++) {
			spans.forEach((span) -> span.room = 3);
			run(2);
		}

		assertThat(spans).allSatisfy((span) -> assertThat(span.taken).isEqualTo(offsets(0, 6)));
		assertThat(this.seeks).extracting(OffsetAndMetadata::offset).containsExactly(0L, 0L, 3L);
	}

	@Test
	void retentionIsReportedOnceAndOnlyUpToTheLogStart() {
		this.logs.get(ONE).start = 40;
		this.logs.get(ONE).offsets.headSet(45L).clear();
		Span span = this.keys.want(ONE, 10, 60);

		run(5);

		assertThat(span.events).containsExactly("deleted 10 to 40");
		assertThat(span.taken).isEqualTo(offsets(45, 60));
	}

	@Test
	void retentionOfTheWholeLogIsReported() {
		this.logs.get(ONE).start = 1_000;
		this.logs.get(ONE).offsets.clear();
		Span span = this.keys.want(ONE, 10, 60);

		run(2);

		assertThat(span.events).containsExactly("deleted 10 to 1000");
		assertThat(this.keys.partitionsToRead()).isEmpty();
	}

	@Test
	void compactionIsNoRetention() {
		this.logs.get(ONE).offsets.removeIf((offset) -> offset % 7 != 0);
		Span span = this.keys.want(ONE, 1, 30);

		run(5);

		assertThat(span.taken).containsExactly(7L, 14L, 21L, 28L);
		assertThat(span.events).isEmpty();
	}

	@Test
	void abortedTransactionAtTheEndIsPassedEvenIfTheLogStartIsUnknown() {
		this.logs.get(ONE).offsets.tailSet(955L).clear();
		this.logs.get(ONE).tellsStart = false;
		Span span = this.keys.want(ONE, 950, 1_000);

		run(6);

		assertThat(span.taken).isEqualTo(offsets(950, 955));
		assertThat(span.events).isEmpty();
		assertThat(this.keys.partitionsToRead()).isEmpty();
	}

	@Test
	void truncationEndsThePassAndOffersNoRecord() {
		Span span = this.keys.want(ONE, 100, 1_000);
		run(2);
		this.consumers.get(0).positions.put(ONE, 110L);

		run(50);

		assertThat(span.events).containsExactly("truncated at 110");
		assertThat(span.taken).isEqualTo(offsets(100, 120));
	}

	@Test
	void newLeaderEpochDiscardsWhatWasFetchedAhead() {
		Span span = this.keys.want(ONE, 0, 1_000);
		span.room = 3;
		run(2);

		given(span.range.leaderEpoch()).willReturn(4);
		span.room = 3;
		run(1);

		assertThat(this.seeks).containsExactly(new OffsetAndMetadata(0, Optional.of(0), ""),
				new OffsetAndMetadata(3, Optional.of(4), ""));
	}

	@Test
	void largeFetchesReplaceTheConsumerAndSkipNoRecord() {
		this.gaps.needsLargeFetches = true;
		Span first = this.keys.want(ONE, 0, 100);
		run(3);

		Span second = this.gaps.want(TWO, 0, 100);
		run(12);

		assertThat(this.purposes).containsExactly(Readers.Purpose.REREAD, Readers.Purpose.BACKLOG);
		assertThat(List.of(first, second)).allSatisfy((span) -> assertThat(span.taken).isEqualTo(offsets(0, 100)));
	}

	@Test
	void partitionThatAlwaysFailsIsReportedAndStopsNoOther() {
		this.logs.get(ONE).isCorrupt = true;
		Span failing = this.keys.want(ONE, 0, 1_000);
		Span healthy = this.gaps.want(TWO, 0, 1_000);

		run(90);
		assertThat(this.waiting).isEqualTo("keys and gaps");
		assertThat(this.consumers).singleElement().matches(MockConsumer::closed);
		run(900);
		assertThat(healthy.taken).isEqualTo(offsets(0, 1_000));
		assertThat(this.waiting).isEqualTo("keys");
		this.logs.get(ONE).isCorrupt = false;
		failing.room = 100;
		run(400);

		assertThat(failing.taken).isEqualTo(offsets(0, 100));
		assertThat(this.waiting).isNull();
	}

	/** Otherwise the polled offsets would look like a hole that compaction has left. */
	@Test
	void errorAfterAPollSkipsNoRecord() {
		this.logs.get(ONE).start = 5;
		Span first = this.keys.want(ONE, 0, 100);
		Span second = this.keys.want(TWO, 0, 100);
		this.logs.get(ONE).startError = new OutOfMemoryError();
		assertThatExceptionOfType(OutOfMemoryError.class).isThrownBy(() -> run(1));

		this.logs.get(ONE).startError = null;
		run(20);
		assertThat(first.taken).isEqualTo(offsets(5, 100));
		assertThat(second.taken).isEqualTo(offsets(0, 100));
	}

	@Test
	void passThatThrowsGetsItsRecordAgain() {
		Span span = this.keys.want(ONE, 0, 100);
		span.error = new IllegalStateException();
		assertThatIllegalStateException().isThrownBy(() -> run(1));

		span.error = null;
		run(20);
		assertThat(span.taken).isEqualTo(offsets(0, 100));
	}

	@ParameterizedTest
	@CsvSource({ "40,1,5", "400,2,2" })
	void onlyAShortDistanceInBytesIsReadThrough(long next, int seeks, int fetches) {
		Span span = this.keys.want(ONE, 0, next + 10);
		run(1);
		span.next = next;
		run(50);

		assertThat(span.taken).hasSize(20);
		assertThat(this.seeks).hasSize(seeks);
		assertThat(this.logs.get(ONE).fetches).isEqualTo(fetches);
	}

	private void run(int times) {
		for (int left = times; left > 0; left--) {
			this.reader.run(this.clock.nanoTime());
			this.clock.advance(Duration.ofMillis(10));
		}
	}

	private static List<Long> offsets(long from, long to) {
		return LongStream.range(from, to).boxed().toList();
	}

	private static final class Log {

		final NavigableSet<Long> offsets = new TreeSet<>(offsets(0, 1_000));

		long start;

		boolean hasLeader = true;

		boolean tellsStart = true;

		boolean isCorrupt;

		Error startError;

		int fetches;

	}

	private final class LogConsumer extends MockConsumer<byte[], byte[]> {

		final Map<TopicPartition, Long> positions = new HashMap<>();

		LogConsumer() {
			super("earliest");
		}

		@Override
		public void seek(TopicPartition partition, OffsetAndMetadata offset) {
			RereaderTests.this.seeks.add(offset);
			this.positions.put(partition, offset.offset());
		}

		@Override
		public long position(TopicPartition partition, Duration timeout) {
			return this.positions.get(partition);
		}

		@Override
		public Map<TopicPartition, Long> beginningOffsets(Collection<TopicPartition> partitions, Duration timeout) {
			TopicPartition partition = partitions.iterator().next();
			if (RereaderTests.this.logs.get(partition).startError != null) {
				throw RereaderTests.this.logs.get(partition).startError;
			}
			if (!RereaderTests.this.logs.get(partition).tellsStart) {
				throw new TimeoutException("No answer");
			}
			return Map.of(partition, RereaderTests.this.logs.get(partition).start);
		}

		@Override
		@SuppressWarnings({ "deprecation", "removal" })
		public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
			Set<TopicPartition> fetched = new HashSet<>(assignment());
			fetched.removeIf((each) -> paused().contains(each) || !RereaderTests.this.logs.get(each).hasLeader);
			Map<TopicPartition, List<ConsumerRecord<byte[], byte[]>>> records = new HashMap<>();
			for (TopicPartition partition : fetched) {
				Log log = RereaderTests.this.logs.get(partition);
				if (log.isCorrupt) {
					throw new KafkaException("Corrupt");
				}
				long from = Math.max(log.start, this.positions.get(partition));
				long to = Math.min(from + 10, 1_000);
				records.put(partition,
						log.offsets.subSet(from, to)
							.stream()
							.map((offset) -> new ConsumerRecord<>("trips", partition.partition(), offset, 0,
									TimestampType.CREATE_TIME, 0, VALUE.length, new byte[0], VALUE, new RecordHeaders(),
									Optional.empty()))
							.toList());
				this.positions.put(partition, to);
				log.fetches++;
			}
			return new ConsumerRecords<>(records);
		}

	}

	private static final class Client implements RereadClient {

		final String subject;

		final Map<TopicPartition, Span> spans = new LinkedHashMap<>();

		boolean needsLargeFetches;

		Client(String subject) {
			this.subject = subject;
		}

		Span want(TopicPartition partition, long from, long to) {
			return this.spans.computeIfAbsent(partition, (same) -> new Span(from, to));
		}

		@Override
		public String subject() {
			return this.subject;
		}

		@Override
		public Collection<TopicPartition> partitionsToRead() {
			this.spans.values().removeIf((span) -> span.next >= span.to);
			return this.spans.keySet();
		}

		@Override
		public Pass nextPass(TopicPartition partition) {
			Span span = this.spans.get(partition);
			return (span != null && span.position() != Pass.OVER) ? span : null;
		}

		@Override
		public boolean needsLargeFetches() {
			return this.needsLargeFetches;
		}

	}

	private static final class Span implements Pass {

		final PartitionRange range = mock(PartitionRange.class, withSettings().stubOnly());

		final List<Long> taken = new ArrayList<>();

		final List<String> events = new ArrayList<>();

		final long to;

		long next;

		int room = Integer.MAX_VALUE;

		RuntimeException error;

		Span(long from, long to) {
			this.next = from;
			this.to = to;
		}

		@Override
		public PartitionRange range() {
			return this.range;
		}

		@Override
		public long position() {
			return (this.next < this.to && this.room > 0) ? this.next : OVER;
		}

		@Override
		public int epochToCheck() {
			return this.range.leaderEpoch();
		}

		@Override
		public void read(long from, Deque<ConsumerRecord<byte[], byte[]>> records, long end, long nowNanos) {
			if (this.error != null) {
				records.remove();
				throw this.error;
			}
			for (; this.room > 0 && !records.isEmpty() && records.element().offset() < this.to; this.room--) {
				this.taken.add(records.remove().offset());
			}
			this.next = records.isEmpty() ? end : records.element().offset();
		}

		@Override
		public void deleted(long from, long logStart) {
			this.events.add("deleted " + from + " to " + logStart);
		}

		@Override
		public void truncated(long offset) {
			this.events.add("truncated at " + offset);
		}

	}

}
