package io.queuestarter.upgrade;

import java.io.File;
import java.io.IOException;
import java.nio.LongBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.core.env.Environment;

import io.queuestarter.QueueBusyException;
import io.queuestarter.QueueListener;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.QueueApp;

/**
 * A process that also runs on the latest release, and counts the successes of numbered
 * records in a mapped file. The service of the key "busy" asks for delays until the file
 * "repaired" exists.
 */
public final class TenantWorker {

	private final File repaired;

	private final LongBuffer successes;

	TenantWorker(Environment environment) throws IOException {
		Path folder = Path.of(environment.getRequiredProperty("folder"));
		this.repaired = folder.resolve("repaired").toFile();
		this.successes = LedgerWorker.map(folder);
	}

	/** The arguments are properties. */
	public static void main(String[] arguments) {
		ChildJvm.endWithParent();
		QueueApp.Builder app = QueueApp.of(TenantWorker.class).web();
		Stream.of(arguments).map((argument) -> argument.split("=", 2)).forEach((pair) -> app.with(pair[0], pair[1]));
		System.out.println("PORT " + app.start().context().getEnvironment().getProperty("local.server.port"));
	}

	@QueueListener(id = "events", topics = "${topic}", groupId = "${topic}")
	void deliver(ConsumerRecord<String, String> event) {
		if (event.key().equals("busy") && !this.repaired.exists()) {
			throw new QueueBusyException(Duration.ofSeconds(10), null);
		}
		int number = Integer.parseInt(event.value());
		this.successes.put(number, this.successes.get(number) + 1);
	}

}
