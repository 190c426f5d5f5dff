package io.queuestarter.sample.demo;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;

import org.springframework.context.annotation.Profile;
import org.springframework.kafka.annotation.KafkaListener;
import org.springframework.kafka.config.ContainerPostProcessor;
import org.springframework.kafka.listener.AbstractMessageListenerContainer;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.stereotype.Component;
import org.springframework.util.backoff.FixedBackOff;

import io.queuestarter.QueueListener;

/**
 * A plain listener and a queue that book the same entries, each account in order.
 * <em>Thread-safe.</em>
 */
@Component
@Profile("ledger")
class LedgerQueues {

	static final String TOPIC = "entries";

	static final String PLAIN = "ledger-plain";

	static final String DEFERRING = "ledger-deferring";

	static final String CURRENCY = "EUR";

	static final String IMPORTING = "importing";

	private static final long IMPORT_MILLIS = 20;

	private final Map<String, Book> books = Map.of(PLAIN, new Book(), DEFERRING, new Book());

	private volatile boolean isImportQuick;

	@KafkaListener(id = PLAIN, topics = TOPIC, containerPostProcessor = UntilSuccess.NAME,
			properties = { PlainListeners.JSON, "spring.json.trusted.packages=io.queuestarter.sample.demo",
					"auto.offset.reset=earliest" })
	void bookPlain(Entry entry) throws InterruptedException {
		book(of(PLAIN), entry);
	}

	@QueueListener(id = DEFERRING, topics = TOPIC, groupId = DEFERRING, ordering = "key")
	void bookDeferring(Entry entry) throws InterruptedException {
		book(of(DEFERRING), entry);
	}

	private void book(Book book, Entry entry) throws InterruptedException {
		if (!CURRENCY.equals(entry.currency())) {
			throw new IllegalArgumentException("Unknown currency '" + entry.currency() + "'");
		}
		if (!this.isImportQuick && entry.account().equals(IMPORTING)) {
			Thread.sleep(IMPORT_MILLIS);
		}
		book.add(entry);
	}

	/** Makes the importing account as quick as the others. */
	void speedUpImport() {
		this.isImportQuick = true;
	}

	Book of(String queue) {
		return Objects.requireNonNull(this.books.get(queue));
	}

	/**
	 * An entry of the ledger.
	 *
	 * @param account its key
	 * @param number counts the entries of the account, from 1
	 * @param currency only {@link LedgerQueues#CURRENCY} can be booked
	 */
	record Entry(String account, long number, String currency) {

	}

	/** A listener keeps the order only if it retries a failed entry without end. */
	@Component(UntilSuccess.NAME)
	@Profile("ledger")
	static final class UntilSuccess
			implements ContainerPostProcessor<Object, Object, AbstractMessageListenerContainer<Object, Object>> {

		static final String NAME = "untilSuccess";

		@Override
		public void postProcess(AbstractMessageListenerContainer<Object, Object> container) {
			container.setCommonErrorHandler(
					new DefaultErrorHandler(new FixedBackOff(1_000, FixedBackOff.UNLIMITED_ATTEMPTS)));
		}

	}

	/** What the listener or the queue has booked. */
	static final class Book {

		private final Map<String, Booked> accounts = new ConcurrentHashMap<>();

		private void add(Entry entry) {
			this.accounts.compute(entry.account(),
					(_, before) -> Objects.requireNonNullElse(before, Booked.NOTHING).plus(entry));
		}

		Booked of(String account) {
			return this.accounts.getOrDefault(account, Booked.NOTHING);
		}

		/** Number of the sent entries after the last booked one, for some accounts. */
		long waiting(Map<String, Long> sent, Predicate<String> accounts) {
			return sent.entrySet()
				.stream()
				.filter((last) -> accounts.test(last.getKey()))
				.mapToLong((last) -> last.getValue() - of(last.getKey()).last())
				.sum();
		}

	}

	/**
	 * What is booked of one account.
	 *
	 * @param last the highest number of an entry
	 * @param count number of bookings
	 * @param outOfOrder bookings that repeated an entry, or followed a later one
	 */
	record Booked(long last, long count, long outOfOrder) {

		private static final Booked NOTHING = new Booked(0, 0, 0);

		private Booked plus(Entry entry) {
			return (entry.number() > this.last) ? new Booked(entry.number(), this.count + 1, this.outOfOrder)
					: new Booked(this.last, this.count + 1, this.outOfOrder + 1);
		}

		/** Number of entries that were passed over. */
		long leftOut() {
			return this.last - (this.count - this.outOfOrder);
		}

	}

}
