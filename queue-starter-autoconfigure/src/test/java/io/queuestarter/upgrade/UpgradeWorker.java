package io.queuestarter.upgrade;

import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

import org.springframework.core.env.Environment;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.QueueApp;

/**
 * A process that also runs on the latest release, and prints each record that it has
 * processed.
 */
public final class UpgradeWorker {

	private final Set<String> failed = ConcurrentHashMap.newKeySet();

	/** A file that exists once the outage is over. */
	private final String repaired;

	UpgradeWorker(Environment environment) {
		this.repaired = environment.getRequiredProperty("repaired");
	}

	/** The arguments are properties. */
	public static void main(String[] arguments) {
		ChildJvm.endWithParent();
		QueueApp.Builder app = QueueApp.of(UpgradeWorker.class).web();
		Stream.of(arguments).map((argument) -> argument.split("=", 2)).forEach((pair) -> app.with(pair[0], pair[1]));
		System.out.println("PORT " + app.start().context().getEnvironment().getProperty("local.server.port"));
	}

	@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
	void charge(String value, QueueContext context) {
		String[] parts = value.split("-");
		if (parts[0].equals("bad") && context.mergeCount() == 0) {
			throw new QueueRejectException("Declined");
		}
		if (parts[0].equals("flaky") && this.failed.add(value)) {
			throw new IllegalStateException("Not now");
		}
		if (parts[0].equals("down") && !Files.exists(Path.of(this.repaired))) {
			throw new UncheckedIOException(new ConnectException());
		}
		System.out.println("PROCESSED " + value + " " + System.currentTimeMillis() + " .");
	}

}
