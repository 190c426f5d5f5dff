package io.queuestarter.internal.control.jobs.resolved;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.control.browse.resolved.FakeLetterTopic;
import io.queuestarter.internal.control.jobs.model.JobFailedException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.catchThrowable;

/** A job resolves more scattered letters than the metadata of a commit can list. */
class ResolvedOverflowTests {

	private static final int MANY = 1_500;

	private static final TopicPartition PARTITION = FakeLetterTopic.FIRST;

	private final FakeJobGroup group = new FakeJobGroup();

	private final ResolvedLog log = this.group.newJob();

	@Test
	void nextJobFindsTheLettersInTheNotes() {
		resolve(MANY);

		this.log.save();
		this.log.close();

		assertThat(this.group.topic.appended).as("two for the commit, and two for the backup").hasSize(4);
		assertStored(MANY);
		assertThat(this.group.topic.openClients).as("the reader that the cluster keeps").isOne();
	}

	@Test
	void commitAdaptsToABrokerWithShortMetadata() {
		this.group.maxMetadataLength = 256;
		resolve(100);

		IntStream.range(0, 3).forEach((time) -> this.group.commitAndAnswer(this.log));

		assertStored(100);
	}

	@Test
	void saveAdaptsToABrokerWithShortMetadata() {
		this.group.maxMetadataLength = 256;
		resolve(100);

		this.log.save();

		assertStored(100);
	}

	@Test
	void brokerThatAllowsNoMetadataFailsTheJob() {
		this.group.maxMetadataLength = 0;

		assertThatExceptionOfType(OffsetMetadataTooLarge.class).isThrownBy(this.log::save);
		assertThat(this.group.requests).isEqualTo(3);
	}

	@Test
	void noNoteIsWrittenToATopicThatWasCreatedAgain() {
		resolve(MANY);
		this.group.checkError = new JobFailedException("Created again", null);

		assertThatExceptionOfType(JobFailedException.class).isThrownBy(this.log::commit);
		assertThat(this.group.topic.appended).isEmpty();
	}

	@Test
	void commitWaitsForItsNotes() {
		resolve(MANY);
		this.log.resolved(FakeLetterTopic.SECOND, 0);
		failSend(new TimeoutException());

		this.group.commitAndAnswer(this.log);
		assertThat(this.group.commits).isEmpty();

		this.group.commitAndAnswer(this.log);
		assertStored(MANY);
		assertThat(this.group.newJob().of(FakeLetterTopic.SECOND).watermark()).isOne();
	}

	@Test
	void saveWritesItsNotesAgainAfterTemporaryFailures() {
		resolve(MANY);
		failSend(new TimeoutException());
		failSend(new ClusterAuthorizationException("No idempotent writes"));

		this.log.save();

		assertStored(MANY);
	}

	@Test
	void refusedNoteFailsTheJob() {
		resolve(MANY);
		failSend(new TopicAuthorizationException("Denied"));

		assertThatExceptionOfType(JobFailedException.class).isThrownBy(this.log::commit)
			.withMessageContaining("Denied");
		assertThat(this.group.commits).isEmpty();
	}

	@Test
	void interruptDuringAWriteFailsTheJobAndIsKept() {
		resolve(MANY);
		this.group.topic.failedSends.add(new CompletableFuture<>() {

			@Override
			public RecordMetadata get(long timeout, TimeUnit unit) throws InterruptedException {
				throw new InterruptedException();
			}

		});

		Throwable failure = catchThrowable(this.log::commit);

		assertThat(Thread.interrupted()).isTrue();
		assertThat(failure).isInstanceOf(JobFailedException.class);
	}

	private void failSend(RuntimeException error) {
		this.group.topic.failedSends.add(CompletableFuture.failedFuture(error));
	}

	private void resolve(int count) {
		scattered(count).forEach((offset) -> this.log.resolved(PARTITION, offset));
	}

	private void assertStored(int count) {
		ResolvedOffsets stored = this.group.newJob().of(PARTITION);
		assertThat(scattered(count)).allMatch(
				(offset) -> stored.contains(offset) && !stored.contains(offset - 1) && !stored.contains(offset + 1));
	}

	private static LongStream scattered(int count) {
		return LongStream.rangeClosed(1, count).map((number) -> 1_000 * number);
	}

}
