package io.queuestarter.benchmarks.compare;

import java.lang.reflect.Proxy;
import java.util.Hashtable;

import javax.naming.Context;
import javax.naming.NameNotFoundException;
import javax.naming.spi.InitialContextFactory;

/**
 * A JNDI context that gives the Parallel Consumer virtual threads, as an application
 * server would.
 */
public final class VirtualThreadNaming implements InitialContextFactory {

	private static final String THREADS = "java:comp/DefaultManagedThreadFactory";

	/** Sets whether later lookups find virtual threads. */
	static void offer(boolean isOffered) {
		if (isOffered) {
			System.setProperty(Context.INITIAL_CONTEXT_FACTORY, VirtualThreadNaming.class.getName());
		}
		else {
			System.clearProperty(Context.INITIAL_CONTEXT_FACTORY);
		}
	}

	@Override
	@SuppressWarnings("JdkObsolete")
	public Context getInitialContext(Hashtable<?, ?> environment) {
		return (Context) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { Context.class },
				(proxy, method, args) -> {
					if (method.getName().equals("lookup") && THREADS.equals(args[0])) {
						return Thread.ofVirtual().factory();
					}
					throw new NameNotFoundException();
				});
	}

}
