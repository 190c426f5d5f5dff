package io.queuestarter.internal.spring.push;

import java.io.IOException;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

import com.sun.net.httpserver.HttpExchange;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.settle.Outcomes;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * In an ordered push queue, a key waits for the answer to a request that has timed out.
 */
@Tag("broker")
class OrderedPushTests {

	private static final String PREFIX = "kafka-queue.listeners.accounts.";

	private final String topic = Broker.newTopic("ordered-push", 1);

	@Test
	@Variant(of = "OrderedResultTests#keyWaitsForTheEndOfAResultThatHasTimedOut")
	void keyWaitsForTheLateAnswerOfAnHttpService() throws IOException {
		CompletableFuture<HttpExchange> first = new CompletableFuture<>();
		try (HttpService service = holdingFirst(first); QueueApp app = app(service).start()) {
			QueueApp.eventually()
				.until(() -> first.isDone()
						&& app.queue("accounts").figures().waiting().getOrDefault(WaitReason.CALL, 0) == 1);
			assertThat(service.bodies("/accounts")).containsExactly("1");

			HttpService.status(204).handle(first.join());

			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == 2);
			assertThat(service.bodies("/accounts")).startsWith("1", "1").endsWith("2").isSorted();
		}
	}

	@Test
	@Variant(of = "OrderedResultTests#hangingMonoIsCancelledAtMaxTimeout")
	void requestWithoutAnAnswerEndsAtMaxTimeout() {
		try (HttpService service = holdingFirst(new CompletableFuture<>());
				QueueApp app = app(service).with(PREFIX + "max-timeout", "2s").start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == 2);

			assertThat(app.queue("accounts").outcomes().timedOutCount()).isPositive();
			assertThat(service.bodies("/accounts")).startsWith("1", "1").endsWith("2");
		}
	}

	@Test
	void serviceGetsOnlyTheNewestRecordOfAKey() {
		try (HttpService service = new HttpService().answering(HttpService.status(204));
				QueueApp app = app(service).with(PREFIX + "ordering", "latest").start()) {
			QueueApp.eventually().until(() -> Broker.committedOffset(this.topic, this.topic, 0) == 2);

			assertThat(service.bodies("/accounts")).containsExactly("2");
			assertThat(app.queue("accounts").outcomes())
				.extracting(Outcomes::acknowledgedCount, Outcomes::supersededCount)
				.containsExactly(1L, 1L);
		}
	}

	private static HttpService holdingFirst(CompletableFuture<HttpExchange> first) {
		return new HttpService().answering((exchange) -> {
			if (!first.complete(exchange)) {
				HttpService.status(204).handle(exchange);
			}
		});
	}

	private QueueApp.Builder app(HttpService service) {
		Stream.of("1", "2").forEach((value) -> Broker.send(this.topic, "account", value));
		return QueueApp.of()
			.with(PREFIX + "group", this.topic)
			.with(PREFIX + "ordering", "key")
			.with(PREFIX + "timeout", "1s")
			.with(PREFIX + "push.topics", this.topic)
			.with(PREFIX + "push.url", service.url() + "/accounts");
	}

}
