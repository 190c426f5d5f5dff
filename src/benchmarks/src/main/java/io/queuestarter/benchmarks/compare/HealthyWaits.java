package io.queuestarter.benchmarks.compare;

import java.awt.Color;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import io.confluent.parallelconsumer.ParallelConsumerOptions;
import io.confluent.parallelconsumer.ParallelConsumerOptions.ProcessingOrder;
import io.confluent.parallelconsumer.ParallelStreamProcessor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.markers.SeriesMarkers;
import org.springframework.util.Assert;
import tools.jackson.databind.json.JsonMapper;

/**
 * What the benchmarks share that measure how long healthy records wait in a partition
 * with others in trouble. Each arm has a process of its own, with a small heap.
 */
final class HealthyWaits {

	private HealthyWaits() {
	}

	/** Runs an arm on a new topic. Its process gets the arm, address, topic and file. */
	static <T> T run(Class<?> main, Class<T> result, Cluster cluster, String arm, String topic, String... further)
			throws IOException, InterruptedException {
		cluster.create(topic, 1);
		Path figures = Path.of(topic + ".json").toAbsolutePath();
		Path log = Path.of(topic + ".log").toAbsolutePath();
		List<String> command = new ArrayList<>(
				List.of(Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx256m",
						"-XX:+ExitOnOutOfMemoryError", "-classpath", System.getProperty("java.class.path"),
						main.getName(), arm, cluster.address(), topic, figures.toString()));
		command.addAll(List.of(further));
		Process process = new ProcessBuilder(command).redirectErrorStream(true).redirectOutput(log.toFile()).start();
		Assert.state(process.waitFor() == 0, "An arm has failed; see " + log);
		return JsonMapper.shared().readValue(figures, result);
	}

	static AutoCloseable startParallel(ProcessingOrder order, int buffer, String address, String topic,
			Consumer<ConsumerRecord<String, byte[]>> handler) {
		KafkaConsumer<String, byte[]> consumer = new KafkaConsumer<>(Map.of("bootstrap.servers", address, "group.id",
				topic, "auto.offset.reset", "earliest", "enable.auto.commit", false), new StringDeserializer(),
				new ByteArrayDeserializer());
		ParallelStreamProcessor<String, byte[]> processor = ParallelStreamProcessor
			.createEosStreamProcessor(ParallelConsumerOptions.<String, byte[]>builder()
				.consumer(consumer)
				.ordering(order)
				.maxConcurrency(250)
				.messageBufferSize(buffer)
				.ignoreReflectiveAccessExceptionsForAutoCommitDisabledCheck(true)
				.build());
		processor.subscribe(List.of(topic));
		processor.poll((context) -> handler.accept(context.getSingleConsumerRecord()));
		return processor::closeDontDrainFirst;
	}

	/** The cells of a table: records started, and the median, p99 and longest wait. */
	static String cells(long[] unsorted, int started) {
		long[] waits = Arrays.stream(unsorted).sorted().toArray();
		String limit = (started < waits.length) ? "over " : "";
		return String.format(Locale.ROOT, "%,d of %,d | %s | %s | %s", started, waits.length,
				((started < waits.length / 2) ? limit : "") + time(waits[waits.length / 2]),
				limit + time(waits[waits.length / 100 * 99]), limit + time(waits[waits.length - 1]));
	}

	private static String time(long millis) {
		return (millis < 1_000) ? millis + " ms" : String.format(Locale.ROOT, "%.1f s", millis / 1e3);
	}

	static XYChart newChart() {
		XYChart chart = new XYChartBuilder().width(760)
			.height(360)
			.xAxisTitle("second in which a healthy record was sent")
			.yAxisTitle("longest wait, ms")
			.build();
		chart.getStyler().setChartBackgroundColor(Color.WHITE);
		chart.getStyler().setYAxisLogarithmic(true).setYAxisDecimalPattern("#,###");
		return chart;
	}

	static void draw(XYChart chart, String arm, long[] waits, int seconds) {
		int perSecond = waits.length / seconds;
		chart
			.addSeries(arm, IntStream.range(0, seconds).boxed().toList(),
					IntStream.range(0, seconds)
						.mapToObj((second) -> Arrays.stream(waits, second * perSecond, (second + 1) * perSecond)
							.reduce(1, Math::max))
						.toList())
			.setMarker(SeriesMarkers.NONE);
	}

}
