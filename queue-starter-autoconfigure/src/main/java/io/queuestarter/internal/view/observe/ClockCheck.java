package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.util.List;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Reports a finding if the clock of this host differs from the brokers' clock by ten
 * seconds or more, because scheduled and delayed records would run early or late.
 */
final class ClockCheck {

	private static final Duration TOLERANCE = Duration.ofSeconds(10);

	private ClockCheck() {
	}

	static void report(Queue queue) {
		Duration skew = queue.time().skew();
		queue.findings()
			.report("clock", (skew.abs().compareTo(TOLERANCE) < 0) ? List.of() : List
				.of(Finding.of(Finding.Kind.CLOCK_SKEW, null, queue.time().brokerNow(), "the clock of an instance is "
						+ skew.abs().plusMillis(500).toSeconds() + " s " + (skew.isNegative() ? "behind" : "ahead of")
						+ " that of the brokers. Scheduled and delayed records follow the instance's clock; synchronize the hosts")));
	}

}
