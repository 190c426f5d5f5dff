package io.queuestarter.internal.spring.letters;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.util.ReflectionUtils;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * A proxy for the Kafka consumer of a dead-letter listener. It does not poll, and so does
 * not join its group, until a dead-letter topic exists. Where the group has no committed
 * offset, {@link FirstOffsets} supplies an offset that skips the letters from before the
 * listener's first deployment. It also subscribes to {@link FormerLetterTopics}.
 * <em>Consumer thread only.</em>
 */
final class LetterConsumer implements InvocationHandler {

	private static final Logger LOGGER = LoggerFactory.getLogger(LetterConsumer.class);

	private static final Duration PAUSE = Duration.ofMillis(100);

	private static final long LONGEST_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(5);

	private final Consumer<byte[], byte[]> kafka;

	private final Queue sourceQueue;

	private final FirstOffsets firstOffsets;

	private final FormerLetterTopics formerTopics;

	private @Nullable ConsumerRebalanceListener rebalanceListener;

	private long pauseNanos;

	private long askedNanos;

	private boolean hasTopic;

	/**
	 * Wraps a consumer.
	 * @param sourceQueue the queue that writes the dead letters
	 */
	LetterConsumer(Consumer<byte[], byte[]> kafka, Queue sourceQueue, FirstOffsets firstOffsets,
			FormerLetterTopics formerTopics) {
		this.formerTopics = formerTopics;
		this.kafka = kafka;
		this.sourceQueue = sourceQueue;
		this.firstOffsets = firstOffsets;
		this.askedNanos = sourceQueue.time().nanoTime();
	}

	@Override
	@SuppressWarnings("unchecked")
	public @Nullable Object invoke(Object proxy, Method method, Object[] arguments) {
		if (method.getName().equals("poll") && !hasTopic()) {
			this.sourceQueue.time().sleep(PAUSE);
			return ConsumerRecords.empty();
		}
		if (method.getName().equals("poll") && this.formerTopics.isDue()) {
			addFormerTopics();
		}
		if (method.getName().equals("subscribe")
				&& arguments[arguments.length - 1] instanceof ConsumerRebalanceListener listener) {
			this.rebalanceListener = listener;
		}
		if (method.getName().equals("committed")) {
			return this.firstOffsets.committed(this.kafka, (Set<TopicPartition>) arguments[0]);
		}
		return ReflectionUtils.invokeMethod(method, this.kafka, arguments);
	}

	private void addFormerTopics() {
		Set<String> topics = new TreeSet<>(this.kafka.subscription());
		if (topics.addAll(this.formerTopics.search(topics))) {
			LOGGER.info("The dead-letter listener of queue '{}' has unread letters in an earlier topic, and reads {}",
					this.sourceQueue.id(), topics);
			this.kafka.subscribe(topics, Objects.requireNonNull(this.rebalanceListener));
		}
	}

	/**
	 * Whether a dead-letter topic exists; asks the broker at growing intervals. The
	 * source queue creates the topic soon after its start. Until then, each poll would
	 * log a warning.
	 */
	private boolean hasTopic() {
		if (!this.hasTopic && this.sourceQueue.time().nanoTime() - this.askedNanos >= this.pauseNanos) {
			try {
				this.hasTopic = !this.sourceQueue.cluster()
					.topics()
					.withDenialBackoff()
					.partitions(this.kafka.subscription())
					.isEmpty();
			}
			catch (ClusterException ex) {
				LOGGER.debug("The consumer polls anyway, and reports a missing broker or permission itself", ex);
				this.hasTopic = true;
			}
			this.askedNanos = this.sourceQueue.time().nanoTime();
			this.pauseNanos = Math.min(this.pauseNanos + PAUSE.toNanos(), LONGEST_PAUSE_NANOS);
		}
		return this.hasTopic;
	}

}
