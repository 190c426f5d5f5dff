package io.queuestarter.pairwise;

import ch.qos.logback.classic.Level;
import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;

import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Switches the queue's log off, unless one life is repeated. A background task that
 * throws fails the tests, because it would only be logged.
 */
final class Quiet implements BeforeAllCallback, AfterAllCallback {

	private final LoggingSystem logging = LoggingSystem.get(getClass().getClassLoader());

	private LogLines tasks;

	@Override
	public void beforeAll(ExtensionContext context) {
		this.logging.setLogLevel("io.queuestarter",
				(Long.getLong("queue.life") != null) ? LogLevel.INFO : LogLevel.OFF);
		this.tasks = LogLines.of(RecurringTask.class.getName(), Level.WARN);
	}

	@Override
	public void afterAll(ExtensionContext context) {
		this.logging.setLogLevel("io.queuestarter", null);
		this.tasks.close();
		assertThat(this.tasks.texts(Level.WARN)).isEmpty();
	}

}
