package io.queuestarter.internal.engine.queue;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.consumer.freshfirst.Backlog;
import io.queuestarter.internal.engine.consumer.host.LogBounds;
import io.queuestarter.internal.engine.consumer.snapshot.DeferredView;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.setting.QueueProperties;

import static org.assertj.core.api.Assertions.assertThat;

class StarvationGuardTests {

	private static final long SECOND = Duration.ofSeconds(1).toNanos();

	private static final Instant NOW = Instant.parse("2026-12-21T12:00:00Z");

	private final StarvationGuard turns = new StarvationGuard("previews",
			new QueueProperties.Priority(Map.of("high", 10, "low", 1), Duration.ofMinutes(5)),
			(topic) -> TopicRole.source(topic).withDelayAndRank(Duration.ZERO, topic.equals("low") ? -9 : 0),
			List.of());

	private long nanos;

	@Test
	void prioritiesAreSuspendedUntilTheLowerTopicHasCaughtUpHalfWay() {
		assertThat(isSuspended(NOW.minusSeconds(10), NOW.minusSeconds(300))).isFalse();
		assertThat(isSuspended(NOW.minusSeconds(10), NOW.minusSeconds(320))).isTrue();
		assertThat(isSuspended(NOW.minusSeconds(10), NOW.minusSeconds(170))).isTrue();
		assertThat(isSuspended(NOW.minusSeconds(10), NOW.minusSeconds(150))).isFalse();
	}

	@Test
	void idleTopicsAreUpToDate() {
		assertThat(isSuspended(null, NOW.minusSeconds(320))).isTrue();
		assertThat(isSuspended(NOW.minusSeconds(320), null)).isFalse();
		assertThat(isSuspended(null, null)).isFalse();
	}

	private boolean isSuspended(@Nullable Instant high, @Nullable Instant low) {
		this.nanos += SECOND;
		this.turns.checkIfDue(NOW, this.nanos, () -> List.of(view("high", high), view("low", low)));
		return this.turns.isSuspended();
	}

	private static PartitionView view(String topic, @Nullable Instant waitsSince) {
		return new PartitionView(new TopicPartition(topic, 0), false, 0, false,
				new PartitionView.Commit(0, 0, false, null, 0), 0, NOW, 1, LogBounds.UNKNOWN, 0, 1, 0, 1, List.of(1),
				null, waitsSince, null, false, Instant.EPOCH, Backlog.NONE, 0, DeferredView.NONE);
	}

}
