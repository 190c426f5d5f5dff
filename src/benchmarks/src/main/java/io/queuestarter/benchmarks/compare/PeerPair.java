package io.queuestarter.benchmarks.compare;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/**
 * The queue and the peer that it must match in a scenario. With a backlog, that is the
 * fastest one. At a fixed pace, it is the plain listener, and processor time counts.
 *
 * @param queue arm of the queue
 * @param peer arm of the peer
 * @param result the rounds of only these two
 */
record PeerPair(String queue, String peer, Result result) {

	/** Chooses by the rounds of all arms, which therefore do not count for the ratio. */
	static Optional<PeerPair> choose(Result all) {
		Load load = all.scenario().load();
		boolean isKeyed = !load.keys().equals(Keys.EVEN);
		String ofJson = all.rounds().containsKey(Arms.QUEUE_JSON) ? Arms.QUEUE_JSON : Arms.ADOPTED_JSON;
		String plain = fastest(all, List.of(Arms.QUEUE, Arms.QUEUE_2, Arms.QUEUE_4)).orElse(Arms.QUEUE);
		String queue = isKeyed ? Arms.QUEUE_KEY : (load.valueBytes() == Load.JSON) ? ofJson : plain;
		List<String> peers = isKeyed ? Arms.parallelLike(queue)
				: (load.rate() > 0) ? List.of(Arms.LISTENER) : Arms.PEERS;
		return fastest(all, peers).filter((peer) -> all.isComplete(queue))
			.map((peer) -> new PeerPair(queue, peer, new Result(all.scenario(), List.of(queue, peer))));
	}

	private static Optional<String> fastest(Result all, List<String> arms) {
		return arms.stream()
			.filter(all::isComplete)
			.max(Comparator.comparingDouble((arm) -> all.median(arm, Measurement::rate)));
	}

	boolean isOfRates() {
		return this.result.scenario().load().rate() == 0;
	}

	Ratio ratio() {
		return this.result.ratio(this.queue, this.peer, isOfRates() ? Measurement::rate : Measurement::cpuMicros);
	}

	String sentence() {
		if (this.result.hasFailed()) {
			return "`%s` did not finish a further round."
				.formatted(this.result.isComplete(this.queue) ? this.peer : this.queue);
		}
		Ratio ratio = ratio();
		return String.format(Locale.ROOT, "`%s` has **%.2f** times the %s of `%s`%s.", this.queue, ratio.mean(),
				isOfRates() ? "rate" : "processor time", this.peer, Double.isNaN(ratio.error()) ? "" : String
					.format(Locale.ROOT, " (%.2f to %.2f in %d rounds)", ratio.low(), ratio.high(), ratio.rounds()))
				+ coldness(this.queue) + coldness(this.peer);
	}

	private String coldness(String arm) {
		return (this.result.median(arm, Measurement::compilerShare) < ScenarioRun.WARM) ? ""
				: " The compiler still slowed `%s`.".formatted(arm);
	}

}
