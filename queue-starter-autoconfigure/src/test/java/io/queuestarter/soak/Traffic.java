package io.queuestarter.soak;

import java.io.IOException;
import java.lang.reflect.Method;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerInterceptor;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.function.ThrowingSupplier;

import io.queuestarter.soak.service.HistoryFile;
import io.queuestarter.soak.service.Workload;
import io.queuestarter.testkit.ChildJvm;

/**
 * A JVM that runs Kafka's own {@code VerifiableProducer} once for each queue. Its output
 * lists the acknowledged records.
 */
public final class Traffic {

	private Traffic() {
	}

	/** Starts sending, until the process is terminated. */
	static ChildJvm start(Path folder, String bootstrap, SoakOptions options) throws IOException {
		// The tool's default is not to retry, which would leave the queues without
		// traffic during each fault of a broker.
		Path settings = Files.writeString(folder.resolve("producer.properties"),
				"retries=1000000\nenable.idempotence=true\nlinger.ms=200\ninterceptor.classes="
						+ AddHeaders.class.getName());
		return ChildJvm.start(
				List.of("-Dtest.kafka-log=OFF", "-Dsoak.folder=" + folder, "-Dsoak.rate=" + options.rate(),
						"-Dsoak.end=" + Instant.now().plus(options.duration()).toEpochMilli(), "-cp",
						System.getProperty("java.class.path"), Traffic.class.getName(), "--bootstrap-server", bootstrap,
						"--command-config", settings.toString(), "--repeating-keys", "41"),
				folder.resolve("producer.log"));
	}

	public static void main(String[] args) throws ReflectiveOperationException {
		ChildJvm.endWithParent();
		// By reflection, because only the profile "soak" downloads the tool.
		Method tool = Class.forName("org.apache.kafka.tools.VerifiableProducer").getMethod("main", String[].class);
		for (String topic : Workload.QUEUES) {
			int rate = Integer.getInteger("soak.rate") * (topic.equals(Workload.LEDGER) ? Workload.LEDGER_FACTOR : 1);
			Object arguments = Stream
				.concat(Stream.of(args), Stream.of("--topic", topic, "--throughput", Integer.toString(rate)))
				.toArray(String[]::new);
			Thread producer = new Thread(() -> ReflectionUtils.invokeMethod(tool, null, arguments), topic);
			producer.setUncaughtExceptionHandler((thread, failure) -> {
				failure.printStackTrace();
				System.exit(1);
			});
			producer.start();
		}
	}

	/**
	 * Adds the tenant, the due time and the ledger's keys, which the tool cannot send.
	 */
	public static final class AddHeaders implements ProducerInterceptor<String, String> {

		private final HistoryFile dueTimes = ThrowingSupplier
			.of(() -> new HistoryFile(Path.of(System.getProperty("soak.folder"), "due.txt")))
			.get();

		@Override
		public ProducerRecord<String, String> onSend(ProducerRecord<String, String> record) {
			long number = Long.parseLong(record.value());
			if (record.topic().equals(Workload.LEDGER)) {
				return new ProducerRecord<>(record.topic(), Workload.ledgerKey(number), record.value());
			}
			record.headers().add("tenant", Workload.tenant(number).getBytes(StandardCharsets.UTF_8));
			if (record.topic().equals(Workload.SCHEDULED)) {
				long due = dueTime(number);
				this.dueTimes.write(number, due);
				record.headers().add("kafka_queue-deliver-at", Long.toString(due).getBytes(StandardCharsets.UTF_8));
			}
			return record;
		}

		/**
		 * Most records wait up to 20 seconds. Every tenth waits up to the end of the
		 * soak.
		 */
		private static long dueTime(long number) {
			long now = System.currentTimeMillis();
			long longest = Math.max(20_000, (number % 10 == 0) ? Long.getLong("soak.end") - now : 0);
			return now + new SplittableRandom(number).nextLong(longest);
		}

		@Override
		public void configure(Map<String, ?> settings) {
		}

		@Override
		public void close() {
			// The file is not buffered, and closes with the process.
		}

	}

}
