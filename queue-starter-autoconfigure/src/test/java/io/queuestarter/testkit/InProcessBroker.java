package io.queuestarter.testkit;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.Utils;
import org.springframework.util.FileSystemUtils;
import org.springframework.util.function.ThrowingSupplier;

/**
 * A broker or controller in this JVM. It starts much quicker than a
 * {@link BrokerProcess}, and than Kafka's test kit, which generates RSA keys for each
 * cluster.
 */
public final class InProcessBroker implements AutoCloseable {

	private final Path folder;

	private final Path settings;

	private final int port;

	private KafkaRaftServer server;

	private InProcessBroker(String clusterId, int port, Map<String, String> changes) throws Exception {
		this.folder = Files.createTempDirectory("broker");
		this.settings = BrokerSettings.write(this.folder, port, changes);
		this.port = port;
		BrokerMain.format(this.settings.toString(), clusterId);
		start();
	}

	/** Starts a cluster of one broker. */
	public static InProcessBroker with(Map<String, String> changes) {
		return in(Uuid.randomUuid().toString(), BrokerSettings.freePort(), changes);
	}

	/** Starts a node of a cluster. The controller must be the first. */
	static InProcessBroker in(String clusterId, int port, Map<String, String> changes) {
		return ThrowingSupplier.of(() -> new InProcessBroker(clusterId, port, changes)).get();
	}

	/** Address of the listener without a login. */
	public String bootstrap() {
		return "localhost:" + this.port;
	}

	/** Starts it again after {@link #stop()}, with its data and address. */
	public synchronized void start() {
		KafkaConfig config = KafkaConfig
			.fromProps(ThrowingSupplier.of(() -> Utils.loadProps(this.settings.toString())).get(), false);
		this.server = new KafkaRaftServer(config, Time.SYSTEM);
		this.server.startup();
	}

	/** Does nothing if it has stopped already. */
	public synchronized void stop() {
		if (this.server != null) {
			this.server.shutdown();
			this.server.awaitShutdown();
			this.server = null;
		}
	}

	@Override
	public void close() {
		stop();
		FileSystemUtils.deleteRecursively(this.folder.toFile());
	}

}
