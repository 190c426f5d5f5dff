package io.queuestarter.sample.demo;

import java.time.Duration;
import java.time.Instant;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.springframework.context.annotation.Primary;

import io.queuestarter.sample.trips.PaymentProvider;
import io.queuestarter.sample.trips.Trip;

/**
 * Replaces the payment provider by one stub per card, and counts charges.
 * <em>Thread-safe.</em>
 */
@DemoComponent
@Primary
final class Providers implements PaymentProvider {

	private final Map<Card, Provider> providers = new EnumMap<>(Card.class);

	private volatile Tally tally = new Tally();

	Providers(DemoProperties demo) {
		for (Card card : Card.values()) {
			this.providers.put(card, new Provider(card, demo.fast()));
		}
	}

	@Override
	public void charge(Trip trip) {
		Tally current = this.tally;
		boolean charged = false;
		current.ribbon().started(trip);
		try {
			of(Card.of(trip)).charge(trip);
			charged = true;
		}
		catch (DeclinedException | ProviderException ex) {
			current.failed();
			throw ex;
		}
		finally {
			current.ribbon().ended(trip, charged);
		}
		current.charged(trip, Instant.now());
	}

	/** Counts into a new tally from now on. */
	Tally newTally() {
		Tally next = new Tally();
		this.tally = next;
		return next;
	}

	Provider of(Card card) {
		return Objects.requireNonNull(this.providers.get(card));
	}

	/** Gives all providers the same latency and no failures. */
	void calm(Duration latency) {
		this.providers.values().forEach((provider) -> provider.set(latency, 0));
	}

	List<Provider.State> states() {
		return this.providers.values().stream().map(Provider::state).toList();
	}

	/** Calls in progress. */
	int running() {
		return states().stream().mapToInt(Provider.State::running).sum();
	}

}
