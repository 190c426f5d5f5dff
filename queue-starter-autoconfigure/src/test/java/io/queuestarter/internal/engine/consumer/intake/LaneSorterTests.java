package io.queuestarter.internal.engine.consumer.intake;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.RejectedExecutionException;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.base.context.HeaderValueMapper;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

/**
 * Two lanes, and no worker can be started for the first.
 */
class LaneSorterTests {

	private static final Runnable NOBODY = () -> {
	};

	@Test
	void laneWhoseWorkersCannotBeStartedKeepsNoRecordFromAnother() {
		Dispatcher<Delivery> prod = new Dispatcher<>(1, 0, (worker) -> {
			throw new RejectedExecutionException("No thread");
		}, (task, slot) -> true, NOBODY);
		Dispatcher<Delivery> test = new Dispatcher<>(1, 0, (worker) -> {
		}, (task, slot) -> true, NOBODY);
		ContextRules rules = new ContextRules(new HeaderValueMapper("tenancy", Map.of(), null), List.of("prod", "test"),
				"prod", List.of("prod", "test"), null, null);
		LaneSorter lanes = new LaneSorter(rules, List.of(prod, test), false, (delivery) -> true);
		PartitionRange range = new PartitionRange(Records.partition(0), TopicRole.source("orders"), Progress.UNKNOWN,
				10, new AckedSetCodec(), lanes.open(0, TopicRole.source("orders"), false),
				new ByteBudget(1 << 20, NOBODY), new ByteBudget(1 << 20, NOBODY), NOBODY);
		List<Delivery> admitted = List.of(admit(range, rules, 0, "prod"), admit(range, rules, 1, "test"));

		assertThatThrownBy(() -> lanes.submit(range, admitted)).hasMessage("No thread");

		assertThat(prod.waiting()).isOne();
		assertThat(test.waiting()).isOne();
	}

	private static Delivery admit(PartitionRange range, ContextRules rules, long offset, String lane) {
		ConsumerRecord<byte[], byte[]> record = Records.record(Records.partition(0), offset, 10);
		record.headers().add("tenancy", lane.getBytes(StandardCharsets.UTF_8));
		return range.admit(record, rules.of(record.headers()), 0);
	}

}
