package io.queuestarter.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Appends the processor time of each test class to the file that the variable
 * {@code PROCESSOR_TIMES} names. It includes the JVM's brokers, and child processes that
 * have ended. It needs Linux, and does nothing elsewhere.
 */
public class ProcessorTimes implements TestExecutionListener {

	private static final String FILE = System.getenv("PROCESSOR_TIMES");

	private static final Path STATUS = Path.of("/proc/self/stat");

	private static final int TICKS_PER_SECOND = 100;

	/** Shared, because some tests start a JUnit launcher, which has its own listeners. */
	private static final AtomicLong COUNTED_TICKS = new AtomicLong();

	@Override
	public void executionFinished(TestIdentifier test, TestExecutionResult result) {
		if (FILE != null && Files.exists(STATUS) && test.getSource().orElse(null) instanceof ClassSource source) {
			try {
				long ticks = ticks();
				String line = (ticks - COUNTED_TICKS.getAndSet(ticks)) / TICKS_PER_SECOND + " "
						+ source.getJavaClass().getSimpleName() + "\n";
				Files.writeString(Path.of(FILE), line, StandardOpenOption.CREATE, StandardOpenOption.APPEND);
			}
			catch (IOException ex) {
				throw new UncheckedIOException(ex);
			}
		}
	}

	/** Adds up utime, stime, cutime and cstime, as proc_pid_stat(5) calls them. */
	private static long ticks() throws IOException {
		String status = Files.readString(STATUS);
		String[] afterName = status.substring(status.lastIndexOf(')') + 2).split(" ");
		return Stream.of(afterName).skip(11).limit(4).mapToLong(Long::parseLong).sum();
	}

}
