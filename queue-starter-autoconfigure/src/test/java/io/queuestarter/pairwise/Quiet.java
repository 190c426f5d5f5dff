package io.queuestarter.pairwise;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;

/**
 * Switches the queue's log off, unless one life is repeated.
 */
final class Quiet implements BeforeAllCallback, AfterAllCallback {

	private final LoggingSystem logging = LoggingSystem.get(getClass().getClassLoader());

	@Override
	public void beforeAll(ExtensionContext context) {
		this.logging.setLogLevel("io.queuestarter",
				(Long.getLong("queue.life") != null) ? LogLevel.INFO : LogLevel.OFF);
	}

	@Override
	public void afterAll(ExtensionContext context) {
		this.logging.setLogLevel("io.queuestarter", null);
	}

}
