package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;

import org.apache.kafka.clients.admin.MemberDescription;

/**
 * Detects consumers that restart again and again, from the members that a consumer group
 * had on each host during the last hour. For example, a host with two members at a time
 * is reported once it has had more than eight member ids. <em>Not thread-safe.</em>
 */
/*
 * A consumer gets a new member id when it restarts. The limit is a ratio, because several
 * instances may appear as one host. It allows for a deployment, during which each host
 * has about twice as many members as usual.
 */
final class MemberHistory {

	private static final Duration WINDOW = Duration.ofHours(1);

	/** Maximum ratio between the members of an hour and those at a time. */
	private static final int MAX_RATIO = 4;

	private final String group;

	private final Map<String, Host> hosts = new TreeMap<>();

	MemberHistory(String group) {
		this.group = group;
	}

	void add(Collection<MemberDescription> members, Instant now) {
		members.stream()
			.collect(Collectors.groupingBy(MemberDescription::host))
			.forEach((host, present) -> this.hosts.computeIfAbsent(host, (name) -> new Host()).add(present, now));
		this.hosts.values().removeIf((host) -> host.expireMembers(now));
	}

	/** Describes the first host whose consumers restart too often, if any. */
	Optional<String> problem() {
		return this.hosts.entrySet()
			.stream()
			.filter((host) -> host.getValue().restartsTooOften())
			.findFirst()
			.map((host) -> host.getValue().lastSeen.size() + " consumers at " + host.getKey().replace("/", "")
					+ " joined group '" + this.group + "' within an hour, at most " + host.getValue().maxConcurrent
					+ " at a time; find out why that instance restarts them");
	}

	private static final class Host {

		/** By member id. */
		private final Map<String, Instant> lastSeen = new HashMap<>();

		/** Largest number of members at a time. */
		private int maxConcurrent;

		void add(Collection<MemberDescription> members, Instant now) {
			this.maxConcurrent = Math.max(this.maxConcurrent, members.size());
			members.forEach((member) -> this.lastSeen.put(member.consumerId(), now));
		}

		/**
		 * Removes the members that were last seen over an hour ago, and returns whether
		 * none is left.
		 */
		boolean expireMembers(Instant now) {
			this.lastSeen.values().removeIf((seen) -> seen.plus(WINDOW).isBefore(now));
			return this.lastSeen.isEmpty();
		}

		boolean restartsTooOften() {
			return this.lastSeen.size() > MAX_RATIO * this.maxConcurrent;
		}

	}

}
