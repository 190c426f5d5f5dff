package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;

/** Properties of {@link EndOffsetsText}. */
class EndOffsetsTextTests {

	@Test
	void offsetsAreReadAsTheyWereWritten() {
		Fuzz.check("end offsets", (fuzz) -> {
			Map<TopicPartition, Long> ends = ends(fuzz);
			assertThat(EndOffsetsText.read(EndOffsetsText.write(ends))).isEqualTo(ends);
		});
	}

	@Test
	void damagedTextIsReadWithoutAnError() {
		Fuzz.check("damaged end offsets",
				(fuzz) -> assertThat(EndOffsetsText.read(fuzz.damage(EndOffsetsText.write(ends(fuzz)))).values())
					.allMatch((end) -> end >= 0));
	}

	@Test
	void fiveHundredPartitionsFitIntoACommit() {
		Map<TopicPartition, Long> ends = new HashMap<>();
		IntStream.range(0, 500).forEach((number) -> ends.put(new TopicPartition("trips-retry", number), 50_000_000L));
		Command command = new Command(Command.Action.RETRY_ALL, Command.RETRY_DELAYS, Instant.EPOCH, null, "anna",
				"INC-7", EndOffsetsText.write(ends));

		String text = CommandMetadata.emptyOf("billing")
			.forSource(new CommandMetadata.Source("trips", "id"))
			.with(List.of(command))
			.text(true);

		assertThat(text).hasSizeLessThan(4_096);
		assertThat(CommandMetadata.of(new OffsetAndMetadata(0, text)).commands()).containsExactly(command);
	}

	private static Map<TopicPartition, Long> ends(Fuzz fuzz) {
		Map<TopicPartition, Long> ends = new HashMap<>();
		for (int left = fuzz.random().nextInt(10); left > 0; left--) {
			ends.put(new TopicPartition(fuzz.oneOf(List.of("trips-retry", "a.b_c", "7")), fuzz.random().nextInt(20)),
					fuzz.random().nextLong(1, 1L << 60));
		}
		return ends;
	}

}
