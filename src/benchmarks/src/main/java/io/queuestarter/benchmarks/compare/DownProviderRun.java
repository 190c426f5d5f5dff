package io.queuestarter.benchmarks.compare;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.util.Assert;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueListener;

/**
 * The process of one case of {@link DownProviderLoad}.
 */
@EnableAutoConfiguration
public class DownProviderRun {

	private static final int HEALTHY_MILLIS = 20;

	private static final long LONGEST_MILLIS = Long.getLong("seconds", 180) * 1_000;

	/** Bound, but not listening, so connections to it are refused. */
	private final Socket closedPort = new Socket();

	private final AtomicInteger healthy = new AtomicInteger();

	private final AtomicInteger refused = new AtomicInteger();

	private final CountDownLatch started = new CountDownLatch(1);

	DownProviderRun() throws IOException {
		this.closedPort.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
	}

	/**
	 * Runs a case, and writes its figures to a file.
	 * @param args the number of healthy records, the file, and the application's
	 * properties
	 * @throws InterruptedException if the run is interrupted
	 */
	public static void main(String[] args) throws InterruptedException {
		try (ConfigurableApplicationContext context = new SpringApplicationBuilder(DownProviderRun.class)
			.web(WebApplicationType.NONE)
			.run(args)) {
			JsonMapper.shared()
				.writeValue(Path.of(args[1]),
						context.getBean(DownProviderRun.class).measure(Integer.parseInt(args[0])));
		}
	}

	@QueueListener(id = "compared", topics = "${compared.topic}", groupId = "${compared.topic}")
	void charge(byte[] trip) throws IOException, InterruptedException {
		this.started.countDown();
		if (trip[0] == DownProviderLoad.DOWN) {
			this.refused.incrementAndGet();
			try (Socket socket = new Socket()) {
				socket.connect(this.closedPort.getLocalSocketAddress());
			}
		}
		Thread.sleep(HEALTHY_MILLIS);
		this.healthy.incrementAndGet();
	}

	private Figures measure(int allHealthy) throws InterruptedException {
		Assert.state(this.started.await(LONGEST_MILLIS, TimeUnit.MILLISECONDS), "No record has started");
		long start = System.nanoTime();
		NavigableMap<Long, Integer> finished = new TreeMap<>(Map.of(0L, 0));
		while (finished.lastEntry().getValue() < allHealthy && finished.lastKey() < LONGEST_MILLIS) {
			Thread.sleep(100);
			finished.put(TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - start), this.healthy.get());
		}
		return new Figures(finished, this.refused.get());
	}

	/**
	 * What came of a run.
	 *
	 * @param finished healthy records by the milliseconds since the first call
	 * @param refusedCalls calls to the provider that is down
	 */
	record Figures(NavigableMap<Long, Integer> finished, int refusedCalls) {
	}

}
