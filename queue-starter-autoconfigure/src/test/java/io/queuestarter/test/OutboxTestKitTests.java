package io.queuestarter.test;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.test.annotation.DirtiesContext;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.KafkaBasics;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("slow")
@DirtiesContext
@QueueTest(classes = OutboxTestKitTests.Shop.class, properties = { "url=jdbc:h2:mem:kit",
		"kafka-queue.outbox.enabled=true", "spring.main.web-application-type=none" })
class OutboxTestKitTests {

	@Test
	void testerWaitsForRowsHandlersAndDeadLetterListeners(@Autowired QueueTester queues, @Autowired Orders orders,
			@Autowired PlatformTransactionManager manager) {
		new TransactionTemplate(manager).executeWithoutResult((status) -> orders.place("good", "declined"));
		queues.awaitIdle();
		assertThat(orders.events).containsExactlyInAnyOrder("charged good", "failed declined: No funds");

		queues.advanceOutbox(Orders.LIFE);
		assertThat(orders.events).hasSize(3).endsWith("expired declined");
	}

	@Configuration(proxyBeanMethods = false)
	@KafkaBasics
	@Import({ Database.Beans.class, Orders.class })
	static class Shop {

	}

}
