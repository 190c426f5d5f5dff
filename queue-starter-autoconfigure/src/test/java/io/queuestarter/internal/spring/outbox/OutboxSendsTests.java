package io.queuestarter.internal.spring.outbox;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/** What a round sends, and what it does with each answer of the broker. */
class OutboxSendsTests {

	@AutoClose
	private final SimulatedDatabase database = new SimulatedDatabase("H2");

	private final TableRows rows = new TableRows(this.database);

	private final ScriptedProducers kafka = new ScriptedProducers();

	private final OutboxClaims claims = this.rows.newClaims();

	private final UnansweredSends unanswered = new UnansweredSends(this.database.clock);

	private boolean isRunning = true;

	private int wakes;

	private final OutboxSends sends = new OutboxSends(this.claims,
			new OutboxProducer(this.database.clock, this.kafka, this.kafka), this.unanswered, () -> this.isRunning,
			() -> this.wakes++, this.database.clock);

	@Test
	void keysAreSentSideBySideAndTheRowsOfAKeyInTurn() throws InterruptedException {
		this.rows.add("a1", "a2", "b1", "b2");
		this.rows.schedule(0, "a scheduled");
		assertThat(round().freedKeys()).isEmpty();
		assertThat(this.kafka.sent).containsExactly("a1", "b1", "a scheduled", "a2", "b2");
		assertThat(this.rows.left()).isEmpty();
		assertThat(this.unanswered.isEmpty()).isTrue();
		assertThat(this.wakes).isZero();
	}

	@Test
	void refusedRowStaysAndHoldsItsKeyUntilItIsAcknowledged() throws InterruptedException {
		this.rows.add("a1", "a2");
		this.kafka.refuse("a1", new RecordTooLargeException());
		round();
		round();
		assertThat(this.rows.left()).containsExactly("a1", "a2");
		assertThat(this.unanswered.failingTopics()).containsExactly("orders");

		this.database.pass(3_000);
		assertThat(round().freedKeys()).hasSize(1);
		round();
		assertThat(this.kafka.sent).containsExactly("a1", "a1", "a2");
		assertThat(this.unanswered.failingTopics()).isEmpty();
	}

	@Test
	void rowForADeniedTopicStaysWithItsError() throws InterruptedException {
		this.rows.add("a1");
		this.kafka.partitions = (topic) -> {
			throw new TopicAuthorizationException("Denied");
		};
		round();
		assertThat(this.rows.column("last_error").get(0)).endsWith("Denied");
	}

	@Test
	void rowOfAFailedBatchIsResentAtOnceButOnlyTwice() throws InterruptedException {
		this.rows.add("a1", "a2", "b1", "b2");
		KafkaException error = new KafkaException("Another record of the batch is invalid");
		this.kafka.refuse("a1", error, error);
		this.kafka.refuse("b1", error, error, error);
		round();
		assertThat(this.kafka.sent).containsExactly("a1", "b1", "a1", "b1", "a1", "b1", "a2");
		assertThat(this.rows.left()).containsExactly("b1", "b2");
		assertThat(this.kafka.closed).as("the producer may be broken").isOne();
	}

	@Test
	void nothingIsResentDuringAStop() throws InterruptedException {
		this.rows.add("a1");
		this.kafka.refuse("a1", new KafkaException("Producer is closed forcefully"));
		this.isRunning = false;
		round();
		assertThat(this.kafka.sent).containsExactly("a1");
		assertThat(this.rows.left()).containsExactly("a1");
	}

	/** This wait uses the real clock. */
	@Test
	void sendCountsAsSlowOnlyAfterAQuarterOfASecond() throws InterruptedException {
		this.rows.add("a1");
		this.kafka.delay("a1");
		AtomicLong sentNanos = new AtomicLong();
		this.kafka.onSend = (record) -> sentNanos.set(System.nanoTime());
		assertThat(TableRows.labels(round().slow())).containsExactly("a1");
		assertThat(Duration.ofNanos(System.nanoTime() - sentNanos.get()))
			.isGreaterThanOrEqualTo(Duration.ofMillis(250));
	}

	/** The round of a1 has claimed a2 too, but another instance has sent a2 meanwhile. */
	@Test
	void lateAnswerDeletesItsRowButSendsNoRowOfItsOldClaim() throws InterruptedException {
		Runnable answer = sendWithoutAnswer();
		this.rows.delete("a2");
		answer.run();
		assertThat(this.wakes).isOne();
		assertThat(round().freedKeys()).hasSize(1);
		assertThat(this.kafka.sent).containsExactly("a1");
		assertThat(this.rows.left()).isEmpty();
	}

	@Test
	void lateRefusalKeepsTheRowsOfItsKey() throws InterruptedException {
		this.kafka.refuse("a1", new RecordTooLargeException());
		sendWithoutAnswer().run();
		round();
		round();
		assertThat(this.kafka.sent).containsExactly("a1");
		assertThat(this.rows.left()).containsExactly("a1", "a2");
	}

	@Test
	void stalledPartitionGetsNeitherASecondCopyNorFurtherRows() throws InterruptedException {
		sendWithoutAnswer();
		this.database.pass(12_000);
		this.rows.add("b1");
		assertThat(TableRows.labels(round().slow())).containsExactly("a1");
		assertThat(this.kafka.sent).containsExactly("a1");
		assertThat(this.rows.column("last_error").get(2))
			.startsWith("Earlier records for 'orders-0' are not acknowledged");
	}

	@Test
	void busyKeyContinuesInTheNextRound() throws InterruptedException {
		this.rows.add("a1", "a2", "a3");
		this.kafka.onSend = (record) -> this.database.pass(50);
		round();
		assertThat(this.rows.left()).containsExactly("a3");
	}

	@Test
	void longRoundRenewsTheLease() throws InterruptedException {
		this.rows.add("a1", "b1", "c1", "d1");
		List<Long> leaseMillis = new ArrayList<>();
		this.kafka.onSend = (record) -> {
			leaseMillis.add(this.rows.leaseMillis());
			this.database.pass(1_250);
		};
		round();
		assertThat(leaseMillis).containsExactly(10_000L, 8_750L, 10_000L, 8_750L);
		assertThat(this.rows.leaseMillis()).isEqualTo(10_000);
	}

	@Test
	void instanceThatHasLostTheLeaseSendsNoFurtherRow() throws InterruptedException {
		this.rows.add("a1", "b1");
		this.kafka.onSend = (record) -> {
			this.database.pass(10_000);
			this.rows.letAnotherInstanceTakeTheLease();
		};
		round();
		assertThat(this.kafka.sent).containsExactly("a1");
		assertThat(this.rows.left()).containsExactly("b1");
	}

	@Test
	void producerIsReplacedAfterTheClockWasSetBack() throws InterruptedException {
		this.rows.add("a1");
		round();
		this.database.pass(-60_000);
		round();
		assertThat(this.kafka.closed).isOne();
	}

	@Test
	void sendThatNewCredentialsAbortIsRepeatedOnlyFromTheTable() throws InterruptedException {
		this.kafka.refuse("a1", new KafkaException("Producer is closed forcefully."));
		this.kafka.onClose = sendWithoutAnswer();
		this.kafka.updateConfigs(Map.of("sasl.jaas.config", "new"));
		this.database.pass(1_000);

		this.sends.round(List.of());

		assertThat(this.kafka.closed).isOne();
		assertThat(this.kafka.sent).containsExactly("a1");
		assertThat(this.rows.left()).containsExactly("a1", "a2");
		this.database.pass(10_000);
		round();
		round();
		assertThat(this.kafka.sent).containsExactly("a1", "a1", "a2");
	}

	/** The partition is silent already, so that the round does not wait in real time. */
	private Runnable sendWithoutAnswer() throws InterruptedException {
		this.unanswered.noteSlow(new TopicPartition("orders", 0));
		this.rows.add("a1", "a2");
		Runnable answer = this.kafka.delay("a1");
		round();
		assertThat(this.rows.column("attempts")).containsExactly("1", "0");
		return answer;
	}

	private OutboxClaims.Results round() throws InterruptedException {
		return this.sends.round(this.claims.claim(this.unanswered.failingTopics()).rows());
	}

}
