package io.queuestarter.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ThreadLocalRandom;

/**
 * The settings that all brokers of the tests begin with.
 */
final class BrokerSettings {

	/**
	 * Otherwise an idle broker would write its metadata log twice a second, and a file
	 * with all partitions every five seconds.
	 */
	private static final Map<String, String> LITTLE_IDLE_WORK = Map.of("metadata.max.idle.interval.ms", "0",
			"replica.high.watermark.checkpoint.interval.ms", "60000", "num.network.threads", "1", "num.io.threads", "4",
			"log.cleaner.dedupe.buffer.size", "2000000", "metric.reporters", "", "metrics.jmx.exclude", ".*");

	private static final Set<Integer> GIVEN_PORTS = ConcurrentHashMap.newKeySet();

	private BrokerSettings() {
	}

	/** Writes the file of a broker that is its own controller, unless changes differ. */
	static Path write(Path folder, int port, Map<String, String> changes) {
		int controller = freePort();
		Properties settings = new Properties();
		settings.put("node.id", "1");
		settings.put("process.roles", "broker,controller");
		settings.put("controller.quorum.voters", "1@localhost:" + controller);
		settings.put("controller.listener.names", "CONTROLLER");
		settings.put("listeners", "PLAINTEXT://localhost:" + port + ",CONTROLLER://localhost:" + controller);
		settings.put("log.dirs", folder.resolve("data").toString());
		settings.put("auto.create.topics.enable", "false");
		settings.put("group.initial.rebalance.delay.ms", "0");
		settings.put("group.min.session.timeout.ms", "1000");
		settings.put("offsets.topic.num.partitions", "4");
		settings.put("offsets.topic.replication.factor", "1");
		settings.putAll(LITTLE_IDLE_WORK);
		settings.putAll(changes);
		Path file = folder.resolve("server.properties");
		try (Writer out = Files.newBufferedWriter(file)) {
			settings.store(out, null);
			return file;
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	/** Below the ports that connections get, so that it is free again after a kill. */
	static int freePort() {
		IOException last = null;
		for (int attempt = 0; attempt < 100; attempt++) {
			int port = ThreadLocalRandom.current().nextInt(20_000, 32_000);
			try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
				if (GIVEN_PORTS.add(port)) {
					return socket.getLocalPort();
				}
			}
			catch (IOException ex) {
				last = ex;
			}
		}
		throw new IllegalStateException("No free port", last);
	}

}
