package io.queuestarter.testkit;

import com.yammer.metrics.core.Histogram;
import com.yammer.metrics.core.Stoppable;
import com.yammer.metrics.stats.UniformSample;
import org.apache.kafka.server.metrics.KafkaYammerMetrics;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.springframework.test.util.ReflectionTestUtils;

/**
 * Removes what the embedded brokers of earlier classes have left in this JVM, and makes
 * their metrics cheap.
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
				// Each request updates several histograms that no test reads.
				if (metric instanceof Histogram histogram) {
					ReflectionTestUtils.setField(histogram, "sample", new UniformSample(1));
				}
			}
		}
	}

}
