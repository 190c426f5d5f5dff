package io.queuestarter.test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.springframework.kafka.listener.adapter.RecordFilterStrategy;

import io.queuestarter.QueueListener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Tests for {@link QueueSimulator} with {@code ordering = "latest"}. */
class LatestSimulatorTests {

	@Test
	void supersededRecordIsNeverCalledProcessed() {
		Indexer indexer = new Indexer();
		try (QueueSimulator queues = QueueSimulator.of(indexer)) {
			TestRecord bad = queues.send("index", "a", "bad").awaitRetried();

			queues.send("index", "a", "good").awaitProcessed();

			assertThat(bad.awaitSuperseded().attempts()).isOne();
			assertThatExceptionOfType(AssertionError.class).isThrownBy(bad::awaitProcessed)
				.withMessageContaining("was not processed, but superseded by a newer record of its key");

			TestRecord first = queues.send("bulks", "a", "a1");
			List.of("b1", "a2", "b2", "a3").forEach((value) -> queues.send("bulks", value.substring(0, 1), value));
			queues.advance(Duration.ofSeconds(1));

			assertThat(indexer.bulks).hasSize(1);
			assertThat(indexer.bulks.getFirst()).containsExactlyInAnyOrder("b2", "a3");
			first.awaitSuperseded();
		}
	}

	@Test
	void filterIsRefused() {
		assertThatException().isThrownBy(() -> QueueSimulator.of(new Filtered()))
			.withStackTraceContaining("Queue 'index' has the ordering latest and a filter");
	}

	static class Indexer {

		private final List<List<String>> bulks = new ArrayList<>();

		@QueueListener(id = "index", topics = "documents", groupId = "index", ordering = "latest")
		void write(String document) {
			if (document.equals("bad")) {
				throw new IllegalStateException("The document is bad");
			}
		}

		@QueueListener(id = "bulks", topics = "bulks", groupId = "bulks", ordering = "latest")
		void writeAll(List<String> documents) {
			this.bulks.add(documents);
		}

	}

	public static class Filtered {

		public RecordFilterStrategy<Object, Object> getFilter() {
			return (record) -> true;
		}

		@QueueListener(id = "index", topics = "documents", groupId = "index", ordering = "latest",
				filter = "#{__listener.filter}")
		void write(String document) {
		}

	}

}
