package io.queuestarter.pairwise;

import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Counts how often each rule applies, and how often an exemption keeps it from judging. A
 * rule that hardly applies any more would pass whatever the queue does.
 */
final class Coverage {

	private final Map<Rule, Map<String, Long>> counts = new EnumMap<>(Rule.class);

	private final ToIntFunction<Rule> leastPercent;

	Coverage() {
		this((rule) -> rule.leastPercent);
	}

	private Coverage(ToIntFunction<Rule> leastPercent) {
		this.leastPercent = leastPercent;
	}

	/**
	 * Creates the counts of the lives with faults, which calm lives cannot make up for.
	 */
	static Coverage ofLivesWithFaults() {
		return new Coverage((rule) -> rule.leastPercentWithFaults);
	}

	/**
	 * Counts one occasion, and returns whether the rule applies.
	 * @param exemption why it does not, or null
	 */
	boolean applies(Rule rule, String exemption) {
		count(rule, Objects.requireNonNullElse(exemption, ""), 1);
		return exemption == null;
	}

	/** Counts one occasion of a rule with one exemption. */
	boolean appliesUnless(Rule rule, boolean isExempt, String exemption) {
		return applies(rule, isExempt ? exemption : null);
	}

	private void count(Rule rule, String exemption, long count) {
		this.counts.computeIfAbsent(rule, (absent) -> new TreeMap<>()).merge(exemption, count, Long::sum);
	}

	void add(Coverage other) {
		other.counts.forEach((rule, some) -> some.forEach((exemption, count) -> count(rule, exemption, count)));
	}

	/** Rules that apply less often than they must. */
	List<Rule> blindRules() {
		return Stream.of(Rule.values())
			.filter((rule) -> percent(rule, "") < this.leastPercent.applyAsInt(rule))
			.toList();
	}

	private long occasions(Rule rule) {
		return this.counts.getOrDefault(rule, Map.of()).values().stream().mapToLong(Long::longValue).sum();
	}

	private long percent(Rule rule, String exemption) {
		return 100 * this.counts.getOrDefault(rule, Map.of()).getOrDefault(exemption, 0L)
				/ Math.max(1, occasions(rule));
	}

	@Override
	public String toString() {
		return Stream.of(Rule.values())
			.map((rule) -> "%-20s applies to %3d %% (least %2d) of %7d %s; exempt: %s".formatted(rule,
					percent(rule, ""), this.leastPercent.applyAsInt(rule), occasions(rule), rule.occasions,
					this.counts.getOrDefault(rule, Map.of())
						.keySet()
						.stream()
						.filter((exemption) -> !exemption.isEmpty())
						.map((exemption) -> exemption + " " + percent(rule, exemption) + " %")
						.collect(Collectors.joining(", "))))
			.collect(Collectors.joining("\n"));
	}

	/**
	 * The rules that have exemptions. The others judge each occasion. Each has a least
	 * share in all lives, and one in the lives with faults. They are low enough that
	 * other seeds reach them, too.
	 */
	enum Rule {

		/** Some record starts while one could run. */
		PROGRESS("seconds in which a record could run", 34, 15),

		/** The records in flight rise to the limit. */
		FULL_USE("seconds in which a record could run", 34, 4),

		/** Counts, commands and the placement of partitions are right. */
		COUNTS_AND_COMMANDS("seconds with unfinished records", 50, 45),

		/** Instances have equal shares of the partitions. */
		SHARES("seconds with unfinished records", 65, 60),

		/** Reports and the verdict are true. */
		REPORTS("seconds with reports", 40, 40),

		/** Pauses and live limits hold. */
		PAUSES_AND_LIMITS("calls", 80, 80),

		/** A retry waits for the delay that its handler has asked for. */
		RETRY_DELAY("retries after a requested delay", 18, 18),

		/** No record passes an earlier one of its key. */
		ORDER("starts in an ordered queue", 75, 65),

		/** A key goes back only by repeating all of its later records. */
		NEWEST_WINS("starts in an ordered queue", 65, 55),

		/** A free slot goes to the tenant with the fewest. */
		FAIR_SLOTS("calls with tenants", 34, 15),

		/** A record that has succeeded does not run again. */
		NO_REPEAT("starts", 90, 90),

		/** A record is dead-lettered after {@code max-attempts}. */
		MOST_ATTEMPTS("other failures and timeouts", 60, 60),

		/** A record is dead-lettered after {@code give-up-after}. */
		GIVE_UP("failures that look like an outage", 20, 20),

		/** No record is dead-lettered before those two limits. */
		LEAST_ATTEMPTS("dead letters of readable records", 90, 90);

		private final String occasions;

		private final int leastPercent;

		private final int leastPercentWithFaults;

		Rule(String occasions, int leastPercent, int leastPercentWithFaults) {
			this.leastPercentWithFaults = leastPercentWithFaults;
			this.occasions = occasions;
			this.leastPercent = leastPercent;
		}

	}

}
