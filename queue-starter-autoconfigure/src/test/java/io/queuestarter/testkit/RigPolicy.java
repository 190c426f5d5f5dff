package io.queuestarter.testkit;

import java.util.Map;

import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/**
 * The rig's rule for new topics: those named "restricted" may not set their size limit.
 * Those of a managed service may set it up to 8 MiB, and neither segment.ms nor
 * delete.retention.ms. Those named "uncompacted" may not be compacted, and the service
 * "forbidden" gets no report topic.
 */
public final class RigPolicy implements CreateTopicPolicy {

	@Override
	public void configure(Map<String, ?> configs) {
	}

	@Override
	public void validate(RequestMetadata request) {
		if (request.topic().contains("restricted") && request.configs().containsKey("max.message.bytes")) {
			throw new PolicyViolationException("max.message.bytes is not allowed");
		}
		Map<String, String> settings = request.configs();
		if (request.topic().startsWith("queue-reports-forbidden") || (request.topic().contains("uncompacted")
				&& settings.getOrDefault("cleanup.policy", "").contains("compact"))) {
			throw new PolicyViolationException("No further topic of this kind is allowed");
		}
		if (request.topic().contains(RigService.MANAGED)
				&& (settings.containsKey("segment.ms") || settings.containsKey("delete.retention.ms")
						|| Long.parseLong(settings.getOrDefault("max.message.bytes", "0")) > 8 << 20)) {
			throw new PolicyViolationException("The service does not allow " + settings);
		}
	}

	@Override
	public void close() {
	}

}
