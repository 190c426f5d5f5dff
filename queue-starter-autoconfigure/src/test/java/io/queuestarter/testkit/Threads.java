package io.queuestarter.testkit;

import java.util.concurrent.Executors;
import java.util.concurrent.ThreadFactory;
import java.util.stream.Stream;

import org.junit.jupiter.api.Named;

/** Kinds of threads to repeat a test on. */
public final class Threads {

	private Threads() {
	}

	public static Stream<Named<ThreadFactory>> kinds() {
		return Stream.of(Named.of("platform", Executors.defaultThreadFactory()),
				Named.of("virtual", Thread.ofVirtual().factory()));
	}

}
