package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.PauseMark;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Finds the pauses of a queue that may not read its stored commands. While a pause is in
 * force, the commits of the queue's own group have a {@link PauseMark}, which the
 * permissions of a plain listener are enough to read and write. Each method waits for the
 * broker.
 */
record MarkedPauses(Queue queue) {

	/** The pauses that apply while the control group is denied. */
	List<Command> withoutControlGroup() {
		String control = CommandStore.groupOf(this.queue.group());
		return read("the pause is kept, because the queue may not read group '" + control
				+ "', which has its details. Grant READ on that group, and then resume");
	}

	/**
	 * The pauses that a denied side topic hides, because Kafka leaves out the control
	 * group's commits on that topic.
	 */
	List<Command> behindDeniedSideTopic() {
		SideTopics side = this.queue.topics().sideTopics();
		boolean isDenied = side.areConfigured()
				&& statesOf(this.queue.topics().sources().stream().map(side::nameFor)).values()
					.stream()
					.anyMatch(TopicState::isDenied);
		return isDenied ? read("the pause is kept, although the queue may not read the side topic that has its details")
				: List.of();
	}

	/**
	 * Reads the marks of all partitions, because those of this instance may be new. A
	 * mark that a mirror has copied does not count, since it may be outdated.
	 */
	private List<Command> read(String reason) {
		Map<TopicPartition, AckedSetText> marked = new LinkedHashMap<>();
		commits().forEach((partition, commit) -> AckedSetText.read(commit.offset(), commit.metadata())
			.filter((text) -> !text.pauses().isEmpty() && isOwn(partition.topic()))
			.ifPresent((text) -> marked.put(partition, text)));
		if (marked.isEmpty()) {
			return List.of();
		}
		Map<String, TopicState> topics = statesOf(marked.keySet().stream().map(TopicPartition::topic));
		List<Command> pauses = new ArrayList<>();
		Instant now = this.queue.time().brokerNow();
		marked.forEach((partition, text) -> {
			if (text.stamp()
				.fits(Objects.requireNonNull(topics.get(partition.topic())).identity(), partition.partition())) {
				text.pauses()
					.forEach((mark) -> targetsOf(mark, partition).forEach((target) -> pauses
						.add(new Command(Command.Action.PAUSE, target, now, mark.until(), "an operator", reason))));
			}
		});
		// If the marks of a target differ, the longest pause counts.
		Map<String, Command> longest = new LinkedHashMap<>();
		pauses.stream()
			.filter((pause) -> !pause.isOver(now))
			.forEach((pause) -> longest.merge(pause.target(), pause,
					(one, other) -> (one.until() == null || other.isOver(one.until())) ? one : other));
		return List.copyOf(longest.values());
	}

	/**
	 * A queue that may not read its own group runs no record. It asks again when it gets
	 * its first partition.
	 */
	private Map<TopicPartition, OffsetAndMetadata> commits() {
		try {
			return this.queue.cluster().groups().commits(this.queue.group());
		}
		catch (ClusterException ex) {
			if (ex.isDenied() || ex.isUnsupported()) {
				return Map.of();
			}
			throw ex;
		}
	}

	/** Queues can share a group, but never a source. */
	private boolean isOwn(String topic) {
		return this.queue.topics().consumes(this.queue.topics().sideTopics().role(topic).source());
	}

	private Map<String, TopicState> statesOf(Stream<String> topics) {
		return this.queue.cluster().topics().states(topics.distinct().toList());
	}

	private Stream<String> targetsOf(PauseMark mark, TopicPartition partition) {
		String own = partition.toString();
		return mark.equals(PauseMark.UNSPECIFIED) ? Stream.of(own)
				: Stream.concat(Stream.of("", own), this.queue.engines().stream().map(LaneEngine::lane))
					.filter(mark::isOf);
	}

}
