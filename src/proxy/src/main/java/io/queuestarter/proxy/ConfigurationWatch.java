package io.queuestarter.proxy;

import java.nio.charset.CharacterCodingException;
import java.util.List;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.diagnostics.FailureAnalysis;
import org.springframework.context.SmartLifecycle;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.scheduling.concurrent.CustomizableThreadFactory;
import org.springframework.stereotype.Component;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueException;
import io.queuestarter.internal.autoconfigure.push.PushQueues;

/**
 * Reads the proxy's configuration files every second, and applies changes to its queues
 * and credentials. An invalid version is reported, and the last good one stays in force.
 * <p>
 * It polls, because events of the file system miss the swapped links of a Kubernetes
 * ConfigMap, network drives, and imports that appear later.
 */
@Component
class ConfigurationWatch implements SmartLifecycle {

	private static final Logger LOGGER = LoggerFactory.getLogger(ConfigurationWatch.class);

	private static final long INTERVAL_SECONDS = 1;

	/**
	 * A refused version is tried again after this many reads, because the cause may lie
	 * outside the files, such as a missing certificate.
	 */
	private static final int READS_UNTIL_RETRY = 30;

	private final ScheduledExecutorService thread = Executors
		.newSingleThreadScheduledExecutor(new CustomizableThreadFactory("proxy-configuration-"));

	private final ConfigurationFiles atStartup;

	private final PushQueues queues;

	private final Credentials credentials;

	/** The version in force. Used by the watch's thread only. */
	private ConfigurationFiles lastGood;

	/** The values or the error of the last read. Used by the watch's thread only. */
	private Object lastRead;

	/**
	 * How many reads in a row have repeated that result. It starts at 1, because the
	 * first version is already applied. Used by the watch's thread only.
	 */
	private long unchangedReads = 1;

	/** Volatile; written by the watch's thread. */
	private volatile State state = new State(null, List.of());

	private volatile boolean isRunning;

	ConfigurationWatch(ConfigurableEnvironment environment, PushQueues queues, Credentials credentials) {
		this.atStartup = ConfigurationFiles.of(environment);
		this.lastGood = this.atStartup;
		this.lastRead = this.atStartup.values();
		this.queues = queues;
		this.credentials = credentials;
	}

	State state() {
		return this.state;
	}

	@Override
	public void start() {
		this.isRunning = true;
		if (this.atStartup.values().isEmpty()) {
			LOGGER.warn(
					"There is no configuration file. Name it after the jar: java -jar queue-starter-proxy.jar proxy.yml");
		}
		else {
			LOGGER.info("Following the queues in {}", this.atStartup.names());
		}
		Future<?> unused = this.thread.scheduleWithFixedDelay(this::checkFiles, INTERVAL_SECONDS, INTERVAL_SECONDS,
				TimeUnit.SECONDS);
	}

	/**
	 * Reads the files, and applies a new version. It catches even an {@code Error}, such
	 * as that of a YAML anchor within itself, because the executor would not run this
	 * method again.
	 */
	private void checkFiles() {
		ConfigurationFiles next;
		try {
			next = this.atStartup.readAgain();
		}
		catch (Throwable ex) {
			if (isDue(describe(ex))) {
				refuse(ex);
			}
			return;
		}
		if (isDue(next.values())) {
			try {
				apply(next);
			}
			catch (Throwable ex) {
				refuse(ex);
			}
		}
	}

	/**
	 * Counts a read, and returns whether to act on its result now. A version must be read
	 * twice in a row, because the first read may find a half-written file.
	 */
	private boolean isDue(Object version) {
		this.unchangedReads = version.equals(this.lastRead) ? this.unchangedReads + 1 : 0;
		this.lastRead = version;
		return this.unchangedReads == 1
				|| (this.state.problem() != null && this.unchangedReads % READS_UNTIL_RETRY == 1);
	}

	private void apply(ConfigurationFiles next) {
		next.refuseMissingFiles(this.lastGood);
		next.refuseMistakes();
		PushQueues.Changes changes;
		try (Credentials.Version version = this.credentials.read(next.environment())) {
			changes = this.queues.replace(next.environment(), version::apply);
		}
		List<String> restart = next.needingRestart(this.atStartup);
		LOGGER.info("The configuration is in force; queues added: {}, changed: {}, removed: {}", changes.added(),
				changes.changed(), changes.removed());
		if (!restart.isEmpty() && !restart.equals(this.state.needsRestart())) {
			LOGGER.warn("Changes of {} apply only after a restart", restart);
		}
		this.lastGood = next;
		this.state = new State(null, restart);
	}

	private void refuse(Throwable error) {
		String problem = describe(error);
		if (!problem.equals(this.state.problem())) {
			boolean isPartial = error instanceof QueueException && !(error instanceof QueueConfigurationException);
			LOGGER.error(isPartial ? "{}. The rest of the configuration is in force, and the proxy tries again"
					: "The configuration is refused, and the last good one stays in force: {}", problem);
			LOGGER.debug("Cause of the refusal", error);
		}
		this.state = new State(problem, this.state.needsRestart());
	}

	private String describe(Throwable error) {
		if (error instanceof QueueConfigurationException wrong) {
			return wrong.getDescription() + " " + wrong.getAction();
		}
		if (error instanceof Error) {
			return this.lastGood.names() + ": " + error;
		}
		if (error instanceof QueueException) {
			return String.valueOf(error.getMessage());
		}
		FailureAnalysis syntax = new SyntaxFailureAnalyzer().analyze(error);
		if (syntax != null) {
			return this.lastGood.names() + ": " + syntax.getDescription();
		}
		Throwable cause = NestedExceptionUtils.getMostSpecificCause(error);
		return this.lastGood.names() + ": " + ((cause instanceof CharacterCodingException)
				? "The text is not valid UTF-8. Save it in that encoding." : cause.getMessage());
	}

	/**
	 * Waits for a change that is being applied, which could otherwise start a queue
	 * during the shutdown.
	 */
	@Override
	public void stop() {
		this.isRunning = false;
		this.thread.shutdown();
		try {
			if (!this.thread.awaitTermination(1, TimeUnit.MINUTES)) {
				LOGGER.warn("A change of the configuration did not end within a minute; the shutdown continues");
			}
		}
		catch (InterruptedException ex) {
			Thread.currentThread().interrupt();
		}
	}

	@Override
	public boolean isRunning() {
		return this.isRunning;
	}

	/**
	 * How the files differ from what runs.
	 *
	 * @param problem why the files are not in force, or {@code null}
	 * @param needsRestart changed keys that apply only after a restart
	 */
	record State(@Nullable String problem, List<String> needsRestart) {
	}

}
