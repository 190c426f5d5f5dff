package io.queuestarter.internal.engine.copies;

import ch.qos.logback.classic.Level;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.TimeoutException;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.cluster.Compression;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A record that can also wait in memory is either copied or handed back, never both.
 */
class OptionalCopyTests {

	private final CopyRig rig = new CopyRig();

	private final Delivery delivery = this.rig.poll();

	private int handedBack;

	@Test
	void recordWhoseCopyIsStoredIsSettled() {
		offer(this.rig.writer());

		this.rig.acknowledge(0);

		assertThat(this.delivery.state()).isEqualTo(DeliveryState.COPIED);
		assertThat(this.handedBack).isZero();
	}

	@Test
	void recordIsHandedBackIfTheTopicFails() {
		offer(this.rig.writer());

		this.rig.failLast(new TimeoutException());

		assertThat(this.rig.writer().isFailing(CopyRig.SIDE.topic())).isTrue();
		assertHandedBackAfter(1);
	}

	@Test
	void recordThatIsTooLargeIsNotDeadLettered() {
		offer(this.rig.writer());

		this.rig.refuseAsTooLarge();

		assertHandedBackAfter(Compression.values().length);
	}

	@Test
	void refusedRecordIsNotDeadLettered() {
		offer(this.rig.writer());
		try (LogLines log = CopyRig.log()) {
			this.rig.failLast(new InvalidRecordException("no key"));

			assertThat(log.texts(Level.WARN))
				.containsExactly("orders-1@0 was refused by 'orders-billing-retry': no key; it waits in memory");
		}
		assertHandedBackAfter(1);
	}

	@Test
	void releasedRecordIsNotHandedBack() {
		offer(this.rig.writer());
		this.delivery.release();

		this.rig.failLast(new TimeoutException());

		assertThat(this.handedBack).isZero();
	}

	@Test
	void writerWithoutOptionalCopiesHandsTheRecordBackAtOnce() {
		offer(this.rig.writer()::publish);

		assertHandedBackAfter(0);
	}

	private void offer(CopyWriter writer) {
		writer.offer(this.delivery, CopyRig.NACK, CopyRig.SIDE, () -> this.handedBack++);
		this.rig.runWriter();
	}

	private void assertHandedBackAfter(int writes) {
		this.rig.advanceSeconds(60);
		assertThat(this.handedBack).isOne();
		assertThat(this.delivery.state()).isEqualTo(DeliveryState.DECIDING);
		assertThat(this.rig.writes).hasSize(writes);
		assertThat(this.rig.writer().counts().waiting()).isZero();
	}

}
