package io.queuestarter.sample.demo;

import org.springframework.core.env.Environment;

/** Where the running demo serves the operator's page and the endpoints. */
@DemoComponent
final class Addresses {

	private final Environment environment;

	Addresses(Environment environment) {
		this.environment = environment;
	}

	/** A view of the page, such as {@code tenants}. */
	String page(String view, String queue) {
		return actuator() + "/queueui/index.html#/" + view + "/" + queue;
	}

	String endpoint(String queue) {
		return actuator() + "/queues/" + queue;
	}

	private String actuator() {
		return "http://localhost:" + this.environment.getProperty("local.server.port") + "/actuator";
	}

}
