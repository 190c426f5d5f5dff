package io.queuestarter.docs;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.WebApplicationType;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.util.Assert;
import org.springframework.web.client.RestClient;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueOutbox;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueTemplate;
import io.queuestarter.testkit.KafkaBasics;

import static org.mockito.Mockito.mock;

/**
 * What the examples of the manual use without showing it.
 */
public abstract class Shop {

	protected Provider provider = mock();

	protected Provider payments = mock();

	protected Accounts accounts = mock();

	@Autowired
	protected JdbcClient db;

	@Autowired
	protected RestClient http;

	@Autowired
	protected QueueTemplate queues;

	@Autowired(required = false)
	protected QueueOutbox outbox;

	protected ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>("trips", 0, 0, null, null);

	protected Trip trip = new Trip("visa", 2500);

	protected List<Trip> trips = List.of(this.trip, new Trip("amex", 900));

	/** A charge that is due. */
	public record Trip(String card, int cents) {

		public String id() {
			return this.card + this.cents;
		}

		public String accountId() {
			return this.card;
		}

		public BigDecimal amount() {
			return BigDecimal.valueOf(this.cents, 2);
		}

	}

	/** Charges cards. */
	public interface Provider {

		void charge(Trip trip);

		boolean isClosed();

	}

	/** Books trips. */
	public interface Accounts {

		Map<Integer, Exception> book(List<Trip> trips);

		void bookOne(Trip trip);

	}

	/** Money back. */
	public record Refund(String card, String reason) {
	}

	/** The service of most examples. */
	public static class Billing {

		private final Provider provider;

		public Billing(Provider provider) {
			this.provider = provider;
		}

		@QueueListener(id = "billing", topics = "trips", groupId = "billing")
		void charge(Trip trip) {
			if (trip.card().equals("stolen")) {
				throw new QueueRejectException("The card is stolen");
			}
			Assert.isTrue(trip.cents() >= 0, "Negative fare");
			this.provider.charge(trip);
		}

	}

	/** Its application. */
	@KafkaBasics
	public static class BillingApplication {

		@Bean
		Billing billing() {
			return new Billing(mock());
		}

		public static void main(String[] args) {
			SpringApplication application = new SpringApplication(BillingApplication.class);
			application.setWebApplicationType(WebApplicationType.NONE);
			application.run(args);
		}

	}

	/** The fault of a card. */
	public static class CardDeclinedException extends RuntimeException {

		private static final long serialVersionUID = 1L;

	}

}
