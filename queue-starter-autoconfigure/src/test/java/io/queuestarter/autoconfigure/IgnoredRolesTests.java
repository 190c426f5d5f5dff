package io.queuestarter.autoconfigure;

import java.util.List;
import java.util.Map;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.mock.env.MockEnvironment;

import io.queuestarter.internal.autoconfigure.settings.EnvironmentVariables;
import io.queuestarter.internal.autoconfigure.settings.IgnoredRoles;
import io.queuestarter.internal.autoconfigure.settings.IgnoredRoles.Setting;

import static org.assertj.core.api.Assertions.assertThat;

/** Which keys count as roles that were meant for the queue endpoints. */
class IgnoredRolesTests {

	private static final String WRITE_ROLES = "kafka-queue.security.write-roles";

	@ParameterizedTest
	@CsvSource({ "spring.kafka-queue.security.write-roles, WRITE", "spring.kafka.queue.security.read-roles[0], READ",
			"management.kafkaQueue.security.writeRoles, WRITE", "kafka-queues.security.write-roles, WRITE",
			"kafka-queue.security.write-role, WRITE", "spring.kafka-queue.dlq.roles, PAYLOADS",
			"KAFKA_QUEUE_SECURITY_WRITE_ROLE, WRITE", "KAFKA_QUEUE_SECURTY_WRITE_ROLES, WRITE",
			"KAFKA_QUEUE_SECURITY_WIRTE_ROLES, WRITE", "KAFKA_QUEUE_SECURITY_READ_ROLE, READ",
			"KAFAK_QUEUE_SECURITY_WRITE_ROLES, WRITE", "KAFKA_QUEUE_WRITE_ROLES, WRITE",
			"KAFKA_QUEUE_SECURITY_ROLES, WRITE", "KAFKA_QUEUE_SECURITY_ADMIN_ROLES, WRITE",
			"KAFKA_QUEUE_DEFAULTS_SECURITY_WRITE_ROLES, WRITE", "SPRING_KAFKA_QUEUE_SECURITY_WRITE_ROLES, WRITE",
			"KAFKA_QUEUE_SECURITY_WRITE_RULES, WRITE", "KAFKA_QUEUE_SECURITY_RAED_ROELS, READ",
			"KAFKA_QUEUE_SECURITY_WRITERS, WRITE", "KAFKA_QUEUE_DLQ_ROLE, PAYLOADS",
			"KAFKA_QUEUE_DLQ_KEY_LOOKUP_ROLE, KEY_LOOKUP" })
	void wrongKeyIsRecognized(String key, Setting setting) {
		assertThat(find(key, "DEV, OPS")).containsExactly(new IgnoredRoles(key, setting, List.of("DEV", "OPS")));
	}

	@ParameterizedTest
	@ValueSource(strings = { WRITE_ROLES, "kafkaQueue.security.readRoles[0]", "kafka-queue.dlq.roles",
			"kafka-queue.dlq.key-lookup", "KAFKA_QUEUE_DLQ_KEY_LOOKUP", "KAFKA_QUEUE_SECURITY_WRITEROLES",
			"KAFKA_QUEUE_SECURITY_READ_ROLES_0", "KAFKA_QUEUE_SECURITY_PROTOCOL", "KAFKA_QUEUE_SECURITY_ENABLED",
			"KAFKA_QUEUE_IAM_ROLE", "KAFKA_QUEUE_ROLE", "KAFKA_QUEUE_SERVICE_HOST", "KAFKA_QUEUE_READ_ONLY",
			"KAFKA_QUEUE_DLQ_TOPIC", "kafka-queue.listeners.roles.timeout", "spring.security.user.roles",
			"app.security.write-roles", "security.write-roles", "app.kafka.security.write-roles",
			"KAFKA_QUEUE_WRITE_RETRIES", "app.kafka.queue.write-retries", "KAFKA_QUEUE_WRITE_MODE",
			"KAFKA_QUEUE_SECURITY_REALM", "KAFKA_QUEUE_DLQ_RULES", "KAFKA_QUEUE_DLQ_ROUTES",
			"KAFKA_QUEUE_SECURITY_IAM_ROLE", "KAFKA_QUEUE_SECURITY_ACCESS_CONTROL", "KAFKA_QUEUE_SECURITY_CONTROLS" })
	void correctAndForeignKeysAreNot(String key) {
		assertThat(find(key, "OPS")).isEmpty();
	}

	@Test
	void emptyValueNamesNoRole() {
		assertThat(find("KAFKA_QUEUE_SECURITY_WRITE_ROLE", " ")).isEmpty();
	}

	@ParameterizedTest
	@CsvSource({ "KAFKA_QUEUE_DLQ_ROLE, KAFKA_QUEUE_DLQ_ROLE to KAFKA_QUEUE_DLQ_ROLES",
			"spring.kafka-queue.dlq.roles[0], spring.kafka-queue.dlq.roles to kafka-queue.dlq.roles" })
	void correctionHasTheFormOfTheKey(String key, String correction) {
		assertThat(find(key, "OPS")).extracting(IgnoredRoles::correction).containsExactly(correction);
	}

	@Test
	void roleOfAwsIsNotOurs() {
		assertThat(find("KAFKA_QUEUE_WRITE_ROLE", "arn:aws:iam::1:role/producer")).isEmpty();
	}

	@Test
	void correctKeyWithoutAValueHidesNoWrongOne() {
		assertThat(find(Map.of(), Map.of("spring." + WRITE_ROLES, "OPS", WRITE_ROLES, "${UNSET:}"))).hasSize(1);
	}

	@Test
	void keyThatHasLostItsIndentationIsRecognized() {
		assertThat(find(Map.of(), Map.of("kafka-queue", "", "security.write-roles", "OPS"))).hasSize(1);
		assertThat(find(Map.of(), Map.of("kafka-queue", "", "spring.security.write-roles", "OPS"))).hasSize(1);
		assertThat(find(Map.of(), Map.of("kafka-queue.security", "", "write-roles[0]", "OPS"))).hasSize(1);
		assertThat(find(Map.of(), Map.of("kafka-queue", "", "security.user.roles", "OPS"))).isEmpty();
	}

	@Test
	void wrongKeyCountsOnlyIfItWouldOverrideTheCorrectOne() {
		assertThat(find(Map.of("KAFKA_QUEUE_SECURITY_WRITE_ROLE", "OPS"), Map.of(WRITE_ROLES, "DEV"))).hasSize(1);
		assertThat(find(Map.of(), Map.of("spring." + WRITE_ROLES, "OLD", WRITE_ROLES, "OPS"))).isEmpty();
		assertThat(find(Map.of("KAFKA_QUEUE_SECURITY_WRITE_ROLES", "OPS"), Map.of("spring." + WRITE_ROLES, "OLD")))
			.isEmpty();
		assertThat(
				find(Map.of("KAFKA_QUEUE_WRITE_ROLES", "OPS"), Map.of(WRITE_ROLES, "ADMIN,${KAFKA_QUEUE_WRITE_ROLES}")))
			.isEmpty();
	}

	private static List<IgnoredRoles> find(String key, String value) {
		return key.contains("_") ? find(Map.of(key, value), Map.of()) : find(Map.of(), Map.of(key, value));
	}

	private static List<IgnoredRoles> find(Map<String, Object> variables, Map<String, Object> file) {
		MockEnvironment environment = new MockEnvironment();
		environment.getPropertySources().addLast(new SystemEnvironmentPropertySource("systemEnvironment", variables));
		environment.getPropertySources().addLast(new MapPropertySource("file", file));
		new EnvironmentVariables(environment);
		return IgnoredRoles.in(environment);
	}

}
