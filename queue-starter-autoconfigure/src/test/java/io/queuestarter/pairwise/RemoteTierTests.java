package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.control.browse.search.LetterFilters;
import io.queuestarter.internal.view.search.Query;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Records that a broker has moved to a remote tier are read as by a plain consumer.
 */
@ExtendWith(Quiet.class)
@Tag("simulation")
class RemoteTierTests {

	private static final TopicPartition SOURCE = new TopicPartition(World.TOPIC, 0);

	private World world;

	@ParameterizedTest
	@CsvSource({ "500,,10", "20,,0", "20,500,10" })
	void plainConsumerReadsOnlyIfTheFetchOutlastsTheTier(int waitMillis, Integer brokerWaitMillis, int expected) {
		this.world = Ledgers.start(Ledgers.strict());
		this.world.send(10, (trip, number) -> trip.key = "account");
		this.world.kafka.tier.moveBelow(SOURCE, 10);
		this.world.kafka.tier.brokerWaitMillis = brokerWaitMillis;
		Consumer<byte[], byte[]> plain = this.world.kafka
			.reader(Map.of(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, waitMillis));
		plain.assign(List.of(SOURCE));

		assertThat(plain.poll(Duration.ofMillis(100))).isEmpty();
		assertThat(plain.poll(Duration.ofSeconds(5))).hasSize(expected);
	}

	@ParameterizedTest
	@CsvSource({ "200,", "450,", "200,500" })
	void deferredKeyRunsAfterATakeover(int tierMillis, Integer brokerWaitMillis) {
		List<Trip> account = deferAccount(Ledgers.strict());
		this.world.leave(this.world.instances.get(0));
		moveAll();
		this.world.kafka.tier.millis = tierMillis;
		this.world.kafka.tier.brokerWaitMillis = brokerWaitMillis;
		account.get(0).isPoison = false;

		this.world.join();

		Ledgers.await(this.world, account, 60_000);
		Ledgers.assertInOrder(this.world);
	}

	@Test
	@Variant(of = "deferredKeyRunsAfterATakeover")
	void actionOnAKeyEndsItsRecords() {
		List<Trip> account = deferAccount(Ledgers.strict().with("dlq.enabled", true));
		moveAll();

		this.world.operator.endKey(false, account);

		Ledgers.await(this.world, account, 120_000);
		assertThat(account).allMatch((trip) -> trip.letter != null);
	}

	@Test
	void droppedRecordsRun() {
		this.world = Ledgers
			.start(new Setup().withLanes().with("ordering", "partition").with("buffer.max-size", "200KB"));
		this.world.operator.pause("test");
		List<Trip> trips = this.world.send(100, (trip, number) -> {
			trip.lane = "test";
			trip.bytes = 10_000;
		});
		this.world.run(5_000);
		assertThat(this.world.instances.get(0).queue.records().get(0).find(50).polled().isDropped()).isTrue();
		moveAll();

		this.world.operator.resume("test");

		Ledgers.await(this.world, trips, 30_000);
		assertThat(this.world.instances.get(0).queue.lanes().intakeCounts().lost().total()).isZero();
	}

	@Test
	void gapIsRead() {
		Shop shop = new Shop(Shop.setup(1, 2, 50), 30_000, Shop.taking(100));
		this.world = shop.world;
		shop.sell(100, 3);
		assertThat(this.world.kafka.readers).isNotEmpty();
		moveAll();

		Ledgers.await(this.world, shop.old, 120_000);

		assertThat(shop.repeats()).isZero();
	}

	/** A request reads the tier for one partition, so a step cannot serve them all. */
	@ParameterizedTest
	@CsvSource({ "1,4", "40,4", "40,4000" })
	void searchFindsTheOldestRecord(int partitions, int bytes) {
		this.world = Ledgers.start(new Setup().withReports().on(1, partitions));
		List<Trip> trips = this.world.send(20_000, (trip, number) -> {
			trip.key = "account-" + number + "-";
			trip.bytes = bytes;
			trip.millis = 0;
		});
		Ledgers.await(this.world, trips, 60_000);
		moveAll();

		assertThat(millisToFind("account-0-")).isLessThan((bytes > 4) ? 60_000 : 15_000);
	}

	@Test
	void searchWaitsForNoEmptyFetchOnAnOrdinaryBroker() {
		this.world = Ledgers.start(new Setup().withReports());
		Ledgers.await(this.world, this.world.send(10, (trip, number) -> trip.key = "account-" + number), 10_000);
		this.world.kafka.tier.moveBelow(SOURCE, 0);

		assertThat(millisToFind("account-0") + millisToFind("account-1")).isLessThan(20);
	}

	private long millisToFind(String key) {
		long start = this.world.millis();
		assertThat(this.world.instances.get(0)
			.search(new Query(LetterFilters.parse(Map.of("key", key)), null, false, false))).isNotEmpty();
		return this.world.millis() - start;
	}

	private List<Trip> deferAccount(Setup setup) {
		this.world = Ledgers.start(setup);
		List<Trip> trips = this.world.send(32_000, (trip, number) -> {
			trip.key = "account-" + ((number % 8 == 0) ? 0 : number);
			trip.tenant = (number % 8 == 0) ? "bad" : "good";
			trip.isPoison = number == 0;
			trip.millis = 0;
		});
		Ledgers.await(this.world, Ledgers.ofTenant(trips, "good"), 60_000);
		this.world.run(1_000);
		assertThat(Ledgers.deferred(this.world)).hasSize(1);
		return Ledgers.ofTenant(trips, "bad");
	}

	private void moveAll() {
		this.world.kafka.partitions(World.TOPIC)
			.forEach((partition) -> this.world.kafka.tier.moveBelow(partition, this.world.kafka.log(partition).size()));
	}

}
