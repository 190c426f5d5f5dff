package io.queuestarter.internal.control.jobs.resolved;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.RetriableCommitFailedException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.UnreadableException;
import io.queuestarter.internal.control.browse.resolved.FakeLetterTopic;
import io.queuestarter.internal.control.jobs.model.JobFailedException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** When a job commits its resolved letters, and what the next job finds. */
class ResolvedLogTests {

	private static final TopicPartition PARTITION = FakeLetterTopic.FIRST;

	private final FakeJobGroup group = new FakeJobGroup();

	private final ResolvedLog log = this.group.newJob();

	@Test
	void nextJobFindsTheCommittedLettersOfEachPartition() {
		LongStream.of(0, 1, 5).forEach(this::resolve);
		this.log.resolved(FakeLetterTopic.SECOND, 3);
		commit();
		resolve(7);

		assertThat(stored(PARTITION)).containsExactly(0L, 1L, 5L);
		assertThat(stored(FakeLetterTopic.SECOND)).containsExactly(3L);
	}

	@Test
	void lettersBehindAnOpenTransactionStayResolved() {
		resolve(5);
		commit();
		this.group.topic.openTransactionOffset = 2;

		assertThat(stored(PARTITION)).containsExactly(5L);
	}

	@Test
	void commitOfAnEarlierTopicWithTheSameNameIsRefused() {
		resolve(0);
		commit();
		this.group.topic.id = new Uuid(2, 2);

		assertThatExceptionOfType(UnreadableException.class).isThrownBy(this.group::newJob);
	}

	@Test
	void nothingIsSentWithoutAChange() {
		commit();
		resolve(0);
		commit();
		commit();

		assertThat(this.group.requests).isOne();
	}

	@Test
	void letterThatIsResolvedDuringACommitWaitsForTheNext() {
		resolve(0);
		this.log.commit();
		resolve(1);
		this.log.commit();
		assertThat(this.log.unsaved()).isEqualTo(2);

		this.group.answer();
		assertThat(this.log.unsaved()).isOne();
		assertThat(stored(PARTITION)).containsExactly(0L);

		commit();
		assertThat(this.log.unsaved()).isZero();
		assertThat(stored(PARTITION)).containsExactly(0L, 1L);
	}

	@Test
	void commitThatFailsForAMomentIsRepeated() {
		resolve(0);
		for (RuntimeException error : List.of(new TimeoutException(), new RetriableCommitFailedException("Moved"),
				new RebalanceInProgressException())) {
			this.group.commitError = error;
			IntStream.range(0, 10).forEach((time) -> commit());
		}
		assertThat(this.group.requests).isEqualTo(30);
		assertThat(this.log.unsaved()).isOne();

		this.group.commitError = null;
		commit();

		assertThat(this.log.unsaved()).isZero();
		assertThat(stored(PARTITION)).containsExactly(0L);
	}

	@Test
	void jobFailsOnceItsCommitsHaveFailedForOverTwoMinutes() {
		resolve(0);
		this.group.commitError = new TimeoutException();
		commit();
		commitAfter(Duration.ofMinutes(2));
		commitAfter(Duration.ofMillis(1));

		assertThatExceptionOfType(JobFailedException.class).isThrownBy(this.log::commit);
	}

	@Test
	void separateOutagesDoNotAddUp() {
		for (int outage = 0; outage < 2; outage++) {
			resolve(outage);
			this.group.commitError = new TimeoutException();
			commitAfter(Duration.ofMinutes(3));
			this.group.commitError = null;
			commit();
		}

		assertThat(stored(PARTITION)).containsExactly(0L, 1L);
	}

	@Test
	void refusedCommitFailsTheJob() {
		resolve(0);
		this.group.commitError = new CommitFailedException();
		commit();

		assertThatExceptionOfType(JobFailedException.class).isThrownBy(this.log::commit);
		assertThatExceptionOfType(CommitFailedException.class).isThrownBy(this.log::save);
		assertThat(this.log.unsaved()).isOne();
	}

	@Test
	void jobThatHasLostItsLockCommitsNothing() {
		resolve(0);
		this.group.checkError = new JobFailedException("Lost the lock", null);

		assertThatExceptionOfType(JobFailedException.class).isThrownBy(this.log::commit).withMessage("Lost the lock");
		assertThatExceptionOfType(JobFailedException.class).isThrownBy(this.log::save).withMessage("Lost the lock");
		assertThat(this.group.requests).isZero();
	}

	@Test
	void commitWaitsUntilTheLockIsConfirmed() {
		resolve(0);
		this.group.checkError = new QueueException("No answer", null);
		commit();
		assertThat(this.group.requests).isZero();

		this.group.checkError = null;
		commit();
		assertThat(stored(PARTITION)).containsExactly(0L);
	}

	@Test
	void jobFailsIfItsLockIsNotConfirmedForOverTwoMinutes() {
		resolve(0);
		this.group.checkError = new QueueException("No answer", null);
		commit();

		assertThatExceptionOfType(QueueException.class).isThrownBy(() -> commitAfter(Duration.ofSeconds(121)));
	}

	@Test
	void confirmedLockIsTrustedForATenthOfASecond() {
		resolve(0);
		commit();
		this.group.checkError = new QueueException("No answer", null);

		resolve(1);
		commitAfter(Duration.ofMillis(99));
		resolve(2);
		commitAfter(Duration.ofMillis(1));

		assertThat(stored(PARTITION)).containsExactly(0L, 1L);
	}

	@Test
	void saveWaitsForTheEndOfARebalance() {
		resolve(0);
		this.group.commitError = new RebalanceInProgressException();
		this.group.schedulePollTask(() -> this.group.commitError = null);

		this.log.save();

		assertThat(stored(PARTITION)).containsExactly(0L);
		assertThat(this.log.unsaved()).isZero();
	}

	@Test
	void olderCommitThatIsSentLateDoesNotOverwriteTheLastOne() {
		this.group.holdsCommitsBack = true;
		resolve(0);
		this.log.commit();
		resolve(1);
		this.group.schedulePollTask(this.group::answer);
		this.log.save();
		this.group.answer();
		assertThat(stored(PARTITION)).containsExactly(0L, 1L);
	}

	@Test
	void saveDoesNotWaitForACommitThatCouldNotBeStarted() {
		resolve(0);
		this.group.commitError = new WakeupException();
		assertThatExceptionOfType(WakeupException.class).isThrownBy(this.log::commit);
		this.group.commitError = null;
		this.log.save();
		assertThat(stored(PARTITION)).containsExactly(0L);
	}

	@Test
	void saveFailsAfterMoreThanThirtySeconds() {
		this.group.commitError = new TimeoutException();
		Instant start = this.group.clock.now();

		assertThatExceptionOfType(JobFailedException.class).isThrownBy(this.log::save);
		assertThat(this.group.clock.now()).isEqualTo(start.plusSeconds(31));
	}

	private void resolve(long offset) {
		this.log.resolved(PARTITION, offset);
	}

	private void commit() {
		this.group.commitAndAnswer(this.log);
	}

	private void commitAfter(Duration pause) {
		this.group.clock.advance(pause);
		commit();
	}

	private LongStream stored(TopicPartition partition) {
		return LongStream.range(0, 10).filter(this.group.newJob().of(partition)::contains);
	}

}
