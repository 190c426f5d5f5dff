package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.clock.Deadline;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.GroupAdmin;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Looks for the mistakes in replacing a {@code @KafkaListener}, before a queue joins its
 * group or creates a topic. The checks only read, so each further start of any instance
 * gets the same answer. <em>Thread-safe.</em>
 */
public final class FirstStartCheck {

	private static final Logger LOGGER = LoggerFactory.getLogger(FirstStartCheck.class);

	private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(5);

	/** For all requests of one queue together. */
	private static final Duration TIMEOUT = Duration.ofSeconds(10);

	/** For this long, no further queue waits for a cluster that has not answered. */
	private static final Duration SILENCE = Duration.ofSeconds(30);

	private final Map<KafkaCluster, Long> unansweredNanos = new ConcurrentHashMap<>();

	private final TakeoverCheck takeovers = new TakeoverCheck();

	/**
	 * Waits for the broker, and passes if that does not tell.
	 * @param namesGroup whether the queue names its group itself
	 * @throws QueueConfigurationException if the queue must not start
	 */
	public void check(Queue queue, boolean namesGroup) {
		if (isSilent(queue)) {
			return;
		}
		Requests requests = new Requests(queue, new Deadline(TIMEOUT, queue.time()::nanoTime));
		try {
			if (!namesGroup) {
				GroupChangeCheck.check(queue, requests);
			}
			this.takeovers.check(queue, requests);
		}
		catch (ClusterException ex) {
			if (ex.isUnanswered()) {
				this.unansweredNanos.put(queue.cluster(), queue.time().nanoTime());
			}
			LOGGER.info("Queue '{}' starts in group '{}', and cannot check whether it replaces a plain listener. {}",
					queue.id(), queue.group(), ex.getMessage());
		}
	}

	private boolean isSilent(Queue queue) {
		Long since = this.unansweredNanos.get(queue.cluster());
		return since != null && queue.time().nanoTime() - since < SILENCE.toNanos();
	}

	/** Each call returns a view for one request, with the time that is left. */
	record Requests(Queue queue, Deadline deadline) {

		GroupAdmin groups() {
			return this.queue.cluster().groups().withDenialBackoff().withTimeout(timeout());
		}

		TopicAdmin topics() {
			return this.queue.cluster().topics().withDenialBackoff().withTimeout(timeout());
		}

		private Duration timeout() {
			return this.deadline.within(REQUEST_TIMEOUT).remaining();
		}

	}

}
