package io.queuestarter.sample.demo;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.springframework.context.annotation.Profile;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.core.KafkaTemplate;
import org.springframework.stereotype.Component;

import io.queuestarter.sample.trips.Trip;

/**
 * Demo {@code --rush}. Visa is slow, and has enough trips to fill all slots. Mastercard
 * stays prompt only in the queue that knows the header of the provider.
 */
@Component
@Profile("rush")
final class RushStory {

	private static final int LINES = 12;

	/** The first lines include the start of the queues. */
	private static final int JUDGED_LINES = 6;

	private static final Duration PROMPT = Duration.ofSeconds(1);

	private final KafkaListenerEndpointRegistry listeners;

	private final KafkaTemplate<String, Trip> kafka;

	private final RushQueues queues;

	private final Console console;

	private final DemoProperties demo;

	RushStory(KafkaListenerEndpointRegistry listeners, KafkaTemplate<String, Trip> kafka, RushQueues queues,
			Console console, DemoProperties demo) {
		this.listeners = listeners;
		this.kafka = kafka;
		this.queues = queues;
		this.console = console;
		this.demo = demo;
	}

	/** Runs the demo, and returns whether the promises were kept. */
	boolean tell() throws InterruptedException {
		this.console.title("A slow provider that could fill every slot");
		this.console.say(
				"%d trips a second go to one partition. Visa takes %s a call, and Mastercard %s. "
						+ "Two queues with 250 slots each charge all trips.",
				this.demo.rate(), Console.time(this.demo.slow()), Console.time(this.demo.fast()));
		this.console.gap();
		Stream.of(RushQueues.PLAIN, RushQueues.FAIR)
			.forEach((id) -> Objects.requireNonNull(this.listeners.getListenerContainer(id)).start());
		this.console.rushColumns();
		play();
		List<Promise> promises = promises(this.demo.slow().multipliedBy(JUDGED_LINES));
		this.console.gap();
		this.console.promises(promises);
		return promises.stream().allMatch(Promise::kept);
	}

	/** Slow calls end in waves, so each line covers the time of one. */
	private void play() throws InterruptedException {
		Timetable timetable = Timetable.fromNow(this.demo.rate());
		long number = 0;
		for (int line = 1; line <= LINES; line++) {
			Duration time = this.demo.slow().multipliedBy(line);
			for (; number < timetable.firstFrom(timetable.startNanos() + time.toNanos()); number++) {
				TimeUnit.NANOSECONDS.sleep(timetable.dueNanos(number) - System.nanoTime());
				send(number);
			}
			this.console.rushLine(time, this.demo.slow(),
					Stream.of(RushQueues.PLAIN, RushQueues.FAIR)
						.flatMap(
								(queue) -> Stream.of(Card.values()).map((card) -> waits(queue, card, this.demo.slow())))
						.toList());
		}
	}

	private void send(long number) {
		Card card = (number % 2 == 0) ? Card.VISA : Card.MASTERCARD;
		ProducerRecord<String, Trip> record = new ProducerRecord<>(RushQueues.TOPIC,
				new Trip(number, card.path(), Provider.FARE, Instant.now()));
		record.headers().add("provider", card.path().getBytes(StandardCharsets.UTF_8));
		this.kafka.send(record);
	}

	private Tally.Waits waits(String queue, Card card, Duration last) {
		Instant now = Instant.now();
		return this.queues.waits(queue, card, now.minus(last), now);
	}

	private List<Promise> promises(Duration last) {
		Duration fair = waits(RushQueues.FAIR, Card.MASTERCARD, last).p95();
		Duration plain = waits(RushQueues.PLAIN, Card.MASTERCARD, last).p95();
		double kept = waits(RushQueues.FAIR, Card.VISA, last).perSecond(last);
		double before = waits(RushQueues.PLAIN, Card.VISA, last).perSecond(last);
		return List.of(
				new Promise(fair != null && fair.compareTo(PROMPT) < 0,
						"Mastercard stays prompt: p95 of " + Console.time(fair) + ", instead of "
								+ Console.time(plain)),
				new Promise(kept > before * 3 / 4, "Visa keeps most of its rate: " + Math.round(kept)
						+ " charges a second, instead of " + Math.round(before)));
	}

}
