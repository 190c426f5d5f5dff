package io.queuestarter.internal.control.topics;

import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;

import static org.assertj.core.api.Assertions.assertThat;

@Tag("broker")
class EmptyTopicsTests {

	@Test
	void onlyTopicsKnownToHaveNoRecordAreEmptyAndEachIsAskedForOnce() {
		String empty = Broker.newTopic("empty", 2);
		String filled = Broker.newTopic("filled", 2);
		Broker.send(filled, null, "trip");
		EmptyTopics topics = new EmptyTopics(Broker.cluster(Map.of()));

		assertThat(topics.among(List.of(empty, filled, empty + "-absent"))).containsExactly(empty);
		Broker.send(empty, null, "trip");
		assertThat(topics.among(List.of(empty))).containsExactly(empty);
	}

}
