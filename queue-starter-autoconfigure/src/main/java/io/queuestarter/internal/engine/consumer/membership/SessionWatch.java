package io.queuestarter.internal.engine.consumer.membership;

import java.time.Duration;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.Metric;
import org.jspecify.annotations.Nullable;

/**
 * Notices that the group may have given a consumer's partitions to another. Kafka's
 * client tells that only when it reaches the group again. <em>Consumer thread only.</em>
 */
public final class SessionWatch {

	/**
	 * The first answer may say that the member was removed; the client acts on it before
	 * the second.
	 */
	private static final int ANSWERS_TO_RESUME = 2;

	private final Consumer<?, ?> member;

	/** Counts the answers to heartbeats, with either group protocol. */
	private @Nullable Metric answers;

	/** Counts the answers of all brokers. */
	private @Nullable Metric responses;

	private double seenResponses;

	private double seen;

	private long seenNanos;

	private boolean isLapsed;

	public SessionWatch(Consumer<?, ?> member) {
		this.member = member;
	}

	/** The group has assigned partitions, so the consumer is its member. */
	public void assigned(long nowNanos) {
		this.answers = metric("consumer-coordinator-metrics", "heartbeat-total");
		this.responses = metric("consumer-metrics", "response-total");
		this.seenNanos = nowNanos;
		this.isLapsed = false;
	}

	private @Nullable Metric metric(String group, String name) {
		return this.member.metrics()
			.values()
			.stream()
			.filter((metric) -> metric.metricName().name().equals(name) && metric.metricName().group().equals(group))
			.findAny()
			.orElse(null);
	}

	/**
	 * A member that waits for others to join sends no heartbeats, and keeps its session.
	 * So any answer counts.
	 */
	public void rebalancing(long nowNanos) {
		if (!this.isLapsed && this.responses != null && this.responses.metricValue() instanceof Double total
				&& total > this.seenResponses) {
			this.seenResponses = total;
			this.seenNanos = nowNanos;
		}
	}

	/**
	 * Whether the group has not answered for a time, and has not confirmed the member
	 * since.
	 */
	public boolean isLapsed(Duration silence, long nowNanos) {
		if (this.answers != null && this.answers.metricValue() instanceof Double total) {
			if (total - this.seen >= (this.isLapsed ? ANSWERS_TO_RESUME : 1) || total < this.seen) {
				this.seen = total;
				this.seenNanos = nowNanos;
			}
			this.isLapsed = nowNanos - this.seenNanos >= silence.toNanos();
		}
		return this.isLapsed;
	}

}
