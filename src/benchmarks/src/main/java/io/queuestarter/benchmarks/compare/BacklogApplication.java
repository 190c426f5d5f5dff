package io.queuestarter.benchmarks.compare;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;

import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ApplicationEventPublisher;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.Environment;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.event.TransactionalEventListener;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

import io.queuestarter.QueueListener;
import io.queuestarter.benchmarks.compare.BacklogCase.Work;

/**
 * The web application of {@link BacklogLoad}. It writes its {@link BacklogEvents} to a
 * file, because it may be unable to answer requests.
 */
@EnableAutoConfiguration
@RestController
public class BacklogApplication {

	private final Work work;

	private final long rounds;

	private final Bookings bookings;

	/** Not buffered, because the process is killed. */
	private final OutputStream events;

	private final AtomicInteger calls = new AtomicInteger();

	BacklogApplication(Environment settings, Bookings bookings) throws IOException {
		this.work = settings.getRequiredProperty("work", Work.class);
		this.rounds = settings.getRequiredProperty("rounds", Long.class);
		this.events = new FileOutputStream(settings.getRequiredProperty("events"), true);
		this.bookings = bookings;
	}

	/**
	 * Runs until the standard input ends.
	 * @param args the application's properties
	 * @throws IOException if the events cannot be written
	 */
	public static void main(String[] args) throws IOException {
		ConfigurableApplicationContext context = new SpringApplicationBuilder(BacklogApplication.class, Bookings.class)
			.run(args);
		BacklogApplication application = context.getBean(BacklogApplication.class);
		Computation.run(application.rounds);
		application.note(BacklogEvents.PORT, context.getEnvironment().getRequiredProperty("local.server.port"));
		System.in.readAllBytes();
		Runtime.getRuntime().halt(0);
	}

	static Class<?> listeners(Work work, boolean isQueue) {
		if (work == Work.TWO_QUEUES) {
			return isQueue ? TransactionalQueues.class : TransactionalListeners.class;
		}
		return isQueue ? Queues.class : Listeners.class;
	}

	@GetMapping("/bookings")
	String count() {
		return this.bookings.count();
	}

	void handle(String number) throws IOException, InterruptedException {
		note(BacklogEvents.STARTED, Integer.toString(this.calls.incrementAndGet()));
		try {
			switch (this.work) {
				case BOOK -> this.bookings.book(number, 100, false);
				case AUDIT, TWO_QUEUES -> this.bookings.book(number, 100, true);
				case REMOTE_CALL -> {
					this.bookings.book(number, 5, false);
					Thread.sleep(1_000);
				}
				case COMPUTE -> Computation.run(this.rounds);
			}
			note(BacklogEvents.FINISHED, number);
		}
		finally {
			this.calls.decrementAndGet();
		}
	}

	void note(String kind, String number) throws IOException {
		this.events
			.write((kind + " " + number + " " + System.currentTimeMillis() + "\n").getBytes(StandardCharsets.UTF_8));
	}

	static class Bookings {

		private final JdbcTemplate jdbc;

		private final ApplicationEventPublisher publisher;

		Bookings(JdbcTemplate jdbc, ApplicationEventPublisher publisher) {
			this.jdbc = jdbc;
			this.publisher = publisher;
		}

		@Transactional(readOnly = true)
		String count() {
			return String.valueOf(this.jdbc.queryForObject("SELECT COUNT(*) FROM booking", Long.class));
		}

		@Transactional
		void book(String number, int millis, boolean isAudited) {
			this.jdbc.update("INSERT INTO booking SELECT ? FROM pg_sleep(?)", number, millis / 1e3);
			if (isAudited) {
				this.publisher.publishEvent(new Booked(number));
			}
		}

		/** Needs a second connection while the thread still has its first. */
		@TransactionalEventListener
		@Transactional(propagation = Propagation.REQUIRES_NEW)
		void audit(Booked booked) {
			this.jdbc.update("INSERT INTO audit VALUES (?)", booked.number());
		}

	}

	record Booked(String number) {
	}

	/** The first queue has the backlog. */
	static class Queues {

		private final BacklogApplication application;

		Queues(BacklogApplication application) {
			this.application = application;
		}

		@QueueListener(id = "first", topics = "${first}", groupId = "${first}")
		void first(String number) throws IOException, InterruptedException {
			this.application.handle(number);
		}

		@QueueListener(id = "second", topics = "${second}", groupId = "${second}")
		void second(String number) throws IOException {
			this.application.note(BacklogEvents.OTHER, number);
		}

	}

	/** The first listener has the backlog. */
	static class Listeners {

		private final BacklogApplication application;

		Listeners(BacklogApplication application) {
			this.application = application;
		}

		@KafkaListener(id = "first", topics = "${first}", groupId = "${first}")
		void first(String number) throws IOException, InterruptedException {
			this.application.handle(number);
		}

		@KafkaListener(id = "second", topics = "${second}", groupId = "${second}")
		void second(String number) throws IOException {
			this.application.note(BacklogEvents.OTHER, number);
		}

	}

	/** Each queue has half of the backlog. */
	static class TransactionalQueues {

		private final BacklogApplication application;

		TransactionalQueues(BacklogApplication application) {
			this.application = application;
		}

		@Transactional
		@QueueListener(id = "first", topics = "${first}", groupId = "${first}")
		void first(String number) throws IOException, InterruptedException {
			this.application.handle(number);
		}

		@Transactional
		@QueueListener(id = "second", topics = "${second}", groupId = "${second}")
		void second(String number) throws IOException, InterruptedException {
			this.application.handle(number);
		}

	}

	/** Each listener has half of the backlog. */
	static class TransactionalListeners {

		private final BacklogApplication application;

		TransactionalListeners(BacklogApplication application) {
			this.application = application;
		}

		@Transactional
		@KafkaListener(id = "first", topics = "${first}", groupId = "${first}")
		void first(String number) throws IOException, InterruptedException {
			this.application.handle(number);
		}

		@Transactional
		@KafkaListener(id = "second", topics = "${second}", groupId = "${second}")
		void second(String number) throws IOException, InterruptedException {
			this.application.handle(number);
		}

	}

}
