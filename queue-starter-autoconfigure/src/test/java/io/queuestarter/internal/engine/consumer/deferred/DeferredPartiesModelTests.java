package io.queuestarter.internal.engine.consumer.deferred;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.consumer.intake.IntakeCounts;
import io.queuestarter.internal.engine.consumer.intake.IntakeLimits;
import io.queuestarter.internal.engine.consumer.intake.LaneSorter;
import io.queuestarter.internal.engine.consumer.intake.OwnedPartition;
import io.queuestarter.internal.engine.deferred.BacklogTable;
import io.queuestarter.internal.engine.deferred.DeferredParties;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.deferred.KeyBudget;
import io.queuestarter.internal.engine.deferred.PartyRule;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.reread.Pass;
import io.queuestarter.internal.engine.room.BacklogStrategies;
import io.queuestarter.testkit.Effort;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * One side partition and its successive owners, with the real intake, ledger and codec. A
 * seed draws each step, and records finish in any order. No commit calls an unfinished
 * record finished, and an orderly change of owner repeats nothing.
 */
@Tag("slow")
@Tag("simulation")
class DeferredPartiesModelTests {

	private static final TopicPartition ID = new TopicPartition("trips-billing-retry", 0);

	private static final List<List<String>> RULES = List.of(List.of("tenant"), List.of("region"), List.of());

	@ParameterizedTest
	@EnumSource
	void nothingIsLostOrRunsTwice(Fault fault) {
		long first = Long.getLong("queue.seed", 0);
		int inherited = 0;
		for (long seed = first; seed < first + Effort.of(40, 3_000); seed++) {
			Model model = new Model(seed, fault);
			try {
				IntStream.range(0, 300).forEach((step) -> model.step());
				model.finish();
			}
			catch (AssertionError | RuntimeException ex) {
				throw new AssertionError("-Dqueue.seed=" + seed + ": " + ex.getMessage(), ex);
			}
			inherited += model.inherited;
		}
		assertThat(inherited).isGreaterThan(100);
	}

	enum Fault {

		REBALANCE, OTHER_HEADER, CRASH, SMALLER_METADATA, TRUNCATION

	}

	private static final class Model {

		private final SplittableRandom random;

		private final Fault fault;

		private final NavigableMap<Long, ConsumerRecord<byte[], byte[]>> log = new TreeMap<>();

		private final Map<ConsumerRecord<byte[], byte[]>, Integer> runs = new IdentityHashMap<>();

		private OffsetAndMetadata commit = new OffsetAndMetadata(0);

		private List<String> headers = RULES.get(0);

		private Intake intake;

		private long position;

		private long end;

		private int epoch;

		private long nanos;

		private int inherited;

		Model(long seed, Fault fault) {
			this.random = new SplittableRandom(seed);
			this.fault = fault;
			append(60);
			takeOver();
		}

		void step() {
			switch (this.random.nextInt(20)) {
				case 0 -> append(1 + this.random.nextInt(30));
				case 1, 2, 3 -> poll(1 + this.random.nextInt(40));
				case 4, 5, 6 -> sweep(1 + this.random.nextInt(30));
				case 7, 8 -> parties()
					.ifPresent((parties) -> parties.deferWhile(() -> this.random.nextInt(4) > 0, (last) -> true));
				case 9 -> Optional.ofNullable(this.intake.strategies().tableOf(ID))
					.ifPresent((table) -> table.setBytes(this.random.nextInt(4) * 5_000L));
				case 10, 11, 12 -> dispatch();
				case 13, 14 -> this.commit = checkedCommit();
				case 15 -> {
					if (this.random.nextInt(3) == 0) {
						inject();
					}
				}
				default -> finish(1 + this.random.nextInt(3));
			}
		}

		private void append(int count) {
			for (int left = count; left > 0; left--) {
				this.end += (this.random.nextInt(8) == 0) ? this.random.nextInt(200) : 0;
				RecordHeaders names = new RecordHeaders();
				names.add("tenant", new byte[] { (byte) ('a' + this.random.nextInt(3)) });
				names.add("region", new byte[] { (byte) ('a' + this.random.nextInt(2)) });
				this.log.put(this.end, new ConsumerRecord<>(ID.topic(), 0, this.end++, 0, TimestampType.CREATE_TIME, 0,
						0, null, new byte[0], names, Optional.of(this.epoch)));
			}
		}

		private void inject() {
			switch (this.fault) {
				case REBALANCE, OTHER_HEADER, SMALLER_METADATA -> {
					if (this.fault == Fault.SMALLER_METADATA) {
						this.intake.limitCommits(30 + this.random.nextInt(150));
					}
					ranges().forEachOutstanding(Delivery::release);
					this.commit = checkedCommit();
					this.headers = RULES.get((this.fault == Fault.REBALANCE) ? 0 : this.random.nextInt(5) / 2);
				}
				case TRUNCATION -> truncate();
				case CRASH -> this.headers = RULES.get(this.random.nextInt(2));
			}
			takeOver();
		}

		/** A new leader lacks the newest records, and gets others at their offsets. */
		private void truncate() {
			if (this.commit.leaderEpoch().isPresent()) {
				long oldEnd = this.end;
				this.end = this.random.nextLong(Math.max(1, oldEnd - 1_000), oldEnd + 1);
				this.log.tailMap(this.end).clear();
				this.epoch++;
				while (this.end <= oldEnd) {
					append(1);
				}
			}
		}

		private void takeOver() {
			// No worker starts, because the model chooses which record finishes.
			Dispatcher<Delivery> dispatcher = new Dispatcher<>(1, 0, (worker) -> {
			}, (delivery, slot) -> true, () -> {
			});
			this.intake = new Intake(new IntakeLimits(10_000, 10_000, 10_000_000, 10_000, 10_000_000),
					(topic) -> TopicRole.side("trips"), new LaneSorter(dispatcher), new ByteBudget(10_000_000, () -> {
					}), new IntakeCounts("test"), TimeSource.SYSTEM, () -> {
					});
			this.intake.setStrategies(new BacklogStrategies(Deferring.UNSUPPORTED, this.headers, KeyBudget.OF_HEAP));

			Progress stored = new Progress(this.commit.offset(), decode(this.commit),
					this.commit.leaderEpoch().orElse(-1));
			this.inherited += stored.above().deferred().size();
			this.intake.begin(ID, stored, null, 0);
			begin();
		}

		/** As in Kafka's client, the position goes back to the end of the known epoch. */
		private void begin() {
			int known = ranges().last().leaderEpoch();
			long next = partition().reader().next();
			this.position = this.log.headMap(next)
				.values()
				.stream()
				.filter((record) -> known >= 0 && record.leaderEpoch().orElseThrow() > known)
				.mapToLong(ConsumerRecord::offset)
				.findFirst()
				.orElse(next);
			if (this.position < next) {
				this.intake.rewind(partition(), this.position);
				begin();
			}
		}

		private void poll(int count) {
			List<ConsumerRecord<byte[], byte[]>> records = read(this.position, count);
			if (!records.isEmpty()) {
				this.position = records.getLast().offset() + 1;
				this.intake.accept(
						new ConsumerRecords<>(Map.of(ID, records), Map.of(ID, new OffsetAndMetadata(this.position))));
			}
			this.intake.proceed(false, Integer.MIN_VALUE);
		}

		private void sweep(int count) {
			Pass sweep = new Sweeps(this.intake).nextPass(ID);
			if (sweep != null) {
				Deque<ConsumerRecord<byte[], byte[]>> records = new ArrayDeque<>(read(sweep.position(), count));
				sweep.read(sweep.position(), records, records.isEmpty() ? this.end : records.getLast().offset() + 1, 0);
			}
		}

		private List<ConsumerRecord<byte[], byte[]>> read(long from, int count) {
			return this.log.tailMap(from).values().stream().limit(count).toList();
		}

		private void dispatch() {
			this.nanos += this.random.nextLong(TimeUnit.SECONDS.toNanos(2));
			parties().ifPresent((parties) -> parties.dispatch(() -> true,
					(record, take) -> this.intake.admitAgain(partition(), record, take), this.nanos));
		}

		private void finish(int count) {
			List<Delivery> open = new ArrayList<>();
			ranges().forEachOutstanding(open::add);
			for (int left = count; left > 0 && !open.isEmpty(); left--) {
				Delivery next = open.remove(this.random.nextInt(open.size()));
				this.runs.merge(next.record(), 1, Integer::sum);
				assertThat(next.settle(DeliveryState.QUEUED)).isTrue();
			}
		}

		/** The next owner distrusts a commit for the records of a newer leader epoch. */
		private OffsetAndMetadata checkedCommit() {
			ranges().advance();
			OffsetAndMetadata candidate = ranges().commit().current();
			AckedSet set = decode(candidate);
			assertThat(this.log.values()
				.stream()
				.filter((record) -> !this.runs.containsKey(record)
						&& record.leaderEpoch().orElseThrow() <= candidate.leaderEpoch().orElse(Integer.MAX_VALUE))
				.filter((record) -> record.offset() < candidate.offset()
						|| (set.settled().contains(record.offset()) && !PartyRule.isCovered(set, record)))
				.map(ConsumerRecord::offset)).as("unfinished, but listed in %s at %d", set, candidate.offset())
				.isEmpty();
			return candidate;
		}

		void finish() {
			for (int round = 0; this.position < this.end || ranges().watermark() < this.end; round++) {
				assertThat(round).as("rounds, stuck at %d", ranges().watermark()).isLessThan(5_000);
				poll(40);
				sweep(100);
				dispatch();
				finish(20);
			}
			boolean mayRepeat = this.fault != Fault.REBALANCE && this.fault != Fault.OTHER_HEADER;
			assertThat(this.log.values()
				.stream()
				.filter((record) -> !this.runs.containsKey(record) || (this.runs.get(record) > 1 && !mayRepeat))
				.map((record) -> record.offset() + " has run " + this.runs.get(record) + " times")).isEmpty();
			assertThat(ranges().last().memory().bytes().held()).isZero();
		}

		private static AckedSet decode(OffsetAndMetadata commit) {
			return AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow();
		}

		private OwnedPartition partition() {
			return this.intake.requirePartition(ID);
		}

		private PartitionRanges ranges() {
			return partition().ranges();
		}

		/** Empty for an owner that has no headers, and has inherited no party. */
		private Optional<DeferredParties> parties() {
			return Optional.ofNullable(this.intake.strategies().tableOf(ID)).map(BacklogTable::parties);
		}

	}

}
