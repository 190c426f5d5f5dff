package io.queuestarter.internal.spring.adopt;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.internal.control.Queues;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Draws listeners, factories, settings of {@link ContainerSettings} and failing records.
 * Each runs plain and adopted, through a rebalance or a restart, and must see the same
 * calls in the same order, and commit the same offsets.
 */
@Tag("slow")
class SameResultsTests {

	private static final List<String> BEHAVIOURS = List.of("once", "always", "declined", "cast", "outage", "busy",
			"changing", "unrecovered", "garbled", "filtered", "dropped", "silent", "nack");

	private static final int RECORDS = 12;

	static IntStream rounds() {
		return IntStream.range(0, Effort.of(1, 3, 30));
	}

	@ParameterizedTest
	@MethodSource("rounds")
	void adoptedListenerGivesTheResultsOfThePlainOne(int round) {
		Random random = new Random(Long.getLong("queue.seed", 0) + round);
		List<Pair> pairs = Stream.generate(() -> draw(random)).limit(10).toList();
		QueueApp.Builder builder = QueueApp.of()
			.with("kafka-queue.adopt",
					pairs.stream().map((pair) -> pair.adopted.bean.id).collect(Collectors.joining(", ")))
			.with("logging.level.org.springframework.kafka", "off");
		pairs.forEach((pair) -> builder.prepare(pair.plain.bean::register).prepare(pair.adopted.bean::register));

		try (QueueApp app = builder.start()) {
			assertThat(app.bean(Queues.class).all()).hasSameSizeAs(pairs);
			pairs.stream().flatMap(Pair::both).forEach((listener) -> listener.start(app));
			pairs.forEach((pair) -> pair.awaitSameUpTo(RECORDS - 1));
			pairs.stream().flatMap(Pair::both).forEach((listener) -> listener.rebalanceOrRestart(app));
			for (Pair pair : pairs) {
				RigService.patiently().until(() -> pair.both().allMatch((listener) -> listener.rebalances.size() >= 3));
				Broker.sendAll(IntStream.range(0, pair.partitions())
					.mapToObj((partition) -> new ProducerRecord<>(pair.plain.bean.topic, partition, null,
							Broker.bytes(partition + "/" + RECORDS + "/fine"))));
			}
			pairs.forEach((pair) -> pair.awaitSameUpTo(RECORDS));
		}

		for (Pair pair : pairs) {
			pair.compare();
			assertThat(pair.adopted.rebalances).isEqualTo(pair.plain.rebalances);
			assertThat(pair.adopted.mostAtOnce).hasValue(1);
			if (pair.plain.knowsSkipped) {
				assertThat(Broker.letters(pair.plain.bean.topic + "-dlq"))
					.map((letter) -> new String(letter.key(), StandardCharsets.UTF_8))
					.containsExactlyInAnyOrderElementsOf(pair.plain.skipped);
			}
		}
	}

	private static Pair draw(Random random) {
		long seed = random.nextLong();
		String topic = Broker.newTopic("drawn", 2);
		Pair pair = new Pair(new DrawnListener(seed, topic, topic + "-plain"),
				new DrawnListener(seed, topic, topic + "-adopted"));
		// A dead letter is committed where a skipped record may not be.
		String last = (pair.plain.hasRecoverer && random.nextBoolean()) ? "always" : "silent";
		Broker.sendAll(IntStream.range(0, pair.partitions() * RECORDS).mapToObj((number) -> {
			int offset = number % RECORDS;
			String drawn = random.nextBoolean() ? "fine" : BEHAVIOURS.get(random.nextInt(BEHAVIOURS.size()));
			byte[] value = Broker.bytes(number / RECORDS + "/" + offset + "/" + ((offset == RECORDS - 1) ? last
					: (offset == RECORDS - 2) ? "silent" : (offset == RECORDS - 3) ? "fine" : drawn));
			return new ProducerRecord<>(topic, number / RECORDS, value, value);
		}));
		return pair;
	}

	private record Pair(DrawnListener plain, DrawnListener adopted) {

		/** With one, all records are in the first poll. */
		int partitions() {
			return this.plain.isBatch ? 1 : 2;
		}

		Stream<DrawnListener> both() {
			return Stream.of(this.plain, this.adopted);
		}

		void awaitSameUpTo(int offset) {
			RigService.patiently()
				.until(() -> this.plain.events.size() == partitions() && this.plain.events.values()
					.stream()
					.allMatch((events) -> events.toString().contains("/" + offset + "/")));
			// A rebalance between two attempts would start the count anew at another
			// moment on each side.
			RigService.patiently().until(() -> both().allMatch((listener) -> listener.hasEnded(offset)));
			RigService.patiently().untilAsserted(this::compare);
		}

		void compare() {
			String topic = this.plain.bean.topic;
			for (int partition = 0; partition < partitions(); partition++) {
				assertThat(this.adopted.events.get(partition)).as("%s", this.plain.choices)
					.isEqualTo(this.plain.events.get(partition));
				assertThat(Broker.committedOffset(this.adopted.bean.id, topic, partition))
					.as("commit of %s", this.plain.choices)
					.isGreaterThanOrEqualTo(RECORDS - 2)
					.isEqualTo(Broker.committedOffset(this.plain.bean.id, topic, partition));
			}
		}

	}

}
