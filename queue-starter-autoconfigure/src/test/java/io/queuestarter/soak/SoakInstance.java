package io.queuestarter.soak;

import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.queuestarter.soak.service.SoakService;
import io.queuestarter.soak.service.Workload;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.ExecutableJar;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.Relay;

/**
 * One instance of {@link SoakService}, through all its restarts. It has its own relays to
 * the brokers and the database, so that its network can fail alone.
 */
final class SoakInstance implements AutoCloseable {

	private final List<Relay> toBrokers = Stream.generate(Relay::new).limit(SoakSystem.BROKERS).toList();

	private final Relay toDatabase = new Relay();

	private final String name;

	private final Path folder;

	private final List<String> command;

	private int starts;

	private ChildJvm process;

	SoakInstance(String name, Path folder, File jar, String database, String pushUrl, SoakOptions options) {
		this.name = name;
		this.folder = folder;
		this.toDatabase.to(Database.portOf(database));
		// A full collection would otherwise leave up to 5 % of garbage, which would count
		// as heap in use.
		this.command = List.of("-XX:MarkSweepDeadRatio=0", "-XX:+ExitOnOutOfMemoryError", "-jar", jar.toString(),
				"--soak.folder=" + folder, "--soak.instance=" + name, "--server.port=0", "--server.address=localhost",
				"--logging.level.org.apache.kafka=" + System.getProperty("test.kafka-log", "WARN"),
				"--management.endpoints.web.exposure.include=queues,queuedlq,queuejobs,queueui,prometheus",
				"--management.endpoints.access.default=unrestricted", "--kafka-queue.security.write-roles=*",
				"--spring.datasource.url=" + Database.through(this.toDatabase.port(), database),
				"--spring.kafka.bootstrap-servers="
						+ this.toBrokers.stream().map(Relay::bootstrap).collect(Collectors.joining(",")),
				"--spring.kafka.consumer.properties.group.protocol=" + options.groupProtocol(),
				"--kafka-queue.adopt=" + Workload.ADOPTED, "--kafka-queue.inbox.initialize-schema=always",
				"--kafka-queue.outbox.enabled=true", "--kafka-queue.outbox.initialize-schema=always",
				"--kafka-queue.listeners.pushed.group=" + Workload.PUSHED,
				"--kafka-queue.listeners.pushed.push.topics=" + Workload.PUSHED,
				"--kafka-queue.listeners.pushed.push.url=" + pushUrl,
				"--kafka-queue.listeners.ledger.retry.max-interval=5s",
				"--kafka-queue.listeners.unordered.dispatch.tenant-header=tenant");
	}

	/** Starts a new process, without waiting for it. */
	void start() {
		String processName = this.name + ++this.starts;
		this.process = ChildJvm.start(
				Stream.concat(this.command.stream(), Stream.of("--soak.process=" + processName)).toList(),
				this.folder.resolve("instance-" + processName + ".log"));
	}

	Http awaitActuator() {
		return ExecutableJar.awaitActuator(this.process, SoakService.class);
	}

	/**
	 * Starts a merge of a queue's dead letters. The status is 409 while an earlier merge
	 * runs.
	 */
	Http.Answer startMerge(String queue) {
		return awaitActuator().post("queuedlq/" + queue,
				Map.of("action", "merge", "confirm", queue + "-dlq", "reason", "soak", "dryRun", "false"));
	}

	String name() {
		return this.name;
	}

	ChildJvm process() {
		return this.process;
	}

	List<Relay> toBrokers() {
		return this.toBrokers;
	}

	Relay toDatabase() {
		return this.toDatabase;
	}

	int connections() {
		return this.toDatabase.openConnections() + this.toBrokers.stream().mapToInt(Relay::openConnections).sum();
	}

	@Override
	public void close() {
		if (this.process != null) {
			this.process.close();
		}
		this.toBrokers.forEach(Relay::close);
		this.toDatabase.close();
	}

}
