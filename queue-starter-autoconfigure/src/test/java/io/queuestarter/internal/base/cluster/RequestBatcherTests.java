package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

class RequestBatcherTests {

	private final RequestBatcher<String> batcher = new RequestBatcher<>();

	private final List<Map<String, KafkaFuture<String>>> requests = new CopyOnWriteArrayList<>();

	@Test
	void questionsBehindARequestShareTheNextAndEachGetsItsOwnAnswer() {
		KafkaFuture<String> first = ask("a");
		KafkaFuture<String> again = ask("a");
		KafkaFuture<String> other = ask("b");

		answer(0, "a").complete("old");
		answer(1, "a").complete("new");
		answer(1, "b").completeExceptionally(new GroupAuthorizationException("denied"));

		assertThat(this.requests).hasSize(2);
		assertThat(first).succeedsWithin(Duration.ZERO).isEqualTo("old");
		assertThat(again).succeedsWithin(Duration.ZERO).isEqualTo("new");
		assertThat(other).failsWithin(Duration.ZERO)
			.withThrowableThat()
			.withCauseExactlyInstanceOf(GroupAuthorizationException.class);
	}

	@Test
	void requestThatFailsOrGetsNoAnswerDoesNotStopTheNext() {
		assertThat(this.batcher.ask(Set.of("a"), 1, (names) -> {
			throw new IllegalStateException("closed");
		}).get("a")).failsWithin(Duration.ZERO);
		ask("a");

		ask("b");

		QueueApp.eventually().until(() -> this.requests.size() == 2);
	}

	private KafkaFuture<String> ask(String name) {
		return this.batcher.ask(Set.of(name), 1, (names) -> {
			Map<String, KafkaFuture<String>> answers = names.stream()
				.collect(Collectors.toMap(Function.identity(), (each) -> new KafkaFutureImpl<>()));
			this.requests.add(answers);
			return answers;
		}).get(name);
	}

	private KafkaFutureImpl<String> answer(int request, String name) {
		return (KafkaFutureImpl<String>) this.requests.get(request).get(name);
	}

}
