package io.queuestarter.internal.engine.consumer.commit;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

import io.queuestarter.internal.engine.consumer.host.MetadataLimit;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

class LastCommitTests {

	private static final TopicPartition P0 = Records.partition(0);

	private static final TopicPartition P1 = Records.partition(1);

	private static final OffsetAndMetadata OFFSET = new OffsetAndMetadata(30, "settled offsets");

	private static final Map<TopicPartition, OffsetAndMetadata> BOTH = Map.of(P0, OFFSET, P1, OFFSET);

	private final ManualClock clock = new ManualClock();

	private final ScriptedConsumer consumer = new ScriptedConsumer();

	/** The answer to the last regular commit arrives during this synchronous one. */
	private int commitWithOlderAnswer;

	private final LastCommit lastCommit = new LastCommit("orders", this.consumer, new MetadataLimit(), this.clock,
			() -> this.consumer.accepted.size() < this.commitWithOlderAnswer);

	/** Each commit takes a second, so the time limit ends the last case. */
	@ParameterizedTest
	@CsvSource({ "1, 1, 0", "2, 3, 0", "4, 5, 0", "1000, 6, 1" })
	void commitThatHasOvertakenAnOlderOneIsSentAgainAfterIt(int answeredDuring, int commits, int warnings) {
		this.commitWithOlderAnswer = answeredDuring;

		try (LogLines log = LogLines.of(LastCommit.class.getName(), Level.WARN).withoutEarlierThreads()) {
			this.lastCommit.beforeLeaving(BOTH);
			assertThat(log.texts(Level.WARN)).hasSize(warnings);
		}

		assertThat(this.consumer.accepted).hasSize(commits).containsOnly(BOTH);
	}

	@Test
	void nothingIsSentWithoutOffsets() {
		this.lastCommit.beforeRevocation(Map.of());
		this.lastCommit.beforeLeaving(Map.of());

		assertThat(this.consumer.calls).isEmpty();
	}

	@Test
	void commitBeforeRevocationIsRetriedWithoutAPoll() {
		failWith(new TimeoutException(), new RebalanceInProgressException());

		this.lastCommit.beforeRevocation(BOTH);

		assertThat(this.consumer.calls).containsExactly("commit", "commit", "commit");
		assertThat(this.consumer.accepted).containsExactly(BOTH);
		assertThat(this.lastCommit.failures()).isZero();
	}

	@Test
	void commitBeforeRevocationFailsAfterThreeAttempts() {
		failWith(new TimeoutException(), new TimeoutException(), new TimeoutException());

		this.lastCommit.beforeRevocation(BOTH);

		assertThat(this.consumer.calls).containsExactly("commit", "commit", "commit");
		assertThat(this.lastCommit.failures()).isOne();
	}

	@Test
	void commitOfAFormerMemberIsNotRetried() {
		failWith(new CommitFailedException());

		this.lastCommit.beforeRevocation(BOTH);

		assertThat(this.consumer.calls).containsExactly("commit");
		assertThat(this.lastCommit.failures()).isOne();
	}

	@ParameterizedTest
	@MethodSource
	void wakeupInsideAPollIsRaisedAgainHoweverTheCommitEnds(KafkaException next) {
		failWith(new WakeupException(), next, next, next);

		this.lastCommit.beforeRevocation(BOTH);

		assertThat(this.consumer.calls).containsOnlyOnce("wakeup").endsWith("commit", "commit", "wakeup");
	}

	static List<KafkaException> wakeupInsideAPollIsRaisedAgainHoweverTheCommitEnds() {
		return List.of(new WakeupException(), new TimeoutException(), new CommitFailedException());
	}

	@Test
	void leavingConsumerCommitsDespiteWakeupRebalanceAndTimeout() {
		failWith(new WakeupException(), new RebalanceInProgressException(), new TimeoutException());

		this.lastCommit.beforeLeaving(BOTH);

		assertThat(this.consumer.calls).containsExactly("commit", "commit", "poll", "commit", "commit");
		assertThat(this.consumer.accepted).containsExactly(BOTH);
		assertThat(this.lastCommit.failures()).isZero();
	}

	@Test
	void leavingConsumerRetriesForFiveSeconds() {
		this.clock.advance(Duration.ofHours(1));
		this.consumer.errors.addAll(Collections.nCopies(10, new TimeoutException()));

		this.lastCommit.beforeLeaving(BOTH);

		assertThat(this.consumer.calls).hasSize(6);
		assertThat(this.lastCommit.failures()).isOne();
	}

	@Test
	void pollThatContinuesARebalanceFetchesNothing() {
		Set<TopicPartition> paused = new HashSet<>();

		leaveDuringRebalance(() -> paused.addAll(this.consumer.paused()));

		assertThat(paused).containsOnly(P0, P1);
	}

	@Test
	void failedPollDoesNotPreventTheCommit() {
		leaveDuringRebalance(() -> {
			throw new WakeupException();
		});

		assertThat(this.consumer.accepted).containsExactly(BOTH);
	}

	@Test
	void partitionThatIsRevokedWhileLeavingIsCommittedThenAndNotAgain() {
		leaveDuringRebalance(() -> this.lastCommit.revoked(List.of(P0)));

		assertThat(this.consumer.accepted).containsExactly(Map.of(P0, OFFSET), Map.of(P1, OFFSET));
	}

	@Test
	void partitionThatIsLostWhileLeavingIsNotCommitted() {
		leaveDuringRebalance(() -> this.lastCommit.lost(List.of(P0)));

		assertThat(this.consumer.accepted).containsExactly(Map.of(P1, OFFSET));
	}

	@Test
	void revocationAfterTheLastCommitSendsNothing() {
		this.lastCommit.beforeLeaving(BOTH);

		this.lastCommit.revoked(BOTH.keySet());

		assertThat(this.consumer.accepted).containsExactly(BOTH);
	}

	private void failWith(KafkaException... errors) {
		this.consumer.errors.addAll(List.of(errors));
	}

	private void leaveDuringRebalance(Runnable insidePoll) {
		failWith(new RebalanceInProgressException());
		this.consumer.insidePoll = insidePoll;
		this.lastCommit.beforeLeaving(BOTH);
	}

	/** Each commit takes a second, and throws the next error if there is one. */
	private final class ScriptedConsumer extends MockConsumer<byte[], byte[]> {

		private final Deque<KafkaException> errors = new ArrayDeque<>();

		private final List<String> calls = new ArrayList<>();

		private final List<Map<TopicPartition, OffsetAndMetadata>> accepted = new ArrayList<>();

		private Runnable insidePoll = () -> {
		};

		// Kafka 3.9 has only this constructor.
		@SuppressWarnings("deprecation")
		ScriptedConsumer() {
			super(OffsetResetStrategy.EARLIEST);
			assign(BOTH.keySet());
		}

		@Override
		public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
			this.calls.add("commit");
			LastCommitTests.this.clock.advance(Duration.ofSeconds(1));
			if (!this.errors.isEmpty()) {
				throw this.errors.remove();
			}
			this.accepted.add(Map.copyOf(offsets));
		}

		@Override
		public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
			this.calls.add("poll");
			this.insidePoll.run();
			return ConsumerRecords.empty();
		}

		@Override
		public void wakeup() {
			this.calls.add("wakeup");
		}

	}

}
