package io.queuestarter.benchmarks.compare;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The queue and the peer that it must match in a scenario. With a backlog, that is the
 * fastest one. At a fixed pace, it is the plain listener, and processor time counts.
 *
 * @param result the rounds
 * @param queue arm of the queue
 * @param peer arm of the peer
 */
record PeerPair(Result result, String queue, String peer) {

	static Optional<PeerPair> of(Result result) {
		String queue = result.isComplete(Arms.QUEUE) ? Arms.QUEUE : Arms.QUEUE_JSON;
		List<String> peers = (result.scenario().load().rate() > 0) ? List.of(Arms.LISTENER) : Arms.PEERS;
		return peers.stream()
			.filter((peer) -> result.isComplete(peer) && result.isComplete(queue))
			.max(Comparator.comparingDouble((peer) -> result.ratio(peer, queue)))
			.map((peer) -> new PeerPair(result, queue, peer));
	}

	boolean isOfRates() {
		return this.result.scenario().load().rate() == 0;
	}

	Ratio ratio() {
		return this.result.ratio(this.queue, this.peer, isOfRates() ? Measurement::rate : Measurement::cpuMicros);
	}

	String sentence() {
		Ratio ratio = ratio();
		return String.format(Locale.ROOT, "`%s` has **%.2f** times the %s of `%s`%s.", this.queue, ratio.mean(),
				isOfRates() ? "rate" : "processor time", this.peer, Double.isNaN(ratio.error()) ? "" : String
					.format(Locale.ROOT, " (%.2f to %.2f in %d rounds)", ratio.low(), ratio.high(), ratio.rounds()));
	}

}
