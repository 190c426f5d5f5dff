package io.queuestarter.sample.demo;

import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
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
 * A plain listener and a queue that book the same entries with strict order.
 * <em>Thread-safe.</em>
 */
@Component
@Profile("ledger")
class LedgerQueues {

	static final String TOPIC = "entries";

	static final String PLAIN = "ledger-plain";

	static final String DEFERRING = "ledger-deferring";

	static final String LOCKED = "locked";

	static final String IMPORTING = "importing";

	private static final long IMPORT_MILLIS = 20;

	private final Map<String, Book> books = Map.of(PLAIN, new Book(), DEFERRING, new Book());

	private volatile boolean isRepaired;

	@KafkaListener(id = PLAIN, topics = TOPIC, containerPostProcessor = UntilSuccess.NAME,
			properties = { PlainListeners.JSON, "spring.json.trusted.packages=io.queuestarter.sample.demo",
					"auto.offset.reset=earliest" })
	void bookPlain(Entry entry) throws InterruptedException {
		book(of(PLAIN), entry);
	}

	@QueueListener(id = DEFERRING, topics = TOPIC, groupId = DEFERRING, ordering = "key", dlq = "none")
	void bookDeferring(Entry entry) throws InterruptedException {
		book(of(DEFERRING), entry);
	}

	private void book(Book book, Entry entry) throws InterruptedException {
		if (!this.isRepaired && entry.account().equals(LOCKED)) {
			throw new IllegalStateException("The account is locked");
		}
		if (!this.isRepaired && entry.account().equals(IMPORTING)) {
			Thread.sleep(IMPORT_MILLIS);
		}
		book.add(entry);
	}

	/** Unlocks the one account, and makes the other as quick as the rest. */
	void repair() {
		this.isRepaired = true;
	}

	Book of(String queue) {
		return Objects.requireNonNull(this.books.get(queue));
	}

	/**
	 * An entry of the ledger.
	 *
	 * @param account its key
	 * @param number counts the entries of the account, from 1
	 */
	record Entry(String account, long number) {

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

		private final Map<String, Long> lastNumbers = new ConcurrentHashMap<>();

		private final AtomicLong outOfOrder = new AtomicLong();

		private void add(Entry entry) {
			if (Objects.requireNonNullElse(this.lastNumbers.put(entry.account(), entry.number()), 0L) != entry.number()
					- 1) {
				this.outOfOrder.incrementAndGet();
			}
		}

		/** Number of the sent entries that are not booked, for some accounts. */
		long waiting(Map<String, Long> sent, Predicate<String> accounts) {
			return sent.entrySet()
				.stream()
				.filter((last) -> accounts.test(last.getKey()))
				.mapToLong((last) -> last.getValue() - this.lastNumbers.getOrDefault(last.getKey(), 0L))
				.sum();
		}

		/** Number of entries that did not follow the one before them. */
		long outOfOrder() {
			return this.outOfOrder.get();
		}

	}

}
