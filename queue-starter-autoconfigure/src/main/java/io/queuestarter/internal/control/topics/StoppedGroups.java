package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Predicate;

import org.apache.kafka.common.acl.AclOperation;

import io.queuestarter.internal.base.cluster.GroupAdmin;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Finds records that another consumer group has left in the queue's side and schedule
 * topics, typically because the group was renamed. They are reported as findings but not
 * run, because they may belong to another service. <em>Confined to the survey</em>, the
 * task that checks the queue's topics.
 */
final class StoppedGroups {

	private static final Duration SCAN_TIMEOUT = Duration.ofSeconds(5);

	/**
	 * For this long after startup, instances with the old group name may still run and
	 * write copies.
	 */
	private static final long DEPLOYMENT_MILLIS = TimeUnit.MINUTES.toMillis(5);

	private static final int MAX_RECORDS = 100_000;

	private final Queue queue;

	private final TopicCatalog catalog;

	private final long startMillis;

	/**
	 * The topics still to check. Only a topic that already held records at its first
	 * check can have been inherited from another group.
	 */
	private final List<String> inherited = new ArrayList<>();

	private final Set<String> seenSources = new HashSet<>();

	/**
	 * Pairs of group and topic in which no record waits, and which are not checked again.
	 */
	private final Set<List<String>> cleared = new HashSet<>();

	StoppedGroups(Queue queue, TopicCatalog catalog) {
		this.queue = queue;
		this.catalog = catalog;
		this.startMillis = queue.time().now().toEpochMilli();
	}

	/**
	 * Returns a finding for each stopped group and topic with waiting records. Waits for
	 * the broker.
	 */
	List<Finding> find() {
		KafkaCluster cluster = this.queue.cluster();
		List<String> added = this.queue.topics()
			.sources()
			.stream()
			.filter(Predicate.not(this.seenSources::contains))
			.toList();
		SideTopics sideTopics = this.queue.topics().sideTopics();
		added.stream().flatMap(sideTopics::allFor).filter(sideTopics::isRead).forEach(this.inherited::add);
		this.seenSources.addAll(added);
		List<Finding> findings = new ArrayList<>();
		for (TopicState topic : new TreeMap<>(cluster.topics().withDenialBackoff().states(this.inherited)).values()) {
			List<String> groups = topic.allows(AclOperation.READ) ? otherGroupsIn(topic) : List.of();
			groups.forEach((group) -> examine(topic, group).ifPresent(findings::add));
			if (groups.isEmpty()) {
				this.inherited.remove(topic.name());
			}
		}
		return findings;
	}

	private List<String> otherGroupsIn(TopicState topic) {
		return this.catalog.sample(this.queue.cluster(), topic)
			.stream()
			.flatMap((sample) -> sample.copies().stream())
			.map(TopicSample.Copy::group)
			.filter((group) -> !group.equals(this.queue.group())
					&& !this.cleared.contains(List.of(group, topic.name())))
			.distinct()
			.sorted()
			.toList();
	}

	private Optional<Finding> examine(TopicState topic, String group) {
		GroupAdmin groups = this.queue.cluster().groups().withDenialBackoff();
		// The list has only groups that this application may see. Checking it first
		// avoids a denied request, which the broker would log.
		boolean isVisible = groups.names().contains(group);
		if (isVisible && !groups.members(group).isEmpty()) {
			return Optional.empty();
		}
		try (CopyScanner scanner = new CopyScanner(this.queue.cluster(), SCAN_TIMEOUT)) {
			long count = isVisible ? countUncommitted(scanner, topic, group) : countNotDue(scanner, topic, group);
			if (count == 0 && scanner.isComplete()) {
				this.cleared.add(List.of(group, topic.name()));
			}
			return (count > 0)
					? Optional.of(finding(topic.name(), Text.printable(group), scanner.describe(count), isVisible))
					: Optional.empty();
		}
	}

	private Finding finding(String topic, String group, String count, boolean isVisible) {
		String state = isVisible ? "has no member" : "is deleted or hidden from this application";
		String command = isVisible ? " To drop them:\n" + this.queue.cluster().scripts().resetToEnd(group, topic) : "";
		return Finding.of(Finding.Kind.GROUP_STOPPED, topic, this.queue.time().now(), count
				+ " records wait for group '" + group + "', which " + state + ". Group '" + this.queue.group()
				+ "' runs them only if it has read them from the source itself. If the group was renamed, run a queue with the old name until they are done; it also runs new records a second time."
				+ command);
	}

	private long countUncommitted(CopyScanner scanner, TopicState topic, String group) {
		LongAdder count = new LongAdder();
		scanner.read(topic, group, this.queue.cluster().groups().commits(group), (copy) -> count.increment());
		return count.sum();
	}

	/**
	 * Counts the records that were not due at startup. If the commits of a group cannot
	 * be read, only the due time shows that a record waits. Returns 0 if the group still
	 * writes, because it has not stopped then.
	 */
	private long countNotDue(CopyScanner scanner, TopicState topic, String group) {
		Set<Origin> records = new HashSet<>();
		LongAccumulator written = new LongAccumulator(Math::max, 0);
		scanner.read(topic, group, Map.of(), (copy) -> {
			written.accumulate(copy.timestamp());
			if (records.size() < MAX_RECORDS && Schedule.dueMillis(copy, this.queue.time()) > this.startMillis) {
				records.add(Origin.ofCopy(copy));
			}
		});
		return (written.get() > this.startMillis + DEPLOYMENT_MILLIS) ? 0 : records.size();
	}

}
