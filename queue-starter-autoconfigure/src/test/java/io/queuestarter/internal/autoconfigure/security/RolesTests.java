package io.queuestarter.internal.autoconfigure.security;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.MapConfigurationPropertySource;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.autoconfigure.KafkaQueueProperties;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Payloads and key lookup are {@code when-authorized}, unless a test says otherwise. */
class RolesTests {

	private static final Set<String> NOBODY = Set.of();

	private static final Set<String> OPS = Set.of("OPS");

	@Test
	void withoutRolesOnlyReadingIsLeftToTheApplication() {
		assertThat(roles()).isEqualTo(new Roles(Roles.ANY, NOBODY, NOBODY, NOBODY));
		assertThat(roles().canShowPayloads()).isFalse();
	}

	@Test
	void readersNeitherWriteNorSeePayloads() {
		assertThat(roles("security.read-roles=DEV", "security.write-roles="))
			.isEqualTo(new Roles(Set.of("DEV"), NOBODY, NOBODY, NOBODY));
	}

	@ParameterizedTest
	@ValueSource(strings = { "", " ", "\"\"", "[]" })
	void rolesForPayloadsAndKeysDefaultToTheWriters(String blank) {
		assertThat(roles("security.write-roles=OPS", "dlq.roles=" + blank)).isEqualTo(new Roles(OPS, OPS, OPS, OPS));
	}

	@Test
	void ownRolesForPayloadsAndKeysReplaceTheWriters() {
		assertThat(roles("security.write-roles=OPS", "dlq.roles=AUDIT", "dlq.key-lookup-roles=SUPPORT"))
			.isEqualTo(new Roles(OPS, OPS, Set.of("AUDIT"), Set.of("SUPPORT")));
	}

	@Test
	void neverAndAlwaysNeedNoRoles() {
		assertThat(roles("security.write-roles=OPS", "dlq.show-payloads=never", "dlq.key-lookup=always"))
			.isEqualTo(new Roles(OPS, OPS, NOBODY, Roles.ANY));
		assertThat(roles("dlq.show-payloads=always").canShowPayloads()).isTrue();
	}

	@ParameterizedTest
	@ValueSource(strings = { "*", "\"*\"", " '*' ", "[\"*\"]", "*," })
	void starIsNotInherited(String star) {
		assertThat(roles("security.write-roles=" + star)).isEqualTo(new Roles(Roles.ANY, Roles.ANY, NOBODY, NOBODY));
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			security.write-roles=OPS,*                     | security.write-roles is [OPS, *]
			security.read-roles=*,DEV                      | security.read-roles is [*, DEV]
			security.write-roles=* security.read-roles=DEV | without one of the read-roles
			dlq.roles=*                                    | dlq.roles is [*]
			dlq.key-lookup-roles=SUPPORT,*                 | dlq.key-lookup-roles is [SUPPORT, *]
			""")
	void starWithoutAClearMeaningIsRefused(String settings, String message) {
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> roles(settings.split(" ")))
			.withMessageContaining(message);
	}

	private static Roles roles(String... settings) {
		Map<String, String> keys = new HashMap<>(Map.of("kafka-queue.dlq.show-payloads", "when-authorized",
				"kafka-queue.dlq.key-lookup", "when-authorized"));
		for (String setting : settings) {
			String[] parts = setting.split("=", 2);
			keys.put("kafka-queue." + parts[0], parts[1]);
		}
		return Roles.of(new Binder(new MapConfigurationPropertySource(keys)).bindOrCreate("kafka-queue",
				KafkaQueueProperties.class));
	}

}
