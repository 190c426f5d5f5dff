package io.queuestarter.actuate;

import java.net.ConnectException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Predicate;
import java.util.stream.IntStream;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.ColorScheme;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueSchedule;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.model.MergeRules;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;

/**
 * Takes the guide's pictures of the page, after six minutes of traffic on three
 * instances. It is no test:
 * <code>mvn -pl queue-starter-autoconfigure test -Dtest=PagePictures</code>. The pictures
 * are in {@code target/queueui}.
 */
class PagePictures extends BrowserVisits {

	private static final int SECONDS = 345;

	/** The provider is down for this time. */
	private static final Predicate<Integer> OUTAGE = (second) -> second > 190 && second < 250;

	private static final AtomicBoolean IS_DOWN = new AtomicBoolean();

	private static final CountDownLatch ANSWER = new CountDownLatch(1);

	private final Random random = new Random(1);

	private int trips = 4000;

	@Test
	void take() throws InterruptedException {
		Broker.createTopic("trips", 3, Map.of());
		try (QueueApp first = instance("billing-0");
				QueueApp second = instance("billing-1");
				QueueApp third = instance("billing-2")) {
			for (int time = 0; time < SECONDS; time++) {
				IS_DOWN.set(OUTAGE.test(time));
				send((int) (70 + 25 * Math.sin(time / 25.0)) + this.random.nextInt(20));
				if (time == SECONDS - 60) {
					Broker.send(new ProducerRecord<>("trips", 1, Broker.bytes("trip-4711"),
							Broker.bytes("{\"card\":\"visa\",\"cents\":0}")));
				}
				if (time == 265) {
					Http.actuator(second)
						.post("queues/billing/rate",
								Map.of("value", 105, "reason", "INC-7, the provider is recovering"));
				}
				Thread.sleep(1000);
			}
			visit(first, "", null, (page) -> {
				link(page, "billing").click();
				PlaywrightAssertions.assertThat(page.getByText("has held trips-1")).isVisible();
				page.setViewportSize(1280, 800);
				picture(page, "page");
				page.emulateMedia(new Page.EmulateMediaOptions().setColorScheme(ColorScheme.DARK));
				picture(page, "page-dark");
			});
			ANSWER.countDown();
		}
	}

	private void send(int count) {
		Broker.sendAll(IntStream.range(0, count).mapToObj((number) -> {
			String later = Instant.now().plus(Duration.ofHours(3)).toString();
			List<Header> headers = (this.random.nextInt(400) == 0)
					? List.of(new RecordHeader(QueueSchedule.HEADER, Broker.bytes(later))) : List.of();
			return new ProducerRecord<>("trips", null, Broker.bytes("trip-" + this.trips++),
					Broker.bytes("{\"card\":\"visa\",\"cents\":" + (500 + this.random.nextInt(4000)) + "}"), headers);
		}));
	}

	private static void picture(Page page, String name) {
		// The charts follow the size and the colours of the page.
		page.waitForTimeout(500);
		page.screenshot(new Page.ScreenshotOptions().setFullPage(!name.endsWith("narrow"))
			.setPath(PICTURES.resolve(name + ".png")));
	}

	private static QueueApp instance(String name) {
		return Checkout.exposed(QueueApp.of(Billing.class))
			.prepare((context) -> context.registerBean(DeadLetterJobs.class,
					() -> new DeadLetterJobs(KafkaCluster::newConsumer, name, new MergeRules(3, Duration.ofDays(1)),
							List.of(), TimeSource.SYSTEM)))
			.start();
	}

	static class Billing {

		@QueueListener(id = "billing", topics = "trips", groupId = "billing-svc", timeout = "2m", maxInFlight = "20")
		void charge(String trip) throws InterruptedException, ConnectException {
			int luck = ThreadLocalRandom.current().nextInt(1000);
			if (trip.contains(":0}")) {
				ANSWER.await();
			}
			if (IS_DOWN.get() || luck < 15) {
				throw new ConnectException("Connection refused");
			}
			Thread.sleep(150 + luck / 3);
			if (luck > 997) {
				throw new QueueRejectException("Card declined");
			}
		}

	}

}
