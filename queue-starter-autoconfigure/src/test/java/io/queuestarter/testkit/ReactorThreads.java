package io.queuestarter.testkit;

import reactor.core.scheduler.Schedulers;

/**
 * Lets reactive applications follow each other in one JVM. Reactor's shared threads
 * inherit the class loader of the Tomcat that first needs them, which refuses to load
 * anything once that Tomcat has stopped.
 */
final class ReactorThreads {

	private ReactorThreads() {
	}

	static void useClassLoaderOfTests() {
		Schedulers.onScheduleHook(ReactorThreads.class.getName(), (task) -> () -> {
			Thread.currentThread().setContextClassLoader(ReactorThreads.class.getClassLoader());
			task.run();
		});
	}

}
