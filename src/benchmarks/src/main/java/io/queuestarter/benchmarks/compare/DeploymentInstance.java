package io.queuestarter.benchmarks.compare;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.function.Supplier;

import io.confluent.parallelconsumer.ParallelConsumerOptions.ProcessingOrder;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.QueueListener;

/**
 * The process of one instance in the {@link DeploymentLoad}. It has a member of each
 * group. They start with the first byte of the standard input, and stop at its end.
 */
public final class DeploymentInstance {

	private static final Scenario SCENARIO = new Scenario("deployment", "deployment",
			Load.backlog(DeploymentCase.PARTITIONS, 0).paced(DeploymentCase.RATE, DeploymentLoad.SECONDS),
			Handlers.waiting(20), 250, false, Set.of());

	private DeploymentInstance() {
	}

	/**
	 * Writes an empty line when it is ready, and then the case, number and time of each
	 * call.
	 * @param args address of the broker, the file for these lines, and the round
	 * @throws IOException if the file cannot be written
	 */
	public static void main(String[] args) throws IOException {
		System.setProperty("logging.config", "classpath:logback.xml");
		Cluster cluster = new Cluster(args[0]);
		// Not buffered, because the process may be killed.
		PrintStream calls = new PrintStream(new FileOutputStream(args[1]), true, StandardCharsets.UTF_8);
		List<Supplier<Arm.Running>> members = DeploymentCase.ROUNDS.get(Integer.parseInt(args[2]))
			.stream()
			.map((run) -> prepare(run, cluster, calls))
			.toList();
		calls.println();
		if (System.in.read() >= 0) {
			Executor threads = Executors.newCachedThreadPool();
			List<CompletableFuture<Arm.Running>> running = members.stream()
				.map((member) -> CompletableFuture.supplyAsync(member, threads))
				.toList();
			System.in.readAllBytes();
			running.stream()
				.map((member) -> member.thenAcceptAsync(Arm.Running::close, threads))
				.toList()
				.forEach(CompletableFuture::join);
		}
		Runtime.getRuntime().halt(0);
	}

	private static Supplier<Arm.Running> prepare(DeploymentCase run, Cluster cluster, PrintStream calls) {
		Records records = new BrokerRecords(cluster, run.topic(), run.topic(), SCENARIO.load());
		Probe probe = new Probe(SCENARIO, (number) -> {
			calls.print(DeploymentCase.ALL.indexOf(run) + " " + number + " " + System.currentTimeMillis() + "\n");
			return run.millisOf(number);
		});
		return switch (run.by()) {
			case PARALLEL ->
				() -> new ParallelArm(ProcessingOrder.UNORDERED, true, true).start(SCENARIO, records, probe);
			case SHARE -> () -> new ShareArm(cluster).start(SCENARIO, records, probe);
			case LISTENER -> prepare(ListenerArm.App.class, records, probe, Map.of("kafka-queue.enabled", false,
					"spring.kafka.listener.concurrency", 4, "spring.kafka.listener.auto-startup", false));
			case QUEUE -> prepare(App.class, records, probe, Map.of());
			case ORDERED -> prepare(App.class, records, probe, Map.of("kafka-queue.defaults.ordering", "key"));
			case LONG_DRAIN ->
				prepare(App.class, records, probe, Map.of("kafka-queue.defaults.shutdown.drain-timeout", "28s"));
			case NEW_PROTOCOL, SHORT_GROUP -> prepare(App.class, records, probe,
					Map.of("spring.kafka.consumer.properties.group.protocol", "consumer"));
			case NO_HANDOVER ->
				prepare(App.class, records, probe, Map.of("kafka-queue.defaults.reports.topic", "none"));
		};
	}

	/**
	 * The application starts in advance, or it would take the processors from the other
	 * instances.
	 */
	private static Supplier<Arm.Running> prepare(Class<?> source, Records records, Probe probe,
			Map<String, Object> own) {
		Map<String, Object> settings = new HashMap<>(own);
		settings.put("spring.kafka.consumer.value-deserializer",
				"org.apache.kafka.common.serialization.ByteArrayDeserializer");
		settings.put("spring.kafka.consumer.auto-offset-reset", "earliest");
		Application application = Application.startPlain(source, records, probe, settings);
		return () -> {
			application.bean(KafkaListenerEndpointRegistry.class)
				.getListenerContainers()
				.forEach(MessageListenerContainer::start);
			return application;
		};
	}

	@EnableAutoConfiguration
	static class App {

		private final Probe probe;

		App(Probe probe) {
			this.probe = probe;
		}

		@QueueListener(id = "compared", topics = "${compared.topic}", groupId = "${compared.group}",
				autoStartup = "false")
		void handle(byte[] value) throws InterruptedException {
			this.probe.handle(value);
		}

	}

}
