package io.queuestarter.autoconfigure;

import java.util.Map;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Which settings {@code dispatch.tenant-max-in-flight} and {@code dispatch.tenant-rate}
 * need.
 */
class TenantLimitSettingsTests {

	private static final String LIMIT = "dispatch.tenant-max-in-flight";

	@Test
	void limitWithoutAHeaderNamesTheMissingSetting() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> Settings.of(Map.of(LIMIT, "5"), false))
			.withMessageContainingAll(LIMIT + " is 5", "no header names the tenant");
	}

	@Test
	void limitOfALaneNeedsAHeaderToo() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> Settings.of(Map.of("lanes.header", "lane", "lanes.named.test." + LIMIT, "5"), false))
			.withMessageContainingAll("lane 'test'", "no header names the tenant");
	}

	@Test
	void laneWithAHeaderInheritsTheLimit() {
		QueueSettings settings = Settings
			.of(Map.of(LIMIT, "5", "lanes.header", "lane", "lanes.named.test.dispatch.tenant-header", "tenant"), false);

		assertThat(settings.lanes().served().get("test").properties().dispatch().tenantMaxInFlight()).isEqualTo(5);
	}

	@ParameterizedTest
	@CsvSource({ "tenant, dispatch.tenant-rate, quick, a rate such as", "tenant, dispatch.tenant-rate, 0, above 0",
			"'', dispatch.tenant-rate, 30/m, no header names the tenant",
			"tenant, lanes.named.test.dispatch.tenant-rate, 30/m, it applies to the whole queue" })
	void rateThatCannotApplyIsRefused(String header, String key, String value, String cause) {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> Settings.of(Map.of("dispatch.tenant-header", header, "lanes.header", "lane",
					"lanes.named.test.values", "test", key, value), false))
			.withMessageContainingAll("dispatch.tenant-rate", value, cause);
	}

	@Test
	void limitOfZeroIsRefused() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> Settings.of(Map.of(LIMIT, "0", "dispatch.tenant-header", "tenant"), false))
			.withMessageContaining(LIMIT + " is 0");
	}

}
