package io.queuestarter.pairwise;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Seeds;

import static org.assertj.core.api.Assertions.assertThatCode;

/**
 * Seeded lives of partitions with tiny windows and buffers, and without further topics:
 * rebalances, crashes, failed commits, holes and lost ends of the log. Each commit and
 * each call is judged. {@code -Dqueue.life=<seed>} repeats one life.
 */
@Tag("slow")
@Tag("simulation")
@ExtendWith(Quiet.class)
class PartitionLifeTests {

	private static final int STEPS = 200;

	private SplittableRandom random;

	private World world;

	private boolean isAnyTruncated;

	@Test
	void nothingIsLostAndOrderHolds() {
		SplittableRandom seeds = Seeds.random("PartitionLifeTests");
		Long only = Long.getLong("queue.life");
		for (int life = (only != null) ? 1 : Effort.of(30, 300, 5_000); life > 0; life--) {
			long seed = (only != null) ? only : seeds.nextLong();
			assertThatCode(() -> live(seed)).as("-Dqueue.life=%d", seed).doesNotThrowAnyException();
		}
	}

	/** In this life, a dropped record fills the window when its offset gets another. */
	@Test
	void truncationBehindAFullWindowIsNoticed() {
		assertThatCode(() -> live(-2133835171996146424L)).doesNotThrowAnyException();
	}

	private void live(long seed) {
		this.random = new SplittableRandom(seed);
		this.isAnyTruncated = false;
		Setup setup = setup();
		LoggerFactory.getLogger("simulation").info("Life {} has {}", seed, setup);
		this.world = new World(setup, seed);
		this.world.isWatched = false;
		this.world.kafka.onCommit = this.world.kafka.onCommit.andThen(this::requireFinished);
		this.world.bulkFailure = this::requireOrder;
		boolean losesEnds = this.random.nextInt(3) == 0;
		for (int step = 0; step < STEPS; step++) {
			if (this.random.nextInt(4) == 0 && this.world.kafka.lag() < 150) {
				send(1 + this.random.nextInt(8));
			}
			disturb(this.random.nextInt(150), losesEnds);
			this.world.run(this.world.step);
		}
		this.world.run(2 * World.SESSION_MILLIS);
		partitions().forEach((partition) -> this.world.operator.resume(partition.toString()));
		this.world.send(partitions().size(), (trip, number) -> trip.key = "last");
		this.world.finish(600_000);
	}

	private Setup setup() {
		int records = oneOf(2, 10, 100);
		int bytes = oneOf(50, 500, 1 << 20);
		int slots = oneOf(1, 3, 16);
		Setup setup = new Setup().on(oneOf(1, 2), oneOf(1, 2, 3))
			.with("retry.side-topic", "none")
			.with("dlq.enabled", false)
			.with("dlq.create", false)
			.with("ordering", oneOf("unordered", "key", "partition"))
			.with("ledger.capacity", oneOf(1, 2, 5, 64, 130))
			.with("buffer.max-records", records)
			.with("buffer.max-size", bytes)
			.with("buffer.partition.max-records", Math.min(records, oneOf(2, 10, 100)))
			.with("buffer.partition.max-size", Math.min(bytes, oneOf(50, 500, 1 << 20)))
			.with("dispatch.max-in-flight", slots)
			.with("timeout", oneOf(1_000, 5_000))
			.with("ledger.commit-interval", oneOf(10, 200, 1_000))
			.with("shutdown.drain-timeout", oneOf(0, 20, 500));
		if (this.random.nextInt(3) == 0) {
			setup.withBatches(Math.min(slots, oneOf(1, 2, 5, 20)));
		}
		return this.random.nextBoolean() ? setup.withLanes() : setup;
	}

	private void send(int count) {
		TopicPartition partition = anyOf(partitions());
		boolean hasLanes = this.world.settings.lanes().served().size() > 1;
		List<Trip> sent = this.world.send(count, (trip, number) -> {
			trip.partition = partition.partition();
			trip.key = oneOf(null, "a", "b", "c");
			trip.lane = (hasLanes && "b".equals(trip.key)) ? "test" : "default";
			trip.bytes = 4 + this.random.nextInt(60);
			trip.millis = oneOf(0, 100, 100, 600);
			trip.retryAfter = (this.random.nextInt(8) == 0) ? 1 + this.random.nextInt(500) : 0;
			trip.hangs = this.random.nextInt(30) == 0;
			// Other tests count repeats.
			trip.causesToRepeat = STEPS;
		});
		// Like the markers of transactions
		sent.stream().filter((trip) -> this.random.nextInt(10) == 0).forEach(this::remove);
	}

	private void disturb(int choice, boolean losesEnds) {
		if (this.world.instances.isEmpty()) {
			return;
		}
		Instance instance = anyOf(this.world.instances);
		TopicPartition partition = anyOf(partitions());
		int end = this.world.kafka.log(partition).size();
		switch (choice) {
			case 0, 1, 2 -> {
				if (this.world.instances.size() > 1) {
					this.world.leave(instance);
				}
				else {
					this.world.join();
				}
			}
			case 3 -> this.world.kill(instance);
			case 4 -> {
				long millis = oneOf(300, 4_000);
				this.world.cutOff(instance, millis);
				this.world.later(millis + 100, () -> this.world.reconnect(instance));
			}
			case 5 -> this.world.operator.pause(partition.toString());
			case 6, 7, 8 -> this.world.operator.resume(partition.toString());
			// Compaction, and retention
			case 9 -> tripsOf(partition).stream().filter((trip) -> this.random.nextInt(8) == 0).forEach(this::remove);
			case 10 -> tripsOf(partition).subList(0, this.random.nextInt(end + 1)).forEach(this::remove);
			case 11, 12 -> {
				if (losesEnds) {
					truncate(partition, Math.max(0, end - 1 - this.random.nextInt(30)));
				}
			}
			default -> {
				// Nothing disturbs.
			}
		}
	}

	/** The queue may still run it, but need not. */
	private void remove(Trip trip) {
		this.world.kafka.removed.add(this.world.kafka.log(trip.source()).get((int) trip.offset));
		trip.processed = this.world.millis();
	}

	private void truncate(TopicPartition partition, int end) {
		this.isAnyTruncated = true;
		tripsOf(partition).stream().skip(end).forEach((trip) -> trip.processed = this.world.millis());
		this.world.kafka.truncate(partition, end);
	}

	/** A commit says nothing about the records of later leaders. */
	private void requireFinished(Map<TopicPartition, OffsetAndMetadata> commits) {
		commits.forEach((partition, commit) -> {
			AckedSet above = AckedSetCodec.decode(commit.offset(), commit.metadata()).orElse(AckedSet.EMPTY);
			for (ConsumerRecord<byte[], byte[]> record : this.world.kafka.log(partition)) {
				Trip trip = this.world.tripOf(record.value());
				boolean isNamed = (record.offset() < commit.offset() || above.settled().contains(record.offset()))
						&& record.leaderEpoch().orElseThrow() <= commit.leaderEpoch().orElse(Integer.MAX_VALUE);
				this.world.rules.require(!isNamed || trip.isFinished(), "The commit %s passes %s", commit, trip);
			}
		});
	}

	/** It lets no call fail. */
	private Exception requireOrder(List<Trip> call) {
		List<Trip> before = new ArrayList<>();
		for (Trip trip : call) {
			List<Object> key = this.world.rules.orderKey(trip);
			// A record of a lost end may run beside the one that has its offset now.
			if (key != null && !(this.isAnyTruncated && trip.isFinished())) {
				tripsOf(trip.source()).stream()
					.filter((other) -> other.offset < trip.offset && key.equals(this.world.rules.orderKey(other)))
					.forEach((other) -> this.world.rules.require(other.isFinished() || before.contains(other),
							"Order: %s passes %s", trip, other));
			}
			before.add(trip);
		}
		return null;
	}

	private List<TopicPartition> partitions() {
		return this.world.kafka.partitions(World.TOPIC);
	}

	private List<Trip> tripsOf(TopicPartition partition) {
		return this.world.kafka.log(partition).stream().map((record) -> this.world.tripOf(record.value())).toList();
	}

	private <T> T anyOf(List<T> values) {
		return values.get(this.random.nextInt(values.size()));
	}

	private int oneOf(int... values) {
		return values[this.random.nextInt(values.length)];
	}

	private String oneOf(String... values) {
		return values[this.random.nextInt(values.length)];
	}

}
