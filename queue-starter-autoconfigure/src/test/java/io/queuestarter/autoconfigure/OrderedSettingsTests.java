package io.queuestarter.autoconfigure;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.context.ApplicationContext;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.engine.deferred.Deferring;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.SpringCaches;

import static org.assertj.core.api.Assertions.assertThat;

/** Which settings an ordered queue takes. No queue starts. */
class OrderedSettingsTests {

	private static final String OWN = "kafka-queue.listeners.ledger.";

	private final ApplicationContextRunner runner = SpringCaches.newRunner()
		.withUserConfiguration(ExistingBeansTests.Application.class, StartupAdviceTests.Stopped.class)
		.withBean(Ledger.class);

	@ParameterizedTest
	@CsvSource({ "ordering=key,ON", "ordering=latest,ON", "ordering=partition,UNSUPPORTED",
			"ordering=unordered,UNSUPPORTED", "lanes.header=lane,UNSUPPORTED", "ledger.capacity=100,OFF" })
	void keysAreDeferredWhereverThatCanWork(String setting, Deferring result) {
		this.runner.withPropertyValues(OWN + setting)
			.run((context) -> assertThat(settings(context).deferring()).isEqualTo(result));
	}

	@ParameterizedTest
	@CsvSource({ "'',", "provider,customer" })
	void tenantHeaderOfALaneAppliesOnlyIfTheQueueHasOne(String ofQueue, String ofLane) {
		this.runner
			.withPropertyValues(OWN + "dispatch.tenant-header=" + ofQueue, OWN + "lanes.header=lane",
					OWN + "lanes.named.test.values=test", OWN + "lanes.named.test.dispatch.tenant-header=customer",
					OWN + "retry.side-topic=none")
			.run((context) -> assertThat(
					settings(context).lanes().served().get("test").properties().dispatch().tenantHeader())
				.isEqualTo(ofLane));
	}

	@ParameterizedTest
	@Cases(value = "listeners.ledger.timeout=5s, true, none, none",
			variants = { "defaults.retry.max-attempts=10, true, 10, none",
					"defaults.retry.give-up-after=1h, false, none, PT1H",
					"listeners.ledger.dlq.enabled=false, false, 10, PT1H",
					"listeners.ledger.ordering=unordered, false, 10, PT1H" })
	void retryLimitsHaveNoDefaultWhereKeysAreHeld(String setting, boolean holds, String attempts, String time) {
		this.runner.withPropertyValues("kafka-queue." + setting).run((context) -> {
			assertThat(settings(context).holdsKeys()).isEqualTo(holds);
			assertThat(settings(context).effectiveOrigins())
				.extractingByKeys("retry.max-attempts", "retry.give-up-after")
				.extracting(QueueSettings.Origin::value)
				.containsExactly(attempts, time);
		});
	}

	@ParameterizedTest
	@CsvSource({ "inbox=record", "max-age=1h" })
	void latestRefusesSettingsThatMayDropTheNewestRecord(String setting) {
		this.runner.withPropertyValues(OWN + "ordering=latest", "kafka-queue.defaults." + setting)
			.run((context) -> assertThat(context).getFailure()
				.hasMessageContainingAll("set by kafka-queue.defaults." + setting.split("=")[0],
						"but ordering is latest"));
	}

	private static QueueSettings settings(ApplicationContext context) {
		return context.getBean(Queues.class).all().iterator().next().settings();
	}

	static class Ledger {

		@QueueListener(id = "ledger", topics = "entries", groupId = "ledger", ordering = "key")
		void book(String entry) {
		}

	}

}
