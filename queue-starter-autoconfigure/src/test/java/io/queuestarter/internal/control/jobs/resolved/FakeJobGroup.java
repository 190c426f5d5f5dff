package io.queuestarter.internal.control.jobs.resolved;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetCommitCallback;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.OffsetMetadataTooLarge;
import org.apache.kafka.common.errors.WakeupException;

import io.queuestarter.internal.control.browse.resolved.FakeLetterTopic;
import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The consumer group of jobs. It answers an asynchronous commit when the test says so.
 */
final class FakeJobGroup extends MockConsumer<byte[], byte[]> {

	final ManualClock clock = new ManualClock();

	final FakeLetterTopic topic = new FakeLetterTopic(this.clock);

	final Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();

	/** Fails each commit, unless it is null. */
	RuntimeException commitError;

	/** Fails each check of the job's lock, unless it is null. */
	RuntimeException checkError;

	/**
	 * Whether asynchronous commits are sent late, as while the coordinator is unknown.
	 */
	boolean holdsCommitsBack;

	int maxMetadataLength = 4096;

	int requests;

	private final Deque<Runnable> answers = new ArrayDeque<>();

	private int polls;

	@SuppressWarnings("deprecation")
	FakeJobGroup() {
		super(OffsetResetStrategy.EARLIEST);
		assign(List.of(FakeLetterTopic.FIRST, FakeLetterTopic.SECOND));
		assignment().forEach((partition) -> seek(partition, 0));
		// At zero, a sum of two times would equal their difference.
		this.clock.advance(Duration.ofDays(1));
	}

	ResolvedLog newJob() {
		Map<TopicPartition, Long> starts = Map.of(FakeLetterTopic.FIRST, this.topic.startOffset, FakeLetterTopic.SECOND,
				this.topic.startOffset);
		return new ResolvedLog(this.topic.source(), this, starts, () -> {
			if (this.checkError != null) {
				throw this.checkError;
			}
		});
	}

	void commitAndAnswer(ResolvedLog log) {
		log.commit();
		answer();
	}

	void answer() {
		while (!this.answers.isEmpty()) {
			this.answers.remove().run();
		}
	}

	@Override
	public Map<TopicPartition, OffsetAndMetadata> committed(Set<TopicPartition> partitions, Duration timeout) {
		Map<TopicPartition, OffsetAndMetadata> found = new HashMap<>();
		partitions.forEach((partition) -> found.put(partition, this.commits.get(partition)));
		return found;
	}

	@Override
	public void commitAsync(Map<TopicPartition, OffsetAndMetadata> offsets, OffsetCommitCallback callback) {
		if (this.commitError instanceof WakeupException) {
			throw this.commitError;
		}
		if (this.holdsCommitsBack) {
			this.answers.add(() -> callback.onComplete(offsets, store(offsets)));
			return;
		}
		RuntimeException error = store(offsets);
		this.answers.add(() -> callback.onComplete(offsets, error));
	}

	@Override
	public void commitSync(Map<TopicPartition, OffsetAndMetadata> offsets, Duration timeout) {
		RuntimeException error = store(offsets);
		if (error != null) {
			throw error;
		}
	}

	private RuntimeException store(Map<TopicPartition, OffsetAndMetadata> offsets) {
		this.requests++;
		if (offsets.values().stream().anyMatch((commit) -> commit.metadata().length() > this.maxMetadataLength)) {
			return new OffsetMetadataTooLarge("Too large");
		}
		if (this.commitError == null) {
			this.commits.putAll(offsets);
		}
		return this.commitError;
	}

	@Override
	public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
		assertThat(++this.polls).as("polls, which only an endless loop uses up").isLessThan(100);
		assertThat(paused()).as("paused partitions").isEqualTo(assignment());
		this.clock.advance(Duration.ofSeconds(1));
		return super.poll(timeout);
	}

}
