package io.queuestarter.mainjob;

import java.io.IOException;
import java.nio.file.Path;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;

/**
 * The {@link MainJob} in this JVM. No other test of {@code mvn verify} needs a broker.
 */
class MainJobTests {

	@Test
	void twoInstancesDoTheMainJob(@TempDir Path folder) throws IOException {
		MainJob job = new MainJob(folder);
		QueueApp.Builder app = QueueApp.of(PaymentService.class).completeWeb();
		job.properties().forEach(app::with);

		try (QueueApp first = app.start(); QueueApp second = app.start()) {
			job.run(Http.actuator(first), Http.actuator(second));
		}
	}

}
