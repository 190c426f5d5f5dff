package io.queuestarter.benchmarks.compare;

import java.awt.Color;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.CategoryChart;
import org.knowm.xchart.CategoryChartBuilder;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.kafka.support.KafkaHeaders;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.base.context.ContextRules;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.search.ContentSearch;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobStatus;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.control.jobs.plan.Planner;
import io.queuestarter.internal.engine.copies.DeadLetterHeaders;
import io.queuestarter.internal.engine.delivery.headers.CopyFormat;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Compares causes, plan and a purge of a random half of the dead letters with a bare
 * consumer loop. Start it with {@code -Xmx256m}.
 */
public final class LetterLoad {

	private static final int PARTITIONS = 4;

	private static final int ROUNDS = 3;

	private static final List<String> STEPS = List.of("bare loop", "causes", "plan", "purge");

	private static final List<Size> SIZES = List.of(new Size(100_000, 200, "none"), new Size(1_000_000, 200, "none"),
			new Size(100_000, 10_000, "none"), new Size(5_000, 900_000, "zstd"));

	private LetterLoad() {
	}

	/**
	 * Prints the medians, and writes a chart to the working directory.
	 * @param args ignored
	 * @throws Exception if a step fails or miscounts
	 */
	public static void main(String[] args) throws Exception {
		System.setProperty("logging.config", "classpath:logback.xml");
		System.out.printf("Java %s, heap of %d MB%n| letters | %s |%n|%s%n", System.getProperty("java.version"),
				Runtime.getRuntime().maxMemory() >> 20, String.join(" | ", STEPS), "---|".repeat(STEPS.size() + 1));
		CategoryChart chart = new CategoryChartBuilder().width(1000)
			.height(360)
			.title("Time for all dead letters")
			.yAxisTitle("seconds")
			.build();
		chart.getStyler().setChartBackgroundColor(Color.WHITE);
		Map<String, List<Double>> series = new LinkedHashMap<>();
		try (BrokerProcess broker = BrokerProcess.start()) {
			// Warms the process up.
			round(broker.address(), new Size(500_000, 200, "none"));
			for (Size size : SIZES) {
				List<double[]> rounds = new ArrayList<>();
				while (rounds.size() < ROUNDS) {
					rounds.add(round(broker.address(), size));
					System.err.print(".");
				}
				System.out.printf("| %s |", size);
				for (String step : STEPS) {
					double median = rounds.stream()
						.mapToDouble((times) -> times[STEPS.indexOf(step)])
						.sorted()
						.toArray()[ROUNDS / 2];
					series.computeIfAbsent(step, (key) -> new ArrayList<>()).add(median);
					System.out.printf(" %.2f s |", median);
				}
				System.out.println();
			}
		}
		series.forEach((step, times) -> chart.addSeries(step, SIZES.stream().map(Size::toString).toList(), times));
		BitmapEncoder.saveBitmap(chart, "dead-letters", BitmapEncoder.BitmapFormat.PNG);
	}

	private static double[] round(String broker, Size size) throws Exception {
		String topic = "letters-" + UUID.randomUUID();
		try (Admin admin = Admin.create(Map.of(AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG, broker))) {
			admin.createTopics(List.of(new NewTopic(topic + "-dlq", PARTITIONS, (short) 1))).all().get();
			long expired = write(broker, topic, size);
			try (ConfigurableApplicationContext app = new SpringApplicationBuilder(Target.class)
				.web(WebApplicationType.NONE)
				.properties(Map.of("spring.kafka.bootstrap-servers", broker, "spring.main.banner-mode", "off", "topic",
						topic, "kafka-queue.metrics.dlq-depth-interval", "1h", "kafka-queue.dlq.search.timeout", "1m"))
				.run()) {
				Queue queue = app.getBean(Queues.class).find("letters").orElseThrow();
				DeadLetterBrowser browser = app.getBean(DeadLetterBrowser.class);
				DeadLetterJobs jobs = app.getBean(DeadLetterJobs.class);
				JobRequest purge = new JobRequest(JobAction.PURGE,
						LetterFilter.parse(Map.of("exception", "Expired"), ContextRules.NONE,
								new ContentSearch(null, null)),
						JobTarget.HANDLER, 0, Long.MAX_VALUE, null, null, "benchmark", null);
				return new double[] { seconds(size.letters(), () -> read(broker, topic, size)),
						seconds(size.letters(),
								() -> browser.overview(List.of(LetterSource.of(queue)), false).get(0).depth()),
						seconds(expired, () -> new Planner(browser, jobs.rules()).plan(queue, purge).toMove()),
						seconds(expired, () -> await(jobs, jobs.start(queue, purge))) };
			}
			finally {
				admin.deleteTopics(List.of(topic + "-dlq")).all().get();
			}
		}
	}

	private static double seconds(long expected, LongSupplier step) {
		long start = System.nanoTime();
		long counted = step.getAsLong();
		if (counted != expected) {
			throw new IllegalStateException(counted + " letters instead of " + expected);
		}
		return (System.nanoTime() - start) / 1e9;
	}

	/**
	 * Returns how many have the exception that is purged.
	 */
	private static long write(String broker, String topic, Size size) {
		SplittableRandom random = new SplittableRandom(7);
		byte[] value = new byte[size.bytes()];
		long expired = 0;
		try (KafkaProducer<byte[], byte[]> producer = new KafkaProducer<>(
				Map.of(ProducerConfig.BOOTSTRAP_SERVERS_CONFIG, broker,
						ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1, ProducerConfig.BATCH_SIZE_CONFIG,
						200_000, ProducerConfig.COMPRESSION_TYPE_CONFIG, size.compression()),
				new ByteArraySerializer(), new ByteArraySerializer())) {
			for (int number = 0; number < size.letters(); number++) {
				boolean isExpired = random.nextBoolean();
				expired += isExpired ? 1 : 0;
				producer.send(new ProducerRecord<>(topic + "-dlq", number % PARTITIONS, null, null, value,
						headers(topic, isExpired ? "com.acme.Expired" : "com.acme.Declined")));
			}
		}
		return expired;
	}

	/**
	 * The headers of a real dead letter, in their order.
	 */
	private static Headers headers(String topic, String exception) {
		String[] pairs = { KafkaHeaders.DLT_ORIGINAL_TOPIC, topic, KafkaHeaders.DLT_ORIGINAL_PARTITION, "0000",
				KafkaHeaders.DLT_ORIGINAL_OFFSET, "00000000", KafkaHeaders.DLT_ORIGINAL_TIMESTAMP, "00000000",
				KafkaHeaders.DLT_ORIGINAL_TIMESTAMP_TYPE, "CreateTime", KafkaHeaders.DLT_ORIGINAL_CONSUMER_GROUP, topic,
				DeadLetterHeaders.LISTENER, "letters", DeadLetterHeaders.REASON, "retries_exhausted",
				DeadLetterHeaders.ATTEMPTS, "3", KafkaHeaders.DLT_EXCEPTION_FQCN, exception,
				KafkaHeaders.DLT_EXCEPTION_MESSAGE, "No", KafkaHeaders.DLT_EXCEPTION_STACKTRACE, exception,
				CopyFormat.HEADER, "3" };
		Headers headers = new RecordHeaders();
		for (int name = 0; name < pairs.length; name += 2) {
			headers.add(pairs[name], pairs[name + 1].getBytes(StandardCharsets.UTF_8));
		}
		return headers;
	}

	/**
	 * With Kafka's defaults, as far as a poll fits into the heap.
	 */
	private static long read(String broker, String topic, Size size) {
		try (KafkaConsumer<byte[], byte[]> consumer = new KafkaConsumer<>(
				Map.of(ConsumerConfig.BOOTSTRAP_SERVERS_CONFIG, broker, ConsumerConfig.AUTO_OFFSET_RESET_CONFIG,
						"earliest", ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG, 5, ConsumerConfig.MAX_POLL_RECORDS_CONFIG,
						Math.min(500, 50_000_000 / size.bytes())),
				new ByteArrayDeserializer(), new ByteArrayDeserializer())) {
			consumer.assign(IntStream.range(0, PARTITIONS)
				.mapToObj((partition) -> new TopicPartition(topic + "-dlq", partition))
				.toList());
			long read = 0;
			while (read < size.letters()) {
				read += consumer.poll(Duration.ofSeconds(1)).count();
			}
			return read;
		}
	}

	private static long await(DeadLetterJobs jobs, JobView started) {
		JobView job = started;
		while (!job.status().isEnded()) {
			LockSupport.parkNanos(5_000_000);
			job = jobs.find(job.id()).orElseThrow();
		}
		return (job.status() == JobStatus.COMPLETED) ? job.moved() : -1;
	}

	private record Size(int letters, int bytes, String compression) {

		@Override
		public String toString() {
			return String.format(Locale.ROOT, "%,d of %s%s", this.letters,
					(this.bytes < 1000) ? this.bytes + " B" : this.bytes / 1000 + " KB",
					this.compression.equals("none") ? "" : ", compressed");
		}

	}

	@EnableAutoConfiguration
	static class Target {

		@QueueListener(id = "letters", topics = "${topic}", groupId = "${topic}", autoStartup = "false")
		void handle(byte[] value) {
			// Never called.
		}

	}

}
