package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * An older service on two instances of the company rig: it has a bounded executor,
 * commits automatically elsewhere, and pauses its containers.
 */
@Tag("slow")
class CompanyGuestTests {

	private final CompanyRig rig = CompanyRig.standard();

	private final RigService service = RigService.on(this.rig).grantAll();

	@Test
	void boundedExecutorCostsNoRecordAndAPausedContainerStartsNone() {
		int count = Effort.of(4_000, 40_000);
		try (QueueApp first = start(); QueueApp second = start()) {
			RigService.patiently()
				.until(() -> first.queue(Charges.ID).partitions().size() == 1
						&& second.queue(Charges.ID).partitions().size() == 1);
			List<QueueApp> apps = List.of(first, second);
			this.service.send("", count);
			RigService.patiently()
				.until(() -> apps.stream().allMatch((app) -> app.bean(Fares.class).refusals.get() > 0));

			TopicPartition partition = new TopicPartition(this.service.name(),
					second.queue(Charges.ID).partitions().get(0).partition().partition());
			container(first).pause();
			container(second).pausePartition(partition);
			RigService.patiently()
				.until(() -> container(first).isContainerPaused() && container(second).isPartitionPaused(partition));
			apps.forEach((app) -> app.bean(Fares.class).open.complete(null));
			apps.forEach(CompanyGuestTests::assertPaused);
			container(first).resume();
			container(second).resumePartition(partition);

			this.service.awaitCommitted(count);
			RigService.patiently()
				.untilAsserted(() -> assertThat(apps.stream().flatMap((app) -> app.bean(Fares.class).charged.stream()))
					.hasSize(count)
					.doesNotHaveDuplicates());
			assertThat(apps)
				.allSatisfy((app) -> assertThat(app.bean(Fares.class).refusals).hasValueLessThan(count / 8));
			assertThat(this.rig.records(this.service.deadLetters())).isZero();
			assertThat(Charges.findings(first)).isEmpty();
		}
	}

	private static void assertPaused(QueueApp app) {
		Queue queue = app.queue(Charges.ID);
		RigService.patiently()
			.during(Duration.ofSeconds(1))
			.until(() -> queue.figures().inFlight() == 0
					&& queue.figures().waiting().getOrDefault(WaitReason.PAUSE, 0) > 0);
		assertThat(app.bean(Fares.class).charged).as("those in flight").hasSizeLessThanOrEqualTo(250);
		RigService.patiently()
			.untilAsserted(
					() -> assertThat(queue.partitions()).allMatch((view) -> view.stuckFor(Instant.now()).isZero()));
		Charges.awaitFinding(app, "PAUSED", "the application has paused");
	}

	/** The executor stands still at first, so that it fills on any machine. */
	private QueueApp start() {
		return this.service.app(Fares.class).with("spring.kafka.consumer.enable-auto-commit", true).start();
	}

	private static MessageListenerContainer container(QueueApp app) {
		return app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer(Charges.ID);
	}

	static class Fares implements AutoCloseable {

		final Collection<Long> charged = new ConcurrentLinkedQueue<>();

		final AtomicInteger refusals = new AtomicInteger();

		final CompletableFuture<Void> open = new CompletableFuture<>();

		private final ExecutorService executor = new ThreadPoolExecutor(10, 10, 0, TimeUnit.SECONDS,
				new ArrayBlockingQueue<>(20), (task, pool) -> {
					this.refusals.incrementAndGet();
					throw new RejectedExecutionException();
				});

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", timeout = "5m")
		CompletableFuture<Void> charge(ConsumerRecord<String, Long> fare) {
			return CompletableFuture.runAsync(() -> {
				this.open.join();
				LockSupport.parkNanos(10_000_000);
				this.charged.add(fare.value());
			}, this.executor);
		}

		@Override
		public void close() {
			this.open.complete(null);
			this.executor.shutdown();
		}

	}

}
