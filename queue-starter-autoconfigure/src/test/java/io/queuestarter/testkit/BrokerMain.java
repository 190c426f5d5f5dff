package io.queuestarter.testkit;

import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Formats the data folder if it is new, and becomes a broker. Works with all versions of
 * Kafka that we support.
 */
public final class BrokerMain {

	private BrokerMain() {
	}

	public static void main(String[] args) throws Exception {
		ChildJvm.endWithParent();
		String properties = args[0];
		if (!Files.exists(Path.of(args[1]))) {
			// Ends its JVM.
			Process format = new ProcessBuilder(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
					"-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), "kafka.tools.StorageTool",
					"format", "-t", args[2], "-c", properties)
				.redirectErrorStream(true)
				.redirectOutput(new File(properties).toPath().resolveSibling("format.log").toFile())
				.start();
			if (format.waitFor() != 0) {
				throw new IllegalStateException("Not formatted, see format.log beside " + properties);
			}
		}
		// By reflection, since the server is no dependency of the tests' own.
		Class.forName("kafka.Kafka")
			.getMethod("main", String[].class)
			.invoke(null, (Object) new String[] { properties });
	}

}
