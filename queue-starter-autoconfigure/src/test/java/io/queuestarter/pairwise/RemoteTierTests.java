package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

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

}
