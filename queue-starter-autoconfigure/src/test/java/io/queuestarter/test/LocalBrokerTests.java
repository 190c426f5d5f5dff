package io.queuestarter.test;

import java.util.List;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueTemplate;
import io.queuestarter.docs.Shop;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for {@link LocalBroker}.
 */
class LocalBrokerTests {

	@Test
	@Tag("slow")
	void applicationRunsOnItInsteadOfItsOwnCluster() {
		try (ConfigurableApplicationContext context = SpringApplication.from(Shop.BillingApplication::main)
			.with(Local.class)
			.run("--spring.kafka.consumer.bootstrap-servers=kafka.invalid:9093", "--spring.kafka.security.protocol=SSL")
			.getApplicationContext()) {
			context.getBean(QueueTemplate.class).send("trips", new Shop.Trip("visa", 2500)).join();

			QueueApp.eventually()
				.until(() -> context.getBean(Queues.class)
					.find("billing")
					.orElseThrow()
					.outcomes()
					.acknowledgedCount() == 1);
		}
	}

	@Test
	void classOfTheApplicationOrOfAJarIsRefused() {
		for (Class<?> type : List.of(LocalBroker.class, SpringApplication.class, String.class)) {
			assertThatExceptionOfType(QueueConfigurationException.class)
				.isThrownBy(() -> LocalBrokerRegistrar.requireTestCode(type))
				.withMessageContaining("In production");
		}
	}

	@LocalBroker
	static class Local {

	}

}
