package io.queuestarter.sample.demo;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

import org.springframework.context.annotation.Primary;

import io.queuestarter.sample.Cards;
import io.queuestarter.sample.Order;

/**
 * Replaces the card provider. It declines the card {@code declined}.
 * <em>Thread-safe.</em>
 */
@DemoComponent
@Primary
final class DemoCards implements Cards {

	static final String DECLINED = "declined";

	/** Ids of the charged orders, by idempotency key. */
	private final Map<String, String> charges = new ConcurrentHashMap<>();

	@Override
	public boolean charge(String key, Order order) {
		boolean isApproved = !DECLINED.equals(order.card());
		if (isApproved) {
			this.charges.put(key, order.id());
		}
		return isApproved;
	}

	long chargesOf(String order) {
		return this.charges.values().stream().filter(order::equals).count();
	}

}
