package io.queuestarter.testkit;

import java.util.Map;

import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.server.policy.CreateTopicPolicy;

/**
 * The rig's rule for new topics: those named "restricted" may not set their size limit.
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
	}

	@Override
	public void close() {
	}

}
