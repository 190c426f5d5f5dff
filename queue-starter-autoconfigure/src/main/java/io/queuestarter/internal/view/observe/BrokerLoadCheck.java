package io.queuestarter.internal.view.observe;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;

import org.apache.kafka.clients.admin.MemberDescription;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.finding.Finding.Kind;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Finds queues that can overload the brokers: a consumer has too many partitions, a topic
 * pattern keeps growing, or consumers restart again and again. <em>Confined to the
 * periodic task of {@link Doctor}.</em>
 */
/*
 * A fetch that finds less data than fetch.min.bytes waits on the broker. Each write to
 * one of its partitions checks all of them again, one thread at a time. So the price of a
 * write grows with the number of partitions per consumer. With fetch.min.bytes above 1, a
 * fetch waits through many writes, not only through the first.
 */
final class BrokerLoadCheck {

	private static final Logger LOGGER = LoggerFactory.getLogger(BrokerLoadCheck.class);

	/** Maximum number of partitions per consumer. */
	private static final int MAX_PARTITIONS = 300;

	/**
	 * Maximum number of partitions per consumer if {@code fetch.min.bytes} is above 1.
	 */
	private static final int MAX_PARTITIONS_OF_LONG_FETCHES = 100;

	/**
	 * Too many partitions are reported only after this time, because fewer consumers
	 * share them during a deployment.
	 */
	private static final Duration DEPLOYMENT_GRACE = Duration.ofMinutes(10);

	/** By queue id. */
	private final Map<String, TopicGrowth> patterns = new HashMap<>();

	/** By cluster and consumer group. */
	private final Map<String, MemberHistory> groups = new HashMap<>();

	/** When each problem started, by queue id. */
	private final Map<String, Map<Kind, Instant>> since = new HashMap<>();

	/** Returns the findings by queue id. */
	Map<String, List<Finding>> check(Collection<Queue> queues, Instant now) {
		queues.stream()
			.filter(Queue::isStarted)
			.collect(Collectors.groupingBy(Queue::cluster, LinkedHashMap::new, Collectors.toList()))
			.forEach((cluster, some) -> ask(cluster, some, now));
		return queues.stream().collect(Collectors.toMap(Queue::id, (queue) -> findings(queue, now)));
	}

	private void ask(KafkaCluster cluster, List<Queue> queues, Instant now) {
		Set<String> unchecked = queues.stream().map(Queue::group).collect(Collectors.toCollection(HashSet::new));
		Function<String, Collection<MemberDescription>> members = null;
		for (Queue queue : queues) {
			try {
				members = (members != null) ? members : cluster.groups().withDenialBackoff().requestMembers(unchecked);
				countTopics(queue, cluster, now);
				if (unchecked.remove(queue.group())) {
					this.groups.computeIfAbsent(groupOf(queue), (key) -> new MemberHistory(queue.group()))
						.add(members.apply(queue.group()), now);
				}
			}
			catch (ClusterException ex) {
				LOGGER.debug("Topics and members of queue '{}' stay unknown until the next check", queue.id(), ex);
				if (ex.isUnanswered()) {
					// Each further queue could wait for a timeout too.
					return;
				}
			}
		}
	}

	private static String groupOf(Queue queue) {
		return queue.cluster().address() + " " + queue.group();
	}

	private void countTopics(Queue queue, KafkaCluster cluster, Instant now) {
		if (queue.topics().hasPattern()) {
			TopicGrowth growth = this.patterns.computeIfAbsent(queue.id(),
					(id) -> new TopicGrowth(queue.topics().subscription().get(0)));
			if (growth.isDue(now)) {
				growth.add(cluster.topics().names().stream().filter(queue.topics()::consumes).count(), now);
			}
		}
	}

	private List<Finding> findings(Queue queue, Instant now) {
		Map<Kind, String> problems = problems(queue);
		Map<Kind, Instant> starts = this.since.computeIfAbsent(queue.id(), (id) -> new EnumMap<>(Kind.class));
		starts.keySet().retainAll(problems.keySet());
		List<Finding> findings = new ArrayList<>();
		problems.forEach((kind, text) -> {
			Instant start = starts.computeIfAbsent(kind, (added) -> now);
			if (kind != Kind.FETCH_TOO_WIDE || !start.plus(DEPLOYMENT_GRACE).isAfter(now)) {
				findings.add(new Finding(kind, null, null, null, start, text));
			}
		});
		return findings;
	}

	private Map<Kind, String> problems(Queue queue) {
		Map<Kind, String> problems = new EnumMap<>(Kind.class);
		fetchProblem(queue.consumers().partitionsPerConsumer(), queue.fetchMinBytes())
			.ifPresent((text) -> problems.put(Kind.FETCH_TOO_WIDE, text));
		Optional.ofNullable(this.patterns.get(queue.id()))
			.flatMap(TopicGrowth::problem)
			.ifPresent((text) -> problems.put(Kind.PATTERN_GROWING, text));
		Optional.ofNullable(this.groups.get(groupOf(queue)))
			.flatMap(MemberHistory::problem)
			.ifPresent((text) -> problems.put(Kind.CONSUMERS_RESTARTING, text));
		return problems;
	}

	/** Describes the problem and its fix if a consumer fetches too many partitions. */
	static Optional<String> fetchProblem(int partitions, int minBytes) {
		boolean isLong = minBytes > 1;
		if (partitions <= (isLong ? MAX_PARTITIONS_OF_LONG_FETCHES : MAX_PARTITIONS)) {
			return Optional.empty();
		}
		List<String> fixes = new ArrayList<>();
		if (isLong) {
			fixes.add("remove 'fetch.min.bytes'");
		}
		if (partitions > MAX_PARTITIONS) {
			fixes.add("split them over " + ((partitions + MAX_PARTITIONS - 1) / MAX_PARTITIONS)
					+ " consumers, with more instances or a higher 'concurrency'");
		}
		return Optional
			.of("one consumer has " + partitions + " partitions" + (isLong ? " and fetch.min.bytes=" + minBytes : "")
					+ ", which can overload the brokers; " + String.join(", and ", fixes));
	}

}
