package io.queuestarter.internal.engine.copies;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The broker may have stored a copy that it has not acknowledged. So the queue reports
 * the topic, and does not repeat the write.
 */
class UnansweredCopyTests {

	private final CopyRig rig = new CopyRig();

	@Test
	void writeIsReportedAfterFifteenSecondsAndNeverRepeated() {
		this.rig.hasOutage = true;
		Delivery delivery = this.rig.move(this.rig.poll(), 0);
		this.rig.advanceSeconds(14);
		assertThat(this.rig.writer().problem()).isNull();
		try (LogLines log = CopyRig.log()) {
			this.rig.advanceSeconds(1);
			assertThat(this.rig.writer().problem())
				.isEqualTo("TimeoutException for 'orders-billing-retry': writes are not acknowledged yet");
			this.rig.advanceSeconds(120);

			assertThat(log.texts(Level.ERROR)).singleElement().asString().contains("for 15 s; 1 wait in memory");
		}
		assertThat(this.rig.writer().counts().failures()).isOne();
		assertThat(this.rig.sentOffsets()).containsExactly(0);
		this.rig.acknowledge(0);
		assertThat(delivery.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(this.rig.writer().problem()).isNull();
	}

	@Test
	void topicIsCheckedAgainBecauseItMayHaveBeenDeleted() {
		this.rig.deadLetter();

		this.rig.advanceSeconds(15);

		assertThat(this.rig.checkedTopics).containsExactly("orders-dlq", "orders-dlq");
	}

	@Test
	void eachWriteHasItsOwnFifteenSeconds() {
		this.rig.deadLetter();
		this.rig.advanceSeconds(1);
		this.rig.deadLetter();
		this.rig.acknowledge(0);

		this.rig.advanceSeconds(14);
		assertThat(this.rig.writer().problem()).isNull();
		this.rig.advanceSeconds(1);

		assertThat(this.rig.writer().problem()).isNotNull();
	}

	@Test
	void lettersPassAnOverdueWriteUntilSixteenMebibytesAreUnanswered() {
		this.rig.deadLetter(200_000);
		this.rig.advanceSeconds(15);

		this.rig.deadLetter(16 << 20);
		Delivery held = this.rig.deadLetter();

		assertThat(this.rig.sentOffsets()).containsExactly(0, 1);
		assertThat(held.state()).isEqualTo(DeliveryState.COPY_FAILED);
		this.rig.acknowledge(1);
		this.rig.advanceSeconds(1);
		assertThat(this.rig.sentOffsets()).containsExactly(0, 1, 2);
	}

}
