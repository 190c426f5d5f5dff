package io.queuestarter.internal.engine.consumer.membership;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.common.Metric;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.GroupDescription;

/**
 * Detects that a consumer's session may have expired, so that another member may own its
 * partitions. Kafka's client reports that only when it reaches the group again, and until
 * then two instances would run the same records. The session counts as <em>lapsed</em> if
 * the group has not confirmed the member for {@code longestSilence}, which is somewhat
 * less than the session timeout. <em>Consumer thread only.</em>
 */
/*
 * Answers to heartbeats prove the membership. But with the classic protocol, a member
 * that waits for others to join sends none, and keeps its session. So after half of the
 * allowed silence, the coordinator is asked over another connection.
 */
public final class SessionWatch {

	/**
	 * Heartbeat answers after which a lapsed session is alive again. The first answer may
	 * say that the member was removed, and the client acts on that before the second.
	 */
	private static final int ANSWERS_TO_RESUME = 2;

	private static final long REQUEST_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(2);

	private static final long MIN_REFRESH_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	private static final int POLLS_PER_SILENCE = 6;

	private final Consumer<?, ?> member;

	private final Supplier<CompletableFuture<GroupDescription>> coordinator;

	/** Counts the answers to heartbeats, with either group protocol. */
	private @Nullable Metric heartbeats;

	private boolean hasJoined;

	private double heartbeatCount;

	private long confirmedNanos;

	private @Nullable CompletableFuture<GroupDescription> pendingRequest;

	private long askedNanos;

	/** The coordinator's latest answer during this silence, unless it is outdated. */
	private @Nullable GroupDescription group;

	/** When the request for that answer was sent. */
	private long groupNanos;

	private boolean isLapsed;

	public SessionWatch(Consumer<?, ?> member, Supplier<CompletableFuture<GroupDescription>> coordinator) {
		this.member = member;
		this.coordinator = coordinator;
	}

	/** The group has assigned partitions, so the consumer is its member. */
	public void assigned(long nowNanos) {
		this.heartbeats = this.member.metrics()
			.values()
			.stream()
			.filter((metric) -> metric.metricName().name().equals("heartbeat-total")
					&& metric.metricName().group().equals("consumer-coordinator-metrics"))
			.findAny()
			.orElse(null);
		this.hasJoined = true;
		answered(nowNanos);
	}

	private void answered(long nowNanos) {
		this.confirmedNanos = nowNanos;
		this.askedNanos = nowNanos;
		this.pendingRequest = null;
		this.group = null;
		this.isLapsed = false;
	}

	/**
	 * Reads the latest answers to heartbeats and from the coordinator, and decides
	 * whether the session has lapsed. Call it before each poll, and before polled records
	 * start.
	 */
	public void refresh(Duration longestSilence, long nowNanos) {
		if (this.heartbeats == null || !(this.heartbeats.metricValue() instanceof Double total)) {
			// A client without the heartbeat metric cannot be watched.
			this.confirmedNanos = nowNanos;
			return;
		}
		long limit = longestSilence.toNanos();
		// After a freeze of the process, this call is the first to see the silence.
		boolean wasSilent = this.isLapsed || isSilentFor(limit, nowNanos);
		if (total - this.heartbeatCount >= (wasSilent ? ANSWERS_TO_RESUME : 1) || total < this.heartbeatCount) {
			this.heartbeatCount = total;
			answered(nowNanos);
		}
		if (nowNanos - this.confirmedNanos >= limit / 2) {
			askCoordinator(limit / 2, nowNanos);
		}
		boolean isSilent = isSilentFor(limit, nowNanos);
		if (isSilent && !this.isLapsed) {
			// An answer from before the silence must not help to resume.
			this.heartbeatCount = total;
		}
		this.isLapsed = isSilent;
	}

	private boolean isSilentFor(long nanos, long nowNanos) {
		return nowNanos - this.confirmedNanos >= nanos && !waitsInRebalance();
	}

	/**
	 * The longest poll after which the coordinator's answer is still read in time. A
	 * heartbeat counts from the end of its poll, so a poll must also be shorter than the
	 * rest of the session after {@code longestSilence}.
	 */
	public long nanosUntilRefresh(Duration longestSilence, long nowNanos) {
		long limit = longestSilence.toNanos();
		return Math.max(MIN_REFRESH_NANOS,
				Math.min(limit / POLLS_PER_SILENCE, limit / 2 - (nowNanos - this.confirmedNanos)));
	}

	/**
	 * Sends a request to the coordinator if one is due, and reads an answer that has
	 * arrived. Never waits.
	 * @param validNanos time from a request until its answer is outdated
	 */
	private void askCoordinator(long validNanos, long nowNanos) {
		if (this.pendingRequest == null
				&& nowNanos - this.askedNanos >= Math.min(REQUEST_INTERVAL_NANOS, validNanos / 4)) {
			this.pendingRequest = this.coordinator.get();
			this.askedNanos = nowNanos;
		}
		if (this.pendingRequest != null && this.pendingRequest.isDone()) {
			// A failed request confirms nothing, and the finding CUT_OFF follows.
			GroupDescription answer = this.pendingRequest.isCompletedExceptionally() ? null
					: this.pendingRequest.join();
			this.pendingRequest = null;
			// After a rebalance, the member needs a moment to learn of its end.
			boolean hasJustEnded = answer != null && !answer.awaitsMembers() && waitsInRebalance()
					&& isListedIn(answer);
			if (answer != null && !hasJustEnded) {
				this.group = answer;
				this.groupNanos = this.askedNanos;
			}
		}
		if (nowNanos - this.groupNanos >= validNanos) {
			this.group = null;
		}
	}

	private boolean isListedIn(GroupDescription description) {
		return description.memberIds().contains(this.member.groupMetadata().memberId());
	}

	/**
	 * Whether the coordinator lists the member in a group that is rebalancing. Missing
	 * heartbeats are then harmless.
	 */
	private boolean waitsInRebalance() {
		return this.group != null && this.group.awaitsMembers() && isListedIn(this.group);
	}

	/** Whether the group has not confirmed the member for too long. */
	public boolean isLapsed() {
		return this.isLapsed;
	}

	/** Whether the consumer has joined, and the group still answers it. */
	public boolean isAlive() {
		return this.hasJoined && !this.isLapsed;
	}

	/**
	 * Whether the session has lapsed, although the coordinator answers over the other
	 * connection and the group is not waiting for members. The fault then seems to lie
	 * with this consumer, which is replaced if it does not recover.
	 */
	public boolean isLapsedWithoutCause() {
		return this.isLapsed && this.group != null && !this.group.awaitsMembers();
	}

	/**
	 * Whether the group has confirmed the member after the given time, or lists it in a
	 * current rebalance.
	 */
	public boolean isConfirmedAfter(long nanos) {
		return (this.hasJoined && this.confirmedNanos - nanos > 0) || waitsInRebalance();
	}

}
