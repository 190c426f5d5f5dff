package io.queuestarter.testkit;

import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/**
 * What a logger, and those below it, write while this is open. An application that starts
 * sets logging up anew: to be opened while it starts or afterwards. <em>Thread-safe.</em>
 */
public final class LogLines implements AutoCloseable {

	private final List<ILoggingEvent> events = new CopyOnWriteArrayList<>();

	/** Kafka's clients are quiet in tests, unless somebody listens to all loggers. */
	private final Logger clients = (Logger) LoggerFactory.getLogger("org.apache.kafka.clients");

	private final Set<Thread> ignored = ConcurrentHashMap.newKeySet();

	private final Logger logger;

	private final @Nullable Level levelBefore;

	private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {

		@Override
		protected void append(ILoggingEvent event) {
			if (isLate() || LogLines.this.ignored.contains(Thread.currentThread())) {
				return;
			}
			// It is that of the thread that asks first.
			event.getMDCPropertyMap();
			LogLines.this.events.add(event);
		}

	};

	private LogLines(Logger logger, Level level) {
		this.logger = logger;
		this.levelBefore = logger.getLevel();
		logger.setLevel(level);
		if (logger.getName().equals(Logger.ROOT_LOGGER_NAME)) {
			this.clients.setLevel(level);
		}
		this.appender.setContext(logger.getLoggerContext());
		this.appender.start();
		logger.addAppender(this.appender);
	}

	/**
	 * Whether a line tells of something that happened up to ten seconds ago, perhaps in
	 * another test.
	 */
	private static boolean isLate() {
		List<StackTraceElement> stack = List.of(Thread.currentThread().getStackTrace());
		return stack.stream().anyMatch((frame) -> frame.getMethodName().equals("logLastSuppressed"))
				&& stack.stream().noneMatch((frame) -> frame.getClassName().startsWith("org.junit."));
	}

	/** Listens to a logger, which has the level meanwhile. */
	public static LogLines of(String logger, Level level) {
		return new LogLines((Logger) LoggerFactory.getLogger(logger), level);
	}

	/**
	 * Leaves out the other threads that run now, such as the clients that all tests
	 * share.
	 */
	public LogLines withoutEarlierThreads() {
		Thread.getAllStackTraces()
			.keySet()
			.stream()
			.filter((thread) -> thread != Thread.currentThread())
			.forEach(this.ignored::add);
		return this;
	}

	/** Texts of the lines of a level. */
	public List<String> texts(Level level) {
		return this.events.stream()
			.filter((event) -> event.getLevel() == level)
			.map(ILoggingEvent::getFormattedMessage)
			.map(Objects::requireNonNull)
			.toList();
	}

	/** The MDC of each line that has a text in it. */
	public List<Map<String, String>> mdcOf(String text) {
		return this.events.stream()
			.filter((event) -> Objects.requireNonNull(event.getFormattedMessage()).contains(text))
			.map(ILoggingEvent::getMDCPropertyMap)
			.toList();
	}

	/** Number of lines of a level, or above, that carry a stack trace. */
	public long stacks(Level least) {
		return this.events.stream()
			.filter((event) -> event.getLevel().isGreaterOrEqual(least) && event.getThrowableProxy() != null)
			.count();
	}

	/** Texts of the lines of a level, or above. */
	public List<String> textsFrom(Level least) {
		return this.events.stream()
			.filter((event) -> event.getLevel().isGreaterOrEqual(least))
			.map((event) -> event.getLevel() + " " + event.getLoggerName() + ": " + event.getFormattedMessage())
			.toList();
	}

	@Override
	public void close() {
		this.logger.detachAppender(this.appender);
		this.logger.setLevel(this.levelBefore);
		this.clients.setLevel(null);
	}

}
