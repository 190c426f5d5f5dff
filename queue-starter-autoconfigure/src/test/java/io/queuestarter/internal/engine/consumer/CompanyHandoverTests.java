package io.queuestarter.internal.engine.consumer;

import java.time.Duration;
import java.util.Collection;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueListener;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A deployment on the company rig, with only the permissions that the guide lists.
 */
@Tag("slow")
class CompanyHandoverTests {

	private static final int SLOW_CALLS = 200;

	private static final int QUICK_CALLS = 20_000;

	private final Hold hold = new Hold(Duration.ofMinutes(5));

	private final Collection<String> started = new ConcurrentLinkedQueue<>();

	@ParameterizedTest
	@ValueSource(strings = { "classic", "consumer" })
	@Variant(of = "RebalanceTests#partitionsMoveWhileTheirSlowCallsGoOn")
	void nextInstanceWorksWhileTheSlowCallsOfTheLastContinue(String protocol) {
		RigService service = RigService.on(CompanyRig.standard()).grantAll();
		service.send("slow", SLOW_CALLS);
		try (QueueApp leaving = start(service, protocol)) {
			RigService.patiently().until(() -> this.hold.arrived() == SLOW_CALLS);
			try (QueueApp joining = start(service, protocol)) {
				RigService.patiently().until(() -> !joining.queue(Charges.ID).partitions().isEmpty());
				CompletableFuture<Void> stopped = CompletableFuture.runAsync(leaving::close,
						(task) -> new Thread(task).start());
				service.send("quick", QUICK_CALLS);
				RigService.patiently().until(() -> this.started.size() >= SLOW_CALLS + QUICK_CALLS);
				assertThat(stopped).isNotDone();

				this.hold.release();
				stopped.join();
				service.awaitCommitted(SLOW_CALLS + QUICK_CALLS);
			}
		}
		assertThat(this.started.size()).isEqualTo(Set.copyOf(this.started).size()).isEqualTo(SLOW_CALLS + QUICK_CALLS);
	}

	/** The timeouts are long, because the slow calls last for the whole test. */
	private QueueApp start(RigService service, String protocol) {
		QueueApp.Builder app = QueueApp.of();
		service.properties().forEach(app::with);
		return app.with("spring.kafka.consumer.properties.group.protocol", protocol)
			.with("kafka-queue.defaults.timeout", "4m")
			.with("kafka-queue.defaults.shutdown.drain-timeout", "3m")
			.with("spring.lifecycle.timeout-per-shutdown-phase", "4m")
			.prepare((context) -> context.registerBean(SlowCharges.class, SlowCharges::new))
			.start();
	}

	class SlowCharges {

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}")
		void charge(String value) throws InterruptedException {
			CompanyHandoverTests.this.started.add(value);
			if (value.startsWith("slow")) {
				CompanyHandoverTests.this.hold.await();
			}
		}

	}

}
