package io.queuestarter.testkit;

import com.yammer.metrics.core.Stoppable;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/**
 * Removes what the embedded brokers of earlier classes have left in this JVM.
 */
public class BrokerCleanup implements TestExecutionListener {

	@Override
	public void executionStarted(TestIdentifier test) {
		if (test.getSource().orElse(null) instanceof ClassSource) {
			// Applications would connect to this address, although its broker has
			// stopped.
			System.clearProperty("spring.kafka.bootstrap-servers");
			// The meters of each topic so far would be updated every five seconds.
			for (Object metric : KafkaYammerMetrics.defaultRegistry().allMetrics().values()) {
				if (metric instanceof Stoppable meter) {
					meter.stop();
				}
			}
		}
	}

}
