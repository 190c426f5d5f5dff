package io.queuestarter.pairwise;

import java.util.List;
import java.util.Optional;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.control.topics.TakeoverCheck;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/** Whose offsets a new instance takes for those of a plain consumer. */
@ExtendWith(Quiet.class)
class FirstStartTests {

	/**
	 * Another new instance commits a leader epoch, unless it has started at the end of
	 * the log.
	 */
	@ParameterizedTest
	@CsvSource({ "true, 0", "true,", "false, 0", "false," })
	void onlyOffsetsFromBeforeTheStartAreThoseOfAPlainConsumer(boolean isBeforeStart, Integer epoch) {
		World world = new Setup().on(0, 1).start();
		world.isWatched = false;
		world.send(1, (trip, number) -> trip.key = "old");
		Runnable commit = () -> world.kafka.commits.putIfAbsent(new TopicPartition(World.TOPIC, 0),
				new OffsetAndMetadata(1, Optional.ofNullable(epoch), ""));
		if (isBeforeStart) {
			commit.run();
		}
		world.kafka.onCreate = commit;

		try (LogLines log = LogLines.of(TakeoverCheck.class.getName(), Level.WARN)) {
			world.join();
			world.run(40_000);

			List<String> warnings = log.texts(Level.WARN);
			assertThat(world.started).isEmpty();
			assertThat(warnings).hasSize(isBeforeStart ? 1 : 0).allMatch((text) -> text.contains("plain consumer"));
		}
	}

}
