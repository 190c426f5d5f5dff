package io.queuestarter.internal.autoconfigure.startup;

import org.springframework.boot.SpringBootVersion;
import org.springframework.context.ApplicationContextInitializer;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.ClassUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.autoconfigure.condition.SwitchCondition;

/**
 * Fails startup if the starter is for another version of Spring Boot, and warns if a
 * library is too old. Otherwise, Spring would fail with a missing class, and no reason.
 */
final class StarterCheck implements ApplicationContextInitializer<ConfigurableApplicationContext> {

	/** A class that only the starter for Spring Boot 3 has. */
	private static final String BOOT_3_MARKER_CLASS = "io.queuestarter.boot3.QueueHealthAutoConfiguration";

	@Override
	public void initialize(ConfigurableApplicationContext context) {
		boolean isStarterForBoot3 = ClassUtils.isPresent(BOOT_3_MARKER_CLASS, context.getClassLoader());
		check(SpringBootVersion.getVersion(), isStarterForBoot3);
		if (SwitchCondition.isOn(context.getEnvironment(), "kafka-queue.enabled", true)) {
			LibraryVersion.checkCommon(getClass().getClassLoader(), isStarterForBoot3);
		}
	}

	static void check(String boot, boolean isStarterForBoot3) {
		if (boot.matches("([12]|3\\.[0-3])\\..*")) {
			throw new QueueConfigurationException(
					"This application runs Spring Boot " + boot + ", but Queue Starter needs 3.4 or later.",
					"Upgrade Spring Boot. Use queue-starter-boot3 on 3.4 and 3.5, and queue-starter from 4.0 on.");
		}
		boolean isBoot3 = boot.startsWith("3.");
		if (isBoot3 != isStarterForBoot3) {
			String right = isBoot3 ? "queue-starter-boot3" : "queue-starter";
			String wrong = isBoot3 ? "queue-starter" : "queue-starter-boot3";
			throw new QueueConfigurationException(
					"This application runs Spring Boot " + boot + ", but " + wrong + " supports Spring Boot "
							+ (isBoot3 ? "4" : "3") + " only.",
					"Replace the dependency " + wrong + " with " + right + ".");
		}
	}

}
