package io.queuestarter.sample.trips;

import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.service.annotation.HttpExchange;
import org.springframework.web.service.annotation.PostExchange;

/**
 * HTTP API of the payment provider.
 */
@HttpExchange("${payment-provider.url}")
public interface PaymentProvider {

	@PostExchange("/charges")
	void charge(@RequestBody Trip trip);

}
