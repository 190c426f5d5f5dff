package io.queuestarter.internal.view.observe;

import java.util.List;
import java.util.function.BinaryOperator;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.outage.CircuitState;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Hides or masks the tenant in the name of a circuit breaker, such as {@code acme} in
 * {@code billing.acme}, because endpoints must not reveal the values of headers.
 *
 * @param shown returns what a user may see of a value, given its header and the value
 */
public record BreakerNames(Queue queue, BinaryOperator<String> shown) {

	/** In the text of a finding, the name of a breaker follows this. */
	static final String BEFORE_NAME = "circuit breaker '";

	static final String AFTER_NAME = "' is open, its records are paused";

	public List<CircuitState> inCircuits(List<CircuitState> circuits) {
		return circuits.stream()
			.map((each) -> new CircuitState(inName(each.name()), each.paused(), each.since(), each.reason()))
			.toList();
	}

	public List<Finding> inFindings(List<Finding> findings) {
		return findings.stream().map(this::inFinding).toList();
	}

	private Finding inFinding(Finding finding) {
		String text = finding.text();
		int end = text.lastIndexOf(AFTER_NAME);
		if (!text.startsWith(BEFORE_NAME) || end < BEFORE_NAME.length()) {
			return finding;
		}
		return new Finding(finding.kind(), finding.topic(), finding.partition(), finding.offset(), finding.since(),
				BEFORE_NAME + inName(text.substring(BEFORE_NAME.length(), end)) + text.substring(end));
	}

	/** A breaker whose key is no tenant names a service, and is kept. */
	private String inName(String name) {
		for (LaneEngine lane : this.queue.engines()) {
			String own = lane.settings().outage().name();
			String header = lane.settings().properties().dispatch().tenantHeader();
			String keyHeader = lane.settings().outage().keyHeader();
			if (header != null && name.startsWith(".", own.length()) && name.startsWith(own) && (keyHeader == null
					|| LenientHeaders.isNamed(keyHeader, header) || lane.circuits().namesTenant(name))) {
				return own + "." + this.shown.apply(header, name.substring(own.length() + 1));
			}
		}
		return name;
	}

}
