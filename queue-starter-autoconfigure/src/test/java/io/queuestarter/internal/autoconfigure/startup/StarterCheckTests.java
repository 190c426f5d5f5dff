package io.queuestarter.internal.autoconfigure.startup;

import org.junit.jupiter.api.Test;

import io.queuestarter.QueueConfigurationException;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Tests for {@link StarterCheck}.
 */
class StarterCheckTests {

	@Test
	void starterMatchesItsSpringBoot() {
		assertThatCode(() -> StarterCheck.check("4.2.0", false)).doesNotThrowAnyException();
		assertThatCode(() -> StarterCheck.check("3.5.16", true)).doesNotThrowAnyException();
	}

	@Test
	void starterForAnotherSpringBootFailsStartUpAndNamesTheRightOne() {
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> StarterCheck.check("3.5.16", false))
			.withMessageContaining("Replace the dependency queue-starter with queue-starter-boot3.");
		assertThatExceptionOfType(QueueConfigurationException.class).isThrownBy(() -> StarterCheck.check("4.2.0", true))
			.withMessageContaining("Replace the dependency queue-starter-boot3 with queue-starter.");
	}

	@Test
	void olderSpringBootFailsStartUpAndNamesTheLowestVersion() {
		assertThatCode(() -> StarterCheck.check("3.4.13", true)).doesNotThrowAnyException();
		assertThatExceptionOfType(QueueConfigurationException.class)
			.isThrownBy(() -> StarterCheck.check("3.2.12", true))
			.withMessageContaining("needs 3.4 or later");
	}

}
