package io.queuestarter.internal.control.topics;

import java.util.List;
import java.util.stream.LongStream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

class OldCopiesTests {

	@Test
	void commitWithoutRoomForAllOldCopiesSkipsNoWaitingOneAndSaysSo() {
		List<Long> waiting = LongStream.range(0, 20_000).map((number) -> 3 * number).boxed().toList();

		try (LogLines log = LogLines.of(OldCopies.class.getName(), Level.WARN)) {
			OffsetAndMetadata commit = OldCopies.allSettledBut(new TopicPartition("crowded", 0), waiting, 60_000);

			OffsetRanges settled = AckedSetCodec.decode(commit.offset(), commit.metadata()).orElseThrow().settled();
			assertThat(waiting).noneMatch(settled::contains);
			assertThat(settled.contains(1)).isTrue();
			assertThat(settled.contains(59_999)).isFalse();
			assertThat(log.texts(Level.WARN)).anyMatch((text) -> text.contains("'crowded-0' has no room"));
		}
	}

}
