package io.queuestarter.testkit;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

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
			format(properties, args[2]);
		}
		// By reflection, since the server is no dependency of the tests' own.
		Class.forName("kafka.Kafka")
			.getMethod("main", String[].class)
			.invoke(null, (Object) new String[] { properties });
	}

	static void format(String properties, String clusterId) throws Exception {
		ByteArrayOutputStream output = new ByteArrayOutputStream();
		if (runStorageTool(new PrintStream(output, true, StandardCharsets.UTF_8), "format", "-t", clusterId, "-c",
				properties) != 0) {
			throw new IllegalStateException("Could not format the data folder of " + properties + ": "
					+ output.toString(StandardCharsets.UTF_8));
		}
	}

	/** Returns the exit code. */
	private static int runStorageTool(PrintStream output, String... arguments) throws Exception {
		Class<?> tool = Class.forName("kafka.tools.StorageTool");
		try {
			return (int) tool.getMethod("execute", String[].class, PrintStream.class).invoke(null, arguments, output);
		}
		catch (NoSuchMethodException ex) {
			// The tool of an older Kafka ends its JVM, so it needs one of its own.
			List<String> command = new ArrayList<>(
					List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(),
							"-XX:TieredStopAtLevel=1", "-cp", System.getProperty("java.class.path"), tool.getName()));
			command.addAll(List.of(arguments));
			return new ProcessBuilder(command).inheritIO().start().waitFor();
		}
	}

}
