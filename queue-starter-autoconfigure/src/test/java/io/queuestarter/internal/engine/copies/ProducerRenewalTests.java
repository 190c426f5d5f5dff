package io.queuestarter.internal.engine.copies;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

import io.queuestarter.QueueException;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Kafka's producer may be unusable for good, for example if its login failed when it
 * asked for its id. But replacing it can duplicate its open writes, so it is kept while
 * anything else explains the failure.
 */
class ProducerRenewalTests {

	private final CopyRig rig = new CopyRig();

	@ParameterizedTest
	@MethodSource
	void producerIsReplacedOnlyIfTheErrorMayBeItsFault(Exception error, boolean hasOutage, int replacements) {
		this.rig.hasOutage = hasOutage;
		this.rig.deadLetter();
		List<Integer> beforeNextWrite = new ArrayList<>();
		this.rig.onSend = (write) -> beforeNextWrite.add(this.rig.replacedProducers);

		this.rig.failLast(error);
		this.rig.advanceSeconds(30);

		assertThat(beforeNextWrite).containsExactly(replacements);
		assertThat(this.rig.replacedProducers).isEqualTo(replacements);
	}

	static Stream<Arguments> producerIsReplacedOnlyIfTheErrorMayBeItsFault() {
		return Stream.of(Arguments.of(new TimeoutException(), false, 1), Arguments.of(new TimeoutException(), true, 0),
				Arguments.of(new KafkaException("Fatal"), true, 1),
				Arguments.of(new TopicAuthorizationException("Denied"), false, 0),
				Arguments.of(new QueueException("No topic", null), false, 0));
	}

	@Test
	void producerIsReplacedIfAWriteIsOverdueForAMinute() {
		this.rig.deadLetter();

		assertReplacedAfter(15 + 60);
	}

	@ParameterizedTest
	@ValueSource(ints = { 10, 100 })
	void minuteStartsWhenTheOutageWasLastSeen(int seconds) {
		this.rig.hasOutage = true;
		this.rig.deadLetter();
		this.rig.advanceSeconds(15 + seconds + 5);

		this.rig.hasOutage = false;

		// The cluster is asked every ten seconds, and last failed five seconds ago.
		assertReplacedAfter(55);
	}

	@Test
	void minuteStartsAgainWhenTheOldestWriteIsAnswered() {
		this.rig.deadLetter();
		this.rig.advanceSeconds(2);
		this.rig.deadLetter();
		this.rig.advanceSeconds(60);

		this.rig.acknowledge(0);

		assertReplacedAfter(1 + 60);
	}

	private void assertReplacedAfter(int seconds) {
		this.rig.advanceSeconds(seconds - 1);
		assertThat(this.rig.replacedProducers).isZero();
		this.rig.advanceSeconds(1);
		assertThat(this.rig.replacedProducers).isOne();
	}

}
