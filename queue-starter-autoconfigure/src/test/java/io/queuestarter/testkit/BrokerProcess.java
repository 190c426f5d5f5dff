package io.queuestarter.testkit;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.Uuid;
import org.awaitility.Awaitility;

/**
 * A broker in a JVM of its own, which can be killed and started again with its data and
 * address.
 */
public final class BrokerProcess implements AutoCloseable {

	/**
	 * Settings for all brokers of the tests. Otherwise an idle broker would write its
	 * metadata log twice a second, and a file with all partitions every five seconds.
	 */
	static final Map<String, String> LITTLE_IDLE_WORK = Map.of("metadata.max.idle.interval.ms", "0",
			"replica.high.watermark.checkpoint.interval.ms", "60000", "num.network.threads", "1", "num.io.threads", "4",
			"log.cleaner.dedupe.buffer.size", "2000000");

	private final Path folder;

	private final int port;

	private ChildJvm jvm;

	private final String classPath;

	private final String clusterId;

	private BrokerProcess(Path folder, int port, String classPath, String clusterId) {
		this.clusterId = clusterId;
		this.folder = folder;
		this.port = port;
		this.classPath = classPath;
		this.jvm = run();
	}

	/** Starts a broker whose data is in an empty folder. */
	public static BrokerProcess start(Path folder) {
		return start(folder, Map.of());
	}

	/** The same with properties. */
	public static BrokerProcess start(Path folder, Map<String, String> properties) {
		return start(folder, System.getProperty("java.class.path"), properties);
	}

	/**
	 * The same with a class path that has another version of Kafka, and with properties.
	 */
	static BrokerProcess start(Path folder, String classPath, Map<String, String> properties) {
		return start(folder, classPath, Uuid.randomUuid().toString(), freePort(), properties);
	}

	/** The same for one of the brokers of a cluster. */
	static BrokerProcess start(Path folder, String classPath, String clusterId, int port,
			Map<String, String> properties) {
		int controller = freePort();
		List<String> lines = new ArrayList<>(List.of("process.roles=broker,controller", "node.id=1",
				"controller.quorum.voters=1@localhost:" + controller, "controller.listener.names=CONTROLLER",
				"listeners=PLAINTEXT://localhost:" + port + ",CONTROLLER://localhost:" + controller,
				"log.dirs=" + folder.resolve("data"), "auto.create.topics.enable=false",
				"group.initial.rebalance.delay.ms=0", "offsets.topic.num.partitions=4",
				"offsets.topic.replication.factor=1", "group.min.session.timeout.ms=1000"));
		LITTLE_IDLE_WORK.forEach((name, value) -> lines.add(name + "=" + value));
		properties.forEach((name, value) -> lines.add(name + "=" + value));
		try {
			Files.write(folder.resolve("server.properties"), lines);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
		return new BrokerProcess(folder, port, classPath, clusterId);
	}

	/** Below those that connections get, so that it is free again after a kill. */
	static int freePort() {
		for (int attempt = 0; attempt < 100; attempt++) {
			int port = ThreadLocalRandom.current().nextInt(20_000, 32_000);
			try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
				return socket.getLocalPort();
			}
			catch (IOException ex) {
				// Taken; another one then.
			}
		}
		throw new IllegalStateException("No free port");
	}

	private ChildJvm run() {
		return ChildJvm.start(this.classPath, BrokerMain.class, this.folder.resolve("broker.log"),
				List.of(this.folder.resolve("server.properties").toString(), this.folder.resolve("data").toString(),
						this.clusterId));
	}

	/** Address of the broker. */
	public String bootstrap() {
		return "localhost:" + this.port;
	}

	/** Ends the broker without a warning. */
	public void kill() {
		this.jvm.kill();
	}

	/** Starts the broker again. */
	public void restart() {
		this.jvm = run();
	}

	/** Creates a topic, once the broker answers. */
	public void createTopic(String topic, int partitions) {
		try (Admin admin = Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, bootstrap()))) {
			Awaitility.await().atMost(Duration.ofMinutes(3)).ignoreExceptions().until(() -> {
				// An attempt whose answer is late creates it, too.
				if (!admin.listTopics().names().get(30, TimeUnit.SECONDS).contains(topic)) {
					admin.createTopics(List.of(new NewTopic(topic, partitions, (short) 1)))
						.all()
						.get(30, TimeUnit.SECONDS);
				}
				return true;
			});
		}
	}

	/** What the broker has printed. */
	public String output() {
		return this.jvm.output();
	}

	@Override
	public void close() {
		this.jvm.close();
	}

}
