package io.queuestarter.sample.demo;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.sample.Order;
import io.queuestarter.sample.Orders;

/** Demo {@code --orders}. Four orders end in four ways. */
@DemoComponent
final class OrderStory {

	private static final String NONE = "-";

	private static final int MOST_SECONDS = 60;

	private final KafkaListenerEndpointRegistry listeners;

	private final Orders orders;

	private final TransactionTemplate transactions;

	private final DemoCards cards;

	private final Console console;

	private final Duration timeToCancel;

	OrderStory(KafkaListenerEndpointRegistry listeners, Orders orders, TransactionTemplate transactions,
			DemoCards cards, Console console, @Value("${shop.time-to-cancel}") Duration timeToCancel) {
		this.listeners = listeners;
		this.orders = orders;
		this.transactions = transactions;
		this.cards = cards;
		this.console = console;
		this.timeToCancel = timeToCancel;
	}

	/** Runs the demo, and returns whether the promises were kept. */
	boolean tell() throws InterruptedException {
		this.console.title("From the database commit to the last failure");
		this.console.say(
				"Each order is charged a few seconds after its commit. The transaction of order 1 rolls back, order 2 is cancelled, and the card of order 3 is declined.");
		this.console.gap();
		Objects.requireNonNull(this.listeners.getListenerContainer("charges")).start();
		this.transactions.executeWithoutResult((status) -> {
			this.orders.place(new Order("1", "visa", 10_00));
			status.setRollbackOnly();
		});
		this.orders.place(new Order("2", "visa", 20_00));
		this.orders.cancel("2");
		this.orders.place(new Order("3", DemoCards.DECLINED, 30_00));
		this.orders.place(new Order("4", "visa", 40_00));
		watch();
		List<Promise> promises = List.of(promise("1", NONE, 0, "The order that rolled back is not charged"),
				promise("2", "CANCELLED", 0, "The cancelled order is not charged"),
				promise("3", "FAILED", 0, "The dead-letter listener has marked the declined order"),
				promise("4", "CHARGED", 1, "The good order is charged once"));
		this.console.promises(promises);
		return promises.stream().allMatch(Promise::kept);
	}

	void invite(@Nullable String port) {
		this.console.say("The service runs until Ctrl+C. Place an order, then watch it, or cancel it within %d s:",
				this.timeToCancel.toSeconds());
		this.console.gap();
		this.console.say("curl localhost:%s/orders --json '{\"id\":\"5\",\"card\":\"visa\",\"cents\":500}'", port);
		this.console.say("curl localhost:%s/orders/5", port);
		this.console.say("curl localhost:%s/orders/5 -X DELETE", port);
	}

	private void watch() throws InterruptedException {
		this.console.say("time     order 1     order 2     order 3     order 4");
		String line = Order.Status.PLACED.name();
		for (int second = 1; second <= MOST_SECONDS && line.contains(Order.Status.PLACED.name()); second++) {
			Thread.sleep(1_000);
			line = Stream.of("1", "2", "3", "4")
				.map((id) -> "%12s".formatted(statusOf(id)))
				.collect(Collectors.joining());
			this.console.say("%2d s%s", second, line);
		}
		this.console.gap();
	}

	private Promise promise(String id, String status, int charges, String text) {
		return new Promise(statusOf(id).equals(status) && this.cards.chargesOf(id) == charges, text);
	}

	private String statusOf(String id) {
		return this.orders.statusOf(id).map(Order.Status::name).orElse(NONE);
	}

}
