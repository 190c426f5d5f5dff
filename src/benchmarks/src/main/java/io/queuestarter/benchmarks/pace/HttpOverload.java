package io.queuestarter.benchmarks.pace;

import java.awt.Color;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.admin.NewTopic;
import org.knowm.xchart.BitmapEncoder;
import org.knowm.xchart.BitmapEncoder.BitmapFormat;
import org.knowm.xchart.XYChart;
import org.knowm.xchart.XYChartBuilder;
import org.knowm.xchart.style.Styler.LegendPosition;
import org.knowm.xchart.style.markers.SeriesMarkers;
import org.springframework.kafka.test.EmbeddedKafkaKraftBroker;

import io.queuestarter.benchmarks.pace.HttpRun.Case;

/**
 * How much of a real HTTP server's capacity a backlog uses: of small services with the
 * default settings, and with the adaptive limit. All cases run side by side, because they
 * mostly wait.
 */
public final class HttpOverload {

	private static final Duration NEVER = Duration.ofHours(1);

	private static final String QUICK = "10 workers, 500 ms, the client waits 5 s";

	private static final String SLOW = "4 workers, 1 s, only the queue's timeout";

	private static final int LONGEST_SECONDS = 600;

	private static final int POINTS = 30;

	private HttpOverload() {
	}

	/**
	 * Prints a table and draws a chart.
	 * @param args not used
	 * @throws IOException if the chart cannot be written
	 * @throws InterruptedException if the run is interrupted
	 * @throws ExecutionException if a case fails
	 */
	public static void main(String[] args) throws IOException, InterruptedException, ExecutionException {
		EmbeddedKafkaKraftBroker broker = new EmbeddedKafkaKraftBroker(1, 1);
		broker.afterPropertiesSet();
		List<HttpRun> runs = new ArrayList<>();
		for (Case setting : cases()) {
			String topic = "calls-" + runs.size();
			broker.addTopics(new NewTopic(topic, HttpRun.PARTITIONS, (short) 1));
			System.out.printf("Starting %d of '%s'%n", setting.instances(), setting.name());
			runs.add(new HttpRun(setting, topic, broker.getBrokersAsString()));
		}
		for (int second = 0; !runs.stream().allMatch(HttpRun::isAssigned); second++) {
			if (second == 120) {
				throw new IllegalStateException("The instances did not share their partitions within 2 minutes");
			}
			TimeUnit.SECONDS.sleep(1);
		}
		// An instance that has been idle starts with more records than a new one.
		TimeUnit.SECONDS.sleep(10);
		runAll(runs);
		System.out.printf("%n| service | instances | share of its capacity | wasted calls | dead letters |%n|%s%n",
				"---|".repeat(5));
		runs.forEach((run) -> System.out.println(run.row()));
		BitmapEncoder.saveBitmap(List.of(chart(QUICK, runs), chart(SLOW, runs)), 1, 2, "overload.png",
				BitmapFormat.PNG);
		runs.parallelStream().forEach(HttpRun::close);
		broker.destroy();
		System.exit(0);
	}

	private static List<Case> cases() {
		List<Case> cases = new ArrayList<>();
		for (int instances : new int[] { 1, 4, 10 }) {
			cases.add(new Case(QUICK, 10, 500, Duration.ofSeconds(5), false, instances, 180));
			cases.add(new Case(SLOW, 4, 1_000, NEVER, false, instances, LONGEST_SECONDS));
		}
		cases.add(new Case("adaptive: 10 workers, 50 ms", 10, 50, NEVER, true, 1, 60));
		cases.add(new Case("adaptive: 1,000 workers, 2 s", 1_000, 2_000, NEVER, true, 1, 120));
		cases.add(new Case("adaptive: 50 workers, 20 s", 50, 20_000, NEVER, true, 1, LONGEST_SECONDS));
		cases.add(new Case("adaptive: 1,000 workers, 20 s", 1_000, 20_000, NEVER, true, 1, LONGEST_SECONDS));
		return cases;
	}

	private static void runAll(List<HttpRun> runs) throws InterruptedException, ExecutionException {
		ExecutorService threads = Executors.newCachedThreadPool();
		List<Future<Boolean>> results = new ArrayList<>();
		for (HttpRun run : runs) {
			Callable<Boolean> task = () -> {
				// Short cases start later, when the JVM is warm.
				TimeUnit.SECONDS.sleep((LONGEST_SECONDS - run.setting().seconds()) / 2);
				run.run();
				return true;
			};
			results.add(threads.submit(task));
		}
		threads.shutdown();
		for (int minute = 1; !threads.awaitTermination(1, TimeUnit.MINUTES); minute++) {
			System.out.printf("%d of %d minutes%n", minute, LONGEST_SECONDS / 60);
		}
		for (Future<Boolean> result : results) {
			result.get();
		}
	}

	private static XYChart chart(String name, List<HttpRun> runs) {
		XYChart chart = new XYChartBuilder().width(480)
			.height(340)
			.title(name)
			.xAxisTitle("seconds")
			.yAxisTitle("share of the capacity")
			.build();
		chart.getStyler().setChartBackgroundColor(Color.WHITE).setLegendPosition(LegendPosition.InsideSE);
		chart.getStyler().setXAxisMin(0.0).setXAxisTickMarkSpacingHint(90);
		for (HttpRun run : runs.stream().filter((any) -> any.setting().name().equals(name)).toList()) {
			int step = run.setting().seconds() / POINTS;
			List<Double> times = new ArrayList<>();
			List<Double> shares = new ArrayList<>();
			for (int end = step; end <= run.setting().seconds(); end += step) {
				times.add(end - step / 2.0);
				shares.add(run.share(end - step, end));
			}
			int instances = run.setting().instances();
			chart.addSeries(instances + ((instances > 1) ? " instances" : " instance"), times, shares)
				.setMarker(SeriesMarkers.NONE);
		}
		return chart;
	}

}
