package io.queuestarter.internal.spring.compat;

import java.util.LinkedHashSet;
import java.util.Set;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.context.ApplicationListener;
import org.springframework.context.event.ContextRefreshedEvent;

/**
 * Collects the deprecated names that an application uses, and logs them in one warning.
 * <em>Thread-safe.</em>
 */
public final class Deprecations implements ApplicationListener<ContextRefreshedEvent> {

	private static final Logger LOGGER = LoggerFactory.getLogger(Deprecations.class);

	@GuardedBy("this")
	private final Set<String> unreported = new LinkedHashSet<>();

	synchronized void add(String use, String advice) {
		this.unreported.add("\n- " + use + ": " + advice);
	}

	@Override
	public synchronized void onApplicationEvent(ContextRefreshedEvent event) {
		if (!this.unreported.isEmpty()) {
			LOGGER.warn("This application uses deprecated names of Queue Starter; see the guide 'Upgrading':{}",
					String.join("", this.unreported));
			this.unreported.clear();
		}
	}

}
