package io.queuestarter.test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.http.HttpStatus;
import org.springframework.messaging.Message;
import org.springframework.web.client.HttpClientErrorException;

import io.queuestarter.QueueBatchException;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@link QueueSimulator} with batches. They share a simulator, because its
 * start takes longer than they do.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Execution(ExecutionMode.SAME_THREAD)
class BatchSimulatorTests {

	private final Indexer indexer = new Indexer();

	private final QueueSimulator queues = QueueSimulator.of(this.indexer);

	@BeforeEach
	void forgetBulks() {
		this.indexer.bulks.clear();
	}

	@AfterAll
	void close() {
		this.queues.close();
	}

	@Test
	void recordsOfOneInstantFormABatchThatCanPartlyFail() {
		List<TestRecord> documents = IntStream.range(0, 50)
			.mapToObj((number) -> this.queues.send("index", (number == 7) ? "bad" : "good"))
			.toList();

		assertThat(documents.get(7).awaitDeadLettered().reason()).isEqualTo("nack");
		assertThat(this.indexer.bulks).containsExactly(50);
	}

	@ParameterizedTest
	@ValueSource(strings = { "payloads", "records", "messages" })
	void unreadableRecordsDoNotSplitTheirBatch(String queue) {
		List<TestRecord> documents = IntStream.range(0, 50)
			.mapToObj((number) -> this.queues.send(queue, (number % 20 == 7) ? "{oops" : "{\"id\":1}"))
			.toList();

		assertThat(documents.get(27).awaitDeadLettered().reason()).isEqualTo("unprocessable");
		this.queues.advance(Duration.ofSeconds(1));
		assertThat(this.indexer.bulks).containsExactly(47);
	}

	@Test
	void fullBatchRunsAtOnceAndTheRestWhenTimePasses() {
		send("ordered", 620);
		assertThat(this.indexer.bulks).containsExactly(600);

		this.queues.advance(Duration.ZERO);
		assertThat(this.indexer.bulks).containsExactly(600, 20);
	}

	@Test
	void recordOfAnotherQueueDoesNotEndABatch() {
		send("index", 2);
		this.queues.send("single", "good").awaitProcessed();
		send("index", 2);

		this.queues.advance(Duration.ZERO);

		assertThat(this.indexer.bulks).containsExactly(4);
	}

	@Test
	void throttledBulksAreSentAgainAsBulks() {
		this.indexer.refusals = 2;

		send("index", 1_000);
		this.queues.advance(Duration.ofSeconds(1));

		assertThat(this.indexer.bulks).containsExactly(500, 500, 500, 500);
	}

	private void send(String queue, int count) {
		IntStream.range(0, count).forEach((number) -> this.queues.send(queue, "key" + number % 7, "good"));
	}

	record Document(long id) {

	}

	static class Indexer {

		final List<Integer> bulks = new ArrayList<>();

		int refusals;

		@QueueListener(id = "index", topics = "documents", groupId = "search", batchSize = "500")
		void index(List<String> documents) {
			this.bulks.add(documents.size());
			if (this.refusals-- > 0) {
				throw new HttpClientErrorException(HttpStatus.TOO_MANY_REQUESTS);
			}
			if (documents.contains("bad")) {
				throw new QueueBatchException(Map.of(documents.indexOf("bad"), new QueueRejectException("No title")));
			}
		}

		@QueueListener(id = "ordered", topics = "changes", groupId = "changes", batchSize = "600", ordering = "key")
		void indexInOrder(List<String> documents) {
			index(documents);
		}

		@QueueListener(id = "payloads", topics = "payloads", groupId = "payloads")
		void writePayloads(List<Document> documents) {
			this.bulks.add(documents.size());
		}

		@QueueListener(id = "records", topics = "records", groupId = "records")
		void writeRecords(List<ConsumerRecord<String, Document>> documents) {
			this.bulks.add(documents.size());
		}

		@QueueListener(id = "messages", topics = "messages", groupId = "messages")
		void writeMessages(List<Message<Document>> documents) {
			this.bulks.add(documents.size());
		}

		@QueueListener(id = "single", topics = "pings", groupId = "pings")
		void ping(String ping) {
		}

	}

}
