package io.queuestarter;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.context.annotation.Lazy;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;

/**
 * Nobody asks for a bean that only has a queue, so a lazy one would never run.
 */
@Tag("broker")
class LazyInitializationTests {

	@ParameterizedTest
	@ValueSource(booleans = { true, false })
	void queueOfALazyBeanRuns(boolean isApplicationLazy) {
		String topic = Broker.newTopic("lazy", 1);
		Broker.send(topic, null, "trip");

		try (QueueApp app = QueueApp.of(isApplicationLazy ? Plain.class : OnDemand.class)
			.with("topic", topic)
			.with("spring.main.lazy-initialization", isApplicationLazy)
			.start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);
		}
	}

	static class Plain {

		@QueueListener(id = "lazy", topics = "${topic}", groupId = "${topic}")
		void handle(String trip) {
		}

	}

	@Lazy
	static class OnDemand extends Plain {

	}

}
