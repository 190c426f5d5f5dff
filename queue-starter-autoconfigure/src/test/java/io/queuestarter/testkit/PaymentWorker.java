package io.queuestarter.testkit;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executors;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.boot.SpringApplication;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueException;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;

/**
 * An application that charges payments at a provider and books them in a database. Now
 * and then an attempt fails or hangs. It merges its dead letters all the time. To be run
 * in a JVM of its own.
 */
@Configuration(proxyBeanMethods = false)
@KafkaBasics
@Import(Database.Beans.class)
public class PaymentWorker {

	public static void main(String[] args) {
		ChildJvm.endWithParent();
		ConfigurableApplicationContext context = SpringApplication.run(PaymentWorker.class, args);
		DeadLetterJobs jobs = context.getBean(DeadLetterJobs.class);
		JobTarget target = ThreadLocalRandom.current().nextBoolean() ? JobTarget.HANDLER : JobTarget.SOURCE;
		JobRequest merge = new JobRequest(JobAction.MERGE, LetterFilter.NONE, target, 0, Long.MAX_VALUE, null, null,
				"test", null);
		Executors.newSingleThreadScheduledExecutor().scheduleWithFixedDelay(() -> {
			try {
				jobs.start(context.getBean(Queues.class).find("payments").orElseThrow(), merge);
			}
			catch (QueueException ex) {
				// The next one follows.
			}
		}, 1, 1, TimeUnit.SECONDS);
	}

	/**
	 * Starts a process.
	 * @param once whether it uses an inbox and the record's identity as idempotency key
	 */
	public static ChildJvm start(String topic, String database, int provider, boolean once, Path output) {
		return ChildJvm.start(PaymentWorker.class, output,
				List.of("--topic=" + topic, "--url=" + database, "--provider=http://localhost:" + provider + "/",
						"--once=" + once, "--inbox=" + (once ? "record" : "none"),
						"--spring.kafka.bootstrap-servers=" + Broker.bootstrap(), "--spring.main.banner-mode=off",
						"--spring.main.web-application-type=none",
						"--spring.kafka.consumer.properties.session.timeout.ms=1500",
						"--spring.kafka.consumer.heartbeat-interval=300ms", "--kafka-queue.defaults.timeout=3s",
						"--kafka-queue.dlq.max-merges=1000", "--kafka-queue.inbox.initialize-schema=always"));
	}

	@Bean
	static Payments payments(JdbcTemplate jdbc, @Value("${provider}") URI provider, @Value("${once}") boolean once) {
		return new Payments(jdbc, provider, once);
	}

	static final class Payments {

		private final HttpClient http = HttpClient.newHttpClient();

		private final JdbcTemplate jdbc;

		private final URI provider;

		private final boolean once;

		Payments(JdbcTemplate jdbc, URI provider, boolean once) {
			this.jdbc = jdbc;
			this.provider = provider;
			this.once = once;
		}

		@QueueListener(id = "payments", topics = "${topic}", groupId = "${topic}", inbox = "${inbox}")
		void pay(String payment, QueueContext context) throws IOException, InterruptedException {
			HttpResponse<Void> answer = this.http.send(HttpRequest.newBuilder(this.provider)
				.header("Idempotency-Key", this.once ? context.id() : UUID.randomUUID().toString())
				.POST(HttpRequest.BodyPublishers.ofString(payment))
				.build(), HttpResponse.BodyHandlers.discarding());
			if (answer.statusCode() != 200) {
				throw new IllegalStateException("Refused with " + answer.statusCode());
			}
			this.jdbc.update("INSERT INTO bookings VALUES (?)", payment);
			int luck = ThreadLocalRandom.current().nextInt(1000);
			if (luck == 0) {
				new CountDownLatch(1).await();
			}
			if (luck < 10) {
				throw new IllegalStateException("Bad luck");
			}
		}

	}

}
