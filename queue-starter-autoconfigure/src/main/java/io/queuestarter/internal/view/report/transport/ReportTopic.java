package io.queuestarter.internal.view.report.transport;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicChoices;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The topic through which the instances of a group exchange reports. This class creates
 * the topic, knows whether it can be used, and otherwise tells operators what is missing.
 * It also converts between the topic's timestamps and this instance's estimate of the
 * brokers' time. <em>Thread-safe</em>; one thread runs the checks.
 */
public final class ReportTopic {

	static final Duration RETENTION = Duration.ofDays(7);

	private static final Logger LOGGER = LoggerFactory.getLogger(ReportTopic.class);

	/** One partition each for statuses, samples and jobs. */
	private static final int PARTITIONS = 3;

	private static final long CHECK_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

	private static final String COMPACT = TopicConfig.CLEANUP_POLICY_COMPACT;

	private static final String DELETE = TopicConfig.CLEANUP_POLICY_DELETE;

	/**
	 * The settings of a new topic, each with fallbacks for brokers that refuse it. With
	 * {@code LogAppendTime}, the age of a report does not depend on the clock of its
	 * writer.
	 */
	private static final TopicChoices SETTINGS = TopicChoices.NONE
		.then(TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG, "LogAppendTime", TopicChoices.DEFAULT)
		.then(TopicConfig.CLEANUP_POLICY_CONFIG, COMPACT + "," + DELETE, COMPACT, DELETE, TopicChoices.DEFAULT)
		.then(TopicConfig.RETENTION_MS_CONFIG, Long.toString(RETENTION.toMillis()), TopicChoices.DEFAULT)
		.then(TopicConfig.SEGMENT_MS_CONFIG, Long.toString(TimeUnit.HOURS.toMillis(4)), TopicChoices.DEFAULT);

	private final String name;

	/** Volatile; null while the topic can be used. */
	private volatile @Nullable String problem;

	/**
	 * Volatile; set until a check finds the topic usable, and again when a request fails.
	 */
	private volatile boolean needsCheck = true;

	/**
	 * Volatile; how far the topic's timestamps are ahead of
	 * {@link TimeSource#brokerNow()}, which is only a rough estimate.
	 */
	private volatile Duration skew = Duration.ZERO;

	/** Offset of the last status that this instance wrote. */
	private final AtomicLong offset = new AtomicLong();

	private long checkedNanos;

	/** Volatile; set once a check has had a result. */
	private volatile boolean isChecked;

	private boolean isProblemLogged;

	private final TimeSource time;

	public ReportTopic(String name, TimeSource time) {
		this.time = time;
		this.checkedNanos = this.time.nanoTime() - CHECK_INTERVAL_NANOS;
		this.name = name;
		this.problem = "Topic '" + name + "' is not checked yet.";
	}

	public String name() {
		return this.name;
	}

	public @Nullable String problem() {
		return this.problem;
	}

	/** Unlike {@link #problem()}, this is false before the first check. */
	public boolean hasFailed() {
		return this.isChecked && this.problem != null;
	}

	void requestCheck() {
		this.needsCheck = true;
	}

	/** Stops the use of the topic until the next check. */
	public void fail(String why) {
		this.problem = why;
		requestCheck();
	}

	/**
	 * Measures the skew from the timestamp of a record that was just written. The skew is
	 * zero if the timestamp lies between sending and now, and otherwise its distance from
	 * that interval.
	 */
	public void measureSkew(long sentNanos, long timestamp) {
		long now = this.time.brokerNow().toEpochMilli();
		long sent = now - TimeUnit.NANOSECONDS.toMillis(this.time.nanoTime() - sentNanos) - 1;
		this.skew = Duration.ofMillis(timestamp - Math.max(sent, Math.min(now, timestamp)));
	}

	/**
	 * Notes the offset of a written status. Returns whether it is below that of the
	 * previous status, which means that the topic was created again.
	 */
	public boolean wasRecreated(long written) {
		return this.offset.getAndSet(written) > written;
	}

	/**
	 * Converts a timestamp of this topic to the time of {@link TimeSource#brokerNow()}.
	 */
	public Instant toOwnClock(long timestamp) {
		return Instant.ofEpochMilli(timestamp).minus(this.skew);
	}

	long toTimestamp(Instant time) {
		return time.plus(this.skew).toEpochMilli();
	}

	/**
	 * Checks the topic if that is needed, at most every ten seconds. A missing topic is
	 * created if {@code dlq.create} allows it, and a source topic exists whose
	 * replication it can copy. Waits for the broker.
	 * @param queue one of the queues that report to it
	 * @throws ClusterException if the broker does not answer
	 */
	public void checkIfDue(Queue queue) {
		if (!this.needsCheck || this.time.nanoTime() - this.checkedNanos < CHECK_INTERVAL_NANOS
				|| queue.topics().sources().isEmpty()) {
			return;
		}
		this.checkedNanos = this.time.nanoTime();
		try {
			setCheckResult(examine(queue, queue.cluster()));
		}
		catch (ClusterException ex) {
			if (ex.isUnanswered()) {
				throw ex;
			}
			setCheckResult(
					ex.isDenied()
							? missingPermissionsText(queue.cluster(),
									List.of(AclOperation.CREATE, AclOperation.READ, AclOperation.WRITE))
							: ex.getMessage());
		}
	}

	private void setCheckResult(@Nullable String current) {
		this.problem = current;
		this.isChecked = true;
		this.needsCheck = current != null;
		// Logs only when the topic becomes unusable, or usable again.
		if (this.isProblemLogged == (current == null)) {
			this.isProblemLogged = !this.isProblemLogged;
			LOGGER.info(this.isProblemLogged
					? "Endpoints and page show only this instance; records are processed as usual. " + current
					: "Topic '" + this.name + "' can be used; endpoints and page show all instances");
		}
	}

	/**
	 * Creates the topic if it is missing and may be created. Returns why the topic cannot
	 * be used, or null if it can.
	 */
	private @Nullable String examine(Queue queue, KafkaCluster cluster) {
		if (queue.topics().consumes(this.name) || queue.topics().deadLetters().contains(this.name)
				|| queue.topics().sideAndScheduleTopics().contains(this.name)) {
			return "Queue '" + queue.id() + "' has records in '" + this.name
					+ "'. Set 'reports.topic' to another name.";
		}
		if (this.name.length() > TopicState.MAX_NAME_LENGTH) {
			return "The name '" + this.name + "' is too long for a topic. Set 'reports.topic' to a shorter one.";
		}
		boolean creates = queue.settings().properties().dlq().create();
		TopicState topic = cluster.writtenTopics().withDenialBackoff().state(this.name);
		if (topic.isAbsent()) {
			TopicState source = cluster.topics()
				.withDenialBackoff()
				.states(queue.topics().sources())
				.values()
				.stream()
				.filter((each) -> each.description() != null)
				.findAny()
				.orElse(null);
			if (source == null) {
				return "Queue '" + queue.id() + "' writes no reports until one of its source topics exists.";
			}
			if (!creates) {
				return "Topic '" + this.name + "' does not exist. Create it:\n"
						+ cluster.scripts().create(this.name, PARTITIONS, SETTINGS.best());
			}
			try {
				topic = cluster.writtenTopics()
					.withDenialBackoff()
					.create(this.name, PARTITIONS, SETTINGS.thenReplicasOf(source));
			}
			catch (ClusterException ex) {
				if (ex.isDenied() || ex.isUnanswered()) {
					throw ex;
				}
				return ex.getMessage()
						+ ". Create the topic with settings that the cluster accepts; it need not be compacted. "
						+ "Or set 'reports.topic' to the report topic of another group, which can be shared.\n"
						+ cluster.scripts()
							.create(this.name, PARTITIONS, Map.of(TopicConfig.CLEANUP_POLICY_CONFIG, DELETE));
			}
		}
		List<AclOperation> missing = new ArrayList<>(List.of(AclOperation.READ, AclOperation.WRITE));
		missing.removeAll(topic.allowed());
		// Without any permission, the broker does not reveal whether the topic exists,
		// so it may still have to be created.
		if (topic.isDenied() && creates) {
			missing.add(AclOperation.CREATE);
		}
		if (!missing.isEmpty()) {
			return missingPermissionsText(cluster, missing);
		}
		return (topic.partitions().size() >= PARTITIONS) ? null : "Topic '" + this.name + "' needs " + PARTITIONS
				+ " partitions. Add them:\n" + cluster.scripts().addPartitions(this.name, PARTITIONS);
	}

	private String missingPermissionsText(KafkaCluster cluster, List<AclOperation> operations) {
		return "Permissions for topic '" + this.name
				+ "' are missing. Set PRINCIPAL to this application's user, and run:\n"
				+ cluster.scripts().grant(ResourceType.TOPIC, this.name, operations);
	}

}
