package io.queuestarter.sample;

import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RequestHeader;
import org.springframework.web.service.annotation.HttpExchange;
import org.springframework.web.service.annotation.PostExchange;

/** HTTP API of the card provider. */
@HttpExchange("${payment-provider.url}")
public interface Cards {

	/** Charges once for each key. Returns false if the card is declined. */
	@PostExchange("/orders")
	boolean charge(@RequestHeader("Idempotency-Key") String key, @RequestBody Order order);

}
