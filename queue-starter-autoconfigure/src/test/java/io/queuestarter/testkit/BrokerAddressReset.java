package io.queuestarter.testkit;

import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Spring Kafka's embedded broker leaves its address in a system property. The
 * applications of later classes in this JVM would connect to it, although it has stopped.
 */
public class BrokerAddressReset implements TestExecutionListener {

	@Override
	public void executionStarted(TestIdentifier test) {
		if (test.getSource().orElse(null) instanceof ClassSource) {
			System.clearProperty("spring.kafka.bootstrap-servers");
		}
	}

}
