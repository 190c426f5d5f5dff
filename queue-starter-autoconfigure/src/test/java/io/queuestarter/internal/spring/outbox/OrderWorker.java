package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.function.IntConsumer;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.TransactionException;
import org.springframework.transaction.support.TransactionTemplate;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueOutbox;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueTemplate;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.Database;
import io.queuestarter.testkit.KafkaBasics;

/**
 * A shop that places, cancels and charges the orders of the table {@code requests}, and
 * notes each effect. To be run in a JVM of its own. Of ten orders, number 0 is rolled
 * back, 1 is declined, and 2 and 3 are scheduled and then cancelled near their time.
 * Number 4 gets a second copy, and only that one is accepted.
 */
@Configuration(proxyBeanMethods = false)
@KafkaBasics
@Import(Database.Beans.class)
public class OrderWorker {

	static final String TOPIC = "orders";

	static final int CUSTOMERS = 97;

	private static final int DELAY_MILLIS = 300;

	private final JdbcTemplate jdbc;

	private final QueueOutbox outbox;

	private final QueueTemplate template;

	private final TransactionTemplate transactions;

	OrderWorker(JdbcTemplate jdbc, QueueOutbox outbox, QueueTemplate template, PlatformTransactionManager manager) {
		this.jdbc = jdbc;
		this.outbox = outbox;
		this.template = template;
		this.transactions = new TransactionTemplate(manager);
		this.transactions.setIsolationLevel(TransactionDefinition.ISOLATION_READ_COMMITTED);
	}

	public static void main(String[] args) throws InterruptedException {
		ChildJvm.endWithParent();
		OrderWorker worker = SpringApplication.run(OrderWorker.class, args).getBean(OrderWorker.class);
		while (true) {
			try {
				if (!worker.serve("cancel", worker::cancel) && !worker.serve("place", worker::place)) {
					Thread.sleep(30);
				}
			}
			catch (DataAccessException | TransactionException ex) {
				LoggerFactory.getLogger(OrderWorker.class).warn("The request stays: {}", ex.toString());
			}
		}
	}

	private boolean serve(String action, IntConsumer work) {
		try {
			return this.transactions.execute((status) -> {
				List<Integer> due = this.jdbc.queryForList(
						"SELECT id FROM requests WHERE action = ? AND due <= ? ORDER BY due LIMIT 1 FOR UPDATE SKIP LOCKED",
						Integer.class, action, System.currentTimeMillis());
				due.forEach(this::remove);
				due.forEach(work::accept);
				return !due.isEmpty();
			});
		}
		catch (CancellationException ex) {
			remove(Integer.parseInt(ex.getMessage()));
			return true;
		}
	}

	private void remove(int order) {
		this.jdbc.update("DELETE FROM requests WHERE id = ?", order);
	}

	private void place(int order) {
		String id = Integer.toString(order);
		if (order % 10 == 2 || order % 10 == 3) {
			this.outbox.to(TOPIC).name(id).after(Duration.ofMillis(DELAY_MILLIS)).send(id);
			this.jdbc.update("INSERT INTO requests VALUES (?, 'cancel', ?)", order,
					System.currentTimeMillis() + DELAY_MILLIS + order % 23 * 20 - 150);
			return;
		}
		// The lock keeps the transactions of one customer from overlapping.
		int customer = order % CUSTOMERS;
		this.jdbc.update("UPDATE customers SET orders = CONCAT(orders, ?) WHERE id = ?", id + " ", customer);
		this.outbox.send(TOPIC, Integer.toString(customer), id);
		if (order % 10 == 0) {
			throw new CancellationException(id);
		}
	}

	private void cancel(int order) {
		if (this.outbox.cancel(TOPIC, Integer.toString(order))) {
			note(order, "cancelled");
		}
	}

	@QueueListener(id = TOPIC, topics = TOPIC, groupId = TOPIC, inbox = "record")
	void charge(ConsumerRecord<String, String> record) {
		String order = record.value();
		if (order.endsWith("4") && record.headers().lastHeader("second") == null) {
			String id = new String(record.headers().lastHeader(IdentityRule.OUTBOX_ID).value(), StandardCharsets.UTF_8);
			this.template.to(TOPIC)
				.key(record.key())
				.header(IdentityRule.OUTBOX_ID, id)
				.header("second", "")
				.send(order);
			throw new QueueRejectException("Card declined");
		}
		note(Integer.parseInt(order), "charged");
		if (order.endsWith("1")) {
			throw new QueueRejectException("Card declined");
		}
	}

	@QueueDeadLetterListener(queue = TOPIC)
	void failed(QueueDeadLetter letter, @Nullable String order) {
		note(Integer.parseInt(order), "failed");
	}

	private void note(int order, String effect) {
		this.jdbc.update("INSERT INTO effects VALUES (?, ?)", order, effect);
	}

}
