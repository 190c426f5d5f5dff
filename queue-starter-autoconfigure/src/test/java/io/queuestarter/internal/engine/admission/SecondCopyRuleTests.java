package io.queuestarter.internal.engine.admission;

import java.nio.charset.StandardCharsets;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.mockito.Answers;
import org.mockito.ArgumentCaptor;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.BDDMockito.then;
import static org.mockito.Mockito.mock;

/** Which of two copies of a scheduled record is skipped. */
class SecondCopyRuleTests {

	private static final TopicPartition SOURCE = new TopicPartition("trips", 0);

	private final SecondCopyRule rule = new SecondCopyRule(new ManualClock());

	private final ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>("trips", 0, 7, null, new byte[1]);

	SecondCopyRuleTests() {
		this.record.headers().add(QueueSchedule.HEADER, "1700000000000".getBytes(StandardCharsets.UTF_8));
	}

	@ParameterizedTest
	@CsvSource({ "trips, 7, true", "side, 2, true", "side, 1, false" })
	void unfinishedCopyStandsInAtAnotherPosition(String topic, long offset, boolean isSkipped) {
		assertThat(isSkipped(copyAt("side", 1))).isFalse();

		assertThat(isSkipped(copyAt(topic, offset))).isEqualTo(isSkipped);
	}

	@Test
	void copyThatHasRunStandsInForItsOriginal() {
		settleWith(1);

		assertThat(isSkipped(copyAt("trips", 7))).isTrue();
	}

	@Test
	void copyThatRetentionHasDeletedDoesNot() {
		settleWith(0);

		assertThat(isSkipped(copyAt("side", 2))).isFalse();
	}

	private void settleWith(long startNumber) {
		Delivery first = copyAt("side", 1);
		isSkipped(first);
		ArgumentCaptor<Runnable> end = ArgumentCaptor.captor();
		then(first).should().onEnd(end.capture());
		given(first.state()).willReturn(DeliveryState.SETTLED);
		given(first.startNumber()).willReturn(startNumber);
		end.getValue().run();
	}

	private boolean isSkipped(Delivery delivery) {
		return this.rule.check(delivery, this.record, null) != null;
	}

	private Delivery copyAt(String topic, long offset) {
		Delivery delivery = mock(Answers.RETURNS_DEEP_STUBS);
		given(delivery.source()).willReturn(SOURCE);
		given(delivery.polled().copiedFrom()).willReturn(Origin.at(this.record));
		given(delivery.range().partition()).willReturn(new TopicPartition(topic, 0));
		given(delivery.offset()).willReturn(offset);
		given(delivery.state()).willReturn(DeliveryState.QUEUED);
		return delivery;
	}

}
