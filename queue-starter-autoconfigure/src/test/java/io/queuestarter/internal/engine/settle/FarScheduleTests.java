package io.queuestarter.internal.engine.settle;

import java.time.Duration;

import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueSchedule;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.handler.decode.PartDecoder;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.settle.ManualLane.Option;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatException;
import static org.assertj.core.api.Assertions.catchException;

/**
 * A record that is scheduled too far ahead can be retried for weeks if it holds its key.
 */
class FarScheduleTests {

	private final ManualLane lane = new ManualLane(1, Option.ORDERED, Option.NO_DEAD_LETTERS);

	private final RecordDecoder decoder = new RecordDecoder(PartDecoder.single("key", new StringDeserializer()),
			PartDecoder.single("value", new StringDeserializer()), false, true);

	@Test
	void retryDoesNotRunTheRecordBeforeItsTime() {
		long due = this.lane.clock.now().plus(Duration.ofDays(31)).toEpochMilli();
		Attempt first = this.lane.start(QueueSchedule.HEADER, Long.toString(due));
		Exception error = catchException(() -> this.decoder.decode(first));
		assertThat(error).hasMessageContaining("at most 30 days ahead");
		first.failed(error);

		this.lane.pass(Duration.ofDays(20));

		Attempt retry = ManualLane.running(first.delivery());
		assertThatException().isThrownBy(() -> this.decoder.decode(retry)).withMessage(error.getMessage());
	}

}
