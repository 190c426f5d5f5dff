package io.queuestarter.internal.engine.admission;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.internal.engine.delivery.Delivery;

/**
 * The admission rule that skips the copies of other consumer groups in a side or schedule
 * topic. Groups whose queues have the same id and source topic share these topics, and
 * each group must run only its own copies. <em>Thread-safe.</em>
 */
final class OtherGroupRule implements Rule {

	private static final Logger LOGGER = LoggerFactory.getLogger(OtherGroupRule.class);

	private final byte[] group;

	/** Topics that have already been logged as shared. */
	private final Set<String> shared = ConcurrentHashMap.newKeySet();

	OtherGroupRule(String group) {
		this.group = group.getBytes(StandardCharsets.UTF_8);
	}

	@Override
	public @Nullable AdmissionDecision check(Delivery delivery, ConsumerRecord<byte[], byte[]> record, Lane lane) {
		Header writer = record.headers().lastHeader(KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP);
		if (writer == null || writer.value() == null || Arrays.equals(this.group, writer.value())) {
			return null;
		}
		if (this.shared.add(record.topic())) {
			LOGGER.info("'{}' contains records of other consumer groups, which are skipped", record.topic());
		}
		return AdmissionDecision.SKIP;
	}

}
