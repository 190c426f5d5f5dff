package io.queuestarter.sample;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.web.service.registry.ImportHttpServices;

import io.queuestarter.sample.trips.PaymentProvider;

/**
 * A service that charges orders and taxi trips.
 */
@SpringBootApplication
@ImportHttpServices({ Cards.class, PaymentProvider.class })
public class SampleApplication {

	public static void main(String[] args) {
		SpringApplication.run(SampleApplication.class, args);
	}

}
