package io.queuestarter.test;

import java.time.Duration;
import java.util.stream.IntStream;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Configuration;
import org.springframework.test.annotation.DirtiesContext;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.testkit.KafkaBasics;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A {@link QueueTest} stays quick with the default retries.
 */
@Tag("broker")
@DirtiesContext
@QueueTest(classes = QuickRetriesTests.Billing.class, properties = "spring.main.web-application-type=none")
class QuickRetriesTests {

	/** Otherwise later tests in this JVM would connect to this broker. */
	@AfterAll
	static void forgetTheBroker() {
		System.clearProperty("spring.kafka.bootstrap-servers");
	}

	@Test
	void delaysOfTenAttemptsTakeLessThanASecond(@Autowired QueueTester tester, @Autowired Queues queues) {
		Backoff backoff = queues.find("broken").orElseThrow().settings().retry().backoff();

		assertThat(tester.send("broken", "trip").awaitDeadLettered().attempts()).isEqualTo(10);
		assertThat(IntStream.range(1, 10).mapToObj(backoff::after).reduce(Duration.ZERO, Duration::plus))
			.isLessThan(Duration.ofSeconds(1));
	}

	@Configuration(proxyBeanMethods = false)
	@KafkaBasics
	static class Billing {

		@QueueListener(id = "broken", topics = "fares", groupId = "broken")
		void charge(String trip) {
			throw new IllegalStateException("The card reader is broken");
		}

	}

}
