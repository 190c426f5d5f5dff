package io.queuestarter.internal.control.topics;

import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.resource.ResourceType;

import io.queuestarter.internal.base.cluster.KafkaScripts;
import io.queuestarter.internal.base.cluster.TopicState;

/**
 * Collects the Kafka permissions (ACLs) that a queue lacks. They become one message,
 * which lists the consequences and the shell commands that grant the permissions. <em>Not
 * thread-safe.</em>
 */
final class MissingGrants {

	/** Keeps the message readable if a pattern matches many topics. */
	private static final int MAX_COMMANDS = 30;

	private final Set<String> consequences = new LinkedHashSet<>();

	private final Map<Resource, Set<AclOperation>> grants = new LinkedHashMap<>();

	private boolean isSerious;

	/** Adds a missing permission without which records or commands are affected. */
	void needed(ResourceType type, String name, AclOperation operation, String consequence) {
		this.isSerious = true;
		add(type, name, operation, consequence);
	}

	/** Adds a needed permission, unless the topic already allows the operation. */
	void needed(TopicState topic, AclOperation operation, String consequence) {
		if (!topic.allows(operation)) {
			needed(ResourceType.TOPIC, topic.name(), operation, consequence);
		}
	}

	/**
	 * Adds an optional permission, unless the topic already allows the operation. A
	 * company may withhold such a permission on purpose, so it does not count as serious.
	 */
	void optional(TopicState topic, AclOperation operation, String consequence) {
		if (!topic.allows(operation)) {
			add(ResourceType.TOPIC, topic.name(), operation, consequence);
		}
	}

	private void add(ResourceType type, String name, AclOperation operation, String consequence) {
		this.consequences.add(consequence);
		this.grants.computeIfAbsent(new Resource(type, name), (key) -> EnumSet.noneOf(AclOperation.class))
			.add(operation);
	}

	boolean isSerious() {
		return this.isSerious;
	}

	/** The message for operators; empty if nothing is missing. */
	String text(KafkaScripts scripts) {
		if (this.grants.isEmpty()) {
			return "";
		}
		String commands = this.grants.entrySet()
			.stream()
			.limit(MAX_COMMANDS)
			.map((grant) -> scripts.grant(grant.getKey().type(), grant.getKey().name(), grant.getValue()))
			.collect(Collectors.joining("\n"));
		int more = this.grants.size() - MAX_COMMANDS;
		return "permissions are missing, so\n- " + String.join("\n- ", this.consequences)
				+ "\nA grant needs no restart. For a topic or group that does not exist yet, it can take ten minutes."
				+ "\nTo grant them, set PRINCIPAL to this application's user, such as User:billing, and run:\n"
				+ commands + ((more > 0) ? "\n# and the same for " + more + " more topics" : "");
	}

	private record Resource(ResourceType type, String name) {
	}

}
