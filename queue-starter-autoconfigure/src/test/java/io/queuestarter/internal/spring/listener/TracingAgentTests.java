package io.queuestarter.internal.spring.listener;

import java.io.File;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.util.Assert;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A service under OpenTelemetry's Java agent. Each listener sends its records on, and the
 * agent writes the current trace and baggage into them.
 */
@Tag("slow")
class TracingAgentTests {

	private static final int RECORDS = 20;

	private final String topic = Broker.newTopic("traced", 2);

	@TempDir
	private Path folder;

	@Test
	@Variant(of = "HandlerContextTests#linesAboutARetryAndADeadLetterCarryTheTraceOfTheRecord")
	void eachRecordKeepsItsTraceAndBaggageAlsoInARetryAndAsADeadLetter() {
		Broker.createTopic(this.topic + "-out", 1, Map.of());
		Broker.sendAll(IntStream.rangeClosed(1, RECORDS).mapToObj((number) -> {
			ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(this.topic, number % 2, null,
					Broker.bytes("" + number));
			record.headers()
				.add("traceparent", Broker.bytes("00-" + traceOf(number) + "-00000000000000ab-01"))
				.add("baggage", Broker.bytes("tenant=" + number));
			return record;
		}));

		try (ChildJvm service = start()) {
			try {
				RigService.patiently()
					.atMost(Duration.ofMinutes(8))
					.pollInterval(Duration.ofSeconds(1))
					.failFast(() -> !service.isAlive())
					.until(() -> Stream.of("plain", "adopted", "queue", "adopted-batch", "queue-batch")
						.allMatch((id) -> Broker.committedSum(this.topic + id, this.topic) == RECORDS));
			}
			finally {
				System.out.println(service.output());
			}
			var sent = Broker.records(this.topic + "-out")
				.stream()
				.collect(Collectors.groupingBy((record) -> text(record.key())));
			for (String id : List.of("plain", "adopted", "queue")) {
				assertThat(sent.get(id)).as(id)
					.hasSizeGreaterThan(RECORDS)
					.allSatisfy(TracingAgentTests::hasItsOwnTrace);
			}
			assertThat(Broker.letters(this.topic + "-dlq")).isNotEmpty().allSatisfy(TracingAgentTests::hasItsOwnTrace);
			for (String id : List.of("adopted-batch", "queue-batch")) {
				assertThat(sent.get(id)).as(id)
					.isNotEmpty()
					.allSatisfy((record) -> assertThat(service.output().lines())
						.anyMatch((span) -> span.contains(header(record, "traceparent").split("-")[1])
								&& span.contains("messaging.batch.message_count=" + text(record.value()))));
			}
		}
	}

	private ChildJvm start() {
		List<String> path = new ArrayList<>(List.of(System.getProperty("java.class.path").split(File.pathSeparator)));
		String agent = path.stream()
			.filter((entry) -> entry.contains("opentelemetry-javaagent"))
			.findAny()
			.orElseThrow(() -> new IllegalStateException("The agent is missing; add -Pslow"));
		path.remove(agent);
		return ChildJvm.start(List.of("-javaagent:" + agent, "-Dotel.traces.exporter=console",
				"-Dotel.metrics.exporter=none", "-Dotel.logs.exporter=none", "-cp",
				String.join(File.pathSeparator, path), Service.class.getName(), Broker.bootstrap(), this.topic),
				this.folder.resolve("service.log"));
	}

	private static void hasItsOwnTrace(ConsumerRecord<byte[], byte[]> record) {
		int number = Integer.parseInt(text(record.value()));
		assertThat(header(record, "traceparent")).contains(traceOf(number));
		assertThat(header(record, "baggage")).isEqualTo("tenant=" + number);
	}

	private static String traceOf(int number) {
		return "%032x".formatted(number);
	}

	private static String header(ConsumerRecord<?, ?> record, String name) {
		Header header = record.headers().lastHeader(name);
		return (header != null) ? text(header.value()) : null;
	}

	private static String text(byte[] bytes) {
		return new String(bytes, StandardCharsets.UTF_8);
	}

	public static class Service {

		private final Set<String> failed = ConcurrentHashMap.newKeySet();

		private final KafkaTemplate<String, String> template;

		Service(KafkaTemplate<String, String> template) {
			this.template = template;
		}

		public static void main(String[] args) {
			ChildJvm.endWithParent();
			QueueApp.of(Service.class)
				.with("spring.kafka.bootstrap-servers", args[0])
				.with("topic", args[1])
				.with("spring.kafka.template.default-topic", args[1] + "-out")
				.with("spring.kafka.consumer.auto-offset-reset", "earliest")
				.with("kafka-queue.adopt", "adopted, adopted-batch")
				.start();
		}

		@KafkaListener(id = "plain", topics = "${topic}", groupId = "${topic}plain")
		void plain(String number) {
			process("plain", number);
		}

		@KafkaListener(id = "adopted", topics = "${topic}", groupId = "${topic}adopted")
		void adopted(String number) {
			process("adopted", number);
		}

		@QueueListener(id = "queue", topics = "${topic}", groupId = "${topic}queue")
		void queue(String number) {
			process("queue", number);
			if (number.equals("7")) {
				throw new QueueRejectException("declined");
			}
		}

		@KafkaListener(id = "adopted-batch", topics = "${topic}", groupId = "${topic}adopted-batch", batch = "true")
		void adoptedBatch(List<String> numbers) {
			this.template.sendDefault("adopted-batch", "" + numbers.size()).join();
		}

		@QueueListener(id = "queue-batch", topics = "${topic}", groupId = "${topic}queue-batch", batchSize = "3")
		void queueBatch(List<String> numbers) {
			this.template.sendDefault("queue-batch", "" + numbers.size()).join();
		}

		private void process(String id, String number) {
			this.template.sendDefault(id, number).join();
			Assert.state(!number.matches("[34]") || !this.failed.add(id + number), "fails once");
		}

	}

}
