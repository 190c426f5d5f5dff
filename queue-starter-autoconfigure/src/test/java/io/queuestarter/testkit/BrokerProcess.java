package io.queuestarter.testkit;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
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

	/** Starts a broker with further properties. */
	public static BrokerProcess start(Path folder, Map<String, String> properties) {
		return start(folder, System.getProperty("java.class.path"), properties);
	}

	/**
	 * Starts a broker from a class path that may have another version of Kafka.
	 */
	static BrokerProcess start(Path folder, String classPath, Map<String, String> properties) {
		int port = BrokerSettings.freePort();
		BrokerSettings.write(folder, port, properties);
		return new BrokerProcess(folder, port, classPath, Uuid.randomUuid().toString());
	}

	/** Starts a broker of a cluster whose controller is running. */
	static BrokerProcess in(String clusterId, Path folder, int port, Map<String, String> properties) {
		BrokerSettings.write(folder, port, properties);
		return new BrokerProcess(folder, port, System.getProperty("java.class.path"), clusterId);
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

	/** Stops all its threads where they are. */
	public void freeze() {
		this.jvm.freeze();
	}

	public void thaw() {
		this.jvm.thaw();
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
