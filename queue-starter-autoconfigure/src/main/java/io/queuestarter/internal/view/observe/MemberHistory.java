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
 * Members that a consumer group had during the last hour, by host. <em>Not
 * thread-safe.</em>
 */
/*
 * A consumer gets a new member id when it restarts. During a deployment each host has
 * about twice as many members as usual. Several instances may appear as one host.
 */
final class MemberHistory {

	private static final Duration WINDOW = Duration.ofHours(1);

	/** Maximum ratio between the members of an hour and those at a time. */
	private static final int RATIO = 4;

	private final String group;

	private final Map<String, Host> hosts = new TreeMap<>();

	MemberHistory(String group) {
		this.group = group;
	}

	void add(Collection<MemberDescription> members, Instant now) {
		members.stream()
			.collect(Collectors.groupingBy(MemberDescription::host))
			.forEach((host, present) -> this.hosts.computeIfAbsent(host, (name) -> new Host()).add(present, now));
		this.hosts.values().removeIf((host) -> host.isForgotten(now));
	}

	/** What is wrong. */
	Optional<String> problem() {
		return this.hosts.entrySet()
			.stream()
			.filter((host) -> host.getValue().restarts())
			.findFirst()
			.map((host) -> host.getValue().lastSeen.size() + " consumers at " + host.getKey().replace("/", "")
					+ " joined group '" + this.group + "' within an hour, at most " + host.getValue().most
					+ " at a time; find out why that instance restarts them");
	}

	private static final class Host {

		/** By member id. */
		private final Map<String, Instant> lastSeen = new HashMap<>();

		/** Largest number of members at a time. */
		private int most;

		void add(Collection<MemberDescription> members, Instant now) {
			this.most = Math.max(this.most, members.size());
			members.forEach((member) -> this.lastSeen.put(member.consumerId(), now));
		}

		boolean isForgotten(Instant now) {
			this.lastSeen.values().removeIf((seen) -> seen.plus(WINDOW).isBefore(now));
			return this.lastSeen.isEmpty();
		}

		boolean restarts() {
			return this.lastSeen.size() > RATIO * this.most;
		}

	}

}
