package io.queuestarter.internal.engine.queue.runtime.cpu;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadInfo;
import java.lang.management.ThreadMXBean;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * Finds out what threads do. Java calls a thread in native code runnable, whether it
 * reads from a socket or compresses data, so its state is not enough. <em>Not
 * thread-safe</em>: any thread may get its probe, but only one may read the probes.
 */
final class ThreadProbe {

	private static final ThreadMXBean THREADS = ManagementFactory.getThreadMXBean();

	private static final ThreadLocal<Platform> PLATFORM = ThreadLocal.withInitial(Platform::new);

	private final Carriers carriers;

	ThreadProbe(LongSupplier nanoTime) {
		this.carriers = new Carriers(nanoTime);
	}

	/** Returns the probe of the current thread. */
	Supplier<Activity> ofCurrent(boolean isVirtual) {
		Thread thread = Thread.currentThread();
		return isVirtual ? () -> ofVirtual(thread) : PLATFORM.get();
	}

	private static Activity stateOf(Thread thread) {
		return switch (thread.getState()) {
			case RUNNABLE -> Activity.RUNS;
			case BLOCKED -> Activity.BLOCKED;
			default -> Activity.WAITS;
		};
	}

	/**
	 * A virtual thread parks for sockets, but not for files, name lookups and libraries.
	 */
	private Activity ofVirtual(Thread thread) {
		Activity state = stateOf(thread);
		Carriers.Carrier carrier = (state == Activity.RUNS) ? this.carriers.inNativeCode(thread) : null;
		return (carrier != null && (carrier.isIdle() || isInIo(thread))) ? Activity.PINNED : state;
	}

	private static boolean isInIo(Thread thread) {
		StackTraceElement[] stack = thread.getStackTrace();
		return stack.length > 0 && stack[0].isNativeMethod()
				&& Stream.of("java.io.", "java.net.", "sun.nio.").anyMatch(stack[0].getClassName()::startsWith);
	}

	/** A platform thread in native code waits, unless Linux says that it runs. */
	private static final class Platform implements Supplier<Activity> {

		private final Thread thread = Thread.currentThread();

		private final @Nullable Path statFile = ownStatFile();

		/** The thread's processor time when it last waited in native code. */
		private long waitedAtCpuNanos;

		private static @Nullable Path ownStatFile() {
			try {
				return Path.of("/proc").resolve(Files.readSymbolicLink(Path.of("/proc/thread-self"))).resolve("stat");
			}
			catch (IOException | RuntimeException ex) {
				return null;
			}
		}

		@Override
		public Activity get() {
			Activity state = stateOf(this.thread);
			if (state != Activity.RUNS) {
				return state;
			}
			long id = this.thread.threadId();
			long cpuNanos = THREADS.isThreadCpuTimeSupported() ? THREADS.getThreadCpuTime(id) : -1;
			if (this.statFile != null && cpuNanos > 0 && cpuNanos == this.waitedAtCpuNanos) {
				return Activity.WAITS;
			}
			ThreadInfo info = THREADS.getThreadInfo(id);
			if (info != null && (!info.isInNative() || runsForLinux())) {
				return Activity.RUNS;
			}
			this.waitedAtCpuNanos = cpuNanos;
			return Activity.WAITS;
		}

		private boolean runsForLinux() {
			try {
				// The state follows the thread's name, which is in parentheses.
				String stat = (this.statFile != null) ? Files.readString(this.statFile, StandardCharsets.ISO_8859_1)
						: "";
				return stat.startsWith(") R", stat.lastIndexOf(')'));
			}
			catch (IOException ex) {
				// The thread has ended.
				return false;
			}
		}

	}

}
