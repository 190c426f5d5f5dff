package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.commands.MissingTopic;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.ledger.AckedSetText;
import io.queuestarter.internal.engine.ledger.CopyMark;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Notices that a side or schedule topic lacks the copies that waited in it, because it
 * was deleted or not mirrored.
 * <p>
 * While copies wait, the commits of their source have a {@link CopyMark}. If a marked
 * topic has never had a record, or was replaced, this class stores a
 * {@link MissingTopic}. <em>Confined to the survey</em>, the task that checks the queue's
 * topics, except {@link #startsFrom}.
 */
final class MissingCopies {

	private static final Logger LOGGER = LoggerFactory.getLogger(MissingCopies.class);

	private static final String CHECK = "missing copies";

	private static final Duration TIMEOUT = Duration.ofSeconds(2);

	private final Queue queue;

	private final SideTopics side;

	private final Commands commands;

	/** Missed topics without a stored note. They stay marked, in case of a crash. */
	private final Map<String, MissingTopic> unstored = new ConcurrentHashMap<>();

	/** What the last check saw of each topic in which copies should wait. */
	private final Map<String, Sighting> seen = new HashMap<>();

	/** For each note, how far its topic was searched for restored copies. */
	private final Map<MissingTopic, Map<TopicPartition, OffsetAndMetadata>> searched = new HashMap<>();

	MissingCopies(Queue queue, Commands commands) {
		this.queue = queue;
		this.side = queue.topics().sideTopics();
		this.commands = commands;
	}

	/**
	 * Takes over the marks in the commits of newly assigned partitions. If a mark is new
	 * to this instance, or may come from a mirror, it asks the broker at once, because
	 * the first new copy would hide the loss.
	 * @return whether a survey should run at once
	 */
	boolean startsFrom(Map<TopicPartition, OffsetAndMetadata> commits) {
		Set<String> known = this.side.waiting().keySet();
		Set<String> marked = new TreeSet<>();
		commits.forEach((partition, commit) -> {
			if (commit != null && this.queue.topics().consumes(partition.topic())) {
				CopyMark mark = AckedSetText.copiesIn(commit.metadata());
				this.side.allFor(partition.topic())
					.filter((topic) -> this.side.isScheduleTopic(topic) ? mark.inSchedule() : mark.inSide())
					.filter((topic) -> !known.contains(topic) || commit.leaderEpoch().isEmpty())
					.forEach(marked::add);
			}
		});
		marked.forEach(this.side::markWaiting);
		try {
			look(marked, admin().withTimeout(TIMEOUT)).stream()
				.filter(Sighting::isUnused)
				.map(Sighting::topic)
				.forEach(this::miss);
		}
		catch (QueueException ex) {
			LOGGER.debug("The next survey of queue '{}' looks for the copies in {}", this.queue.id(), marked, ex);
		}
		return isUrgent();
	}

	boolean isUrgent() {
		return !this.unstored.isEmpty();
	}

	/** Whether a topic in which copies should wait looked unused in the last check. */
	boolean needsSecondLook() {
		return this.seen.values().stream().anyMatch(Sighting::isUnused);
	}

	/**
	 * Updates the marks, and stores and ends notes. Call it after the search for former
	 * topics. Waits for the broker.
	 * @param commits those of the queue's group
	 */
	void check(Map<TopicPartition, OffsetAndMetadata> commits) {
		Map<String, Long> marked = this.side.waiting();
		Set<String> topics = new TreeSet<>(marked.keySet());
		this.queue.topics()
			.sources()
			.stream()
			.flatMap(this.side::allFor)
			.filter(this.side::isRead)
			.forEach(topics::add);
		for (Sighting now : look(topics, admin())) {
			String topic = now.topic();
			Sighting before = this.seen.put(topic, now);
			// The first look proves nothing, because a broker may not know a new topic
			// yet.
			if (before != null && (now.isUnused() || now.replaces(before))) {
				miss(topic);
			}
			else if (now.hasLag(commits)) {
				this.side.markWaiting(topic);
			}
			else if (!this.unstored.containsKey(topic) && !(now.isUnused() && marked.containsKey(topic))) {
				unmark(topic, marked);
			}
		}
		this.unstored.values().forEach((note) -> store(note, marked));
		this.queue.findings()
			.report(CHECK, this.unstored.values().stream().map((note) -> note.finding(this.queue)).toList());
		List<MissingTopic> notes = this.commands.missingTopics();
		this.searched.keySet().retainAll(notes);
		notes.stream()
			.filter((note) -> hasFormerTopic(note) || isRestored(note))
			.forEach((note) -> this.commands.end(note.command().target()));
	}

	private void miss(String topic) {
		this.unstored.putIfAbsent(topic,
				new MissingTopic(this.side.role(topic).source(), topic, this.queue.time().brokerNow()));
	}

	private void unmark(String topic, Map<String, Long> marked) {
		this.side.unmarkWaiting(topic, marked);
		this.seen.remove(topic);
	}

	private void store(MissingTopic note, Map<String, Long> marked) {
		try {
			if (!hasFormerTopic(note) && this.commands.missingTopics()
				.stream()
				.map(MissingTopic::topic)
				.noneMatch(note.topic()::equals)) {
				if (!this.commands.isReadable()) {
					return;
				}
				this.commands.give(note.command());
			}
			this.unstored.remove(note.topic());
			if (look(Set.of(note.topic()), admin()).stream().allMatch(Sighting::isUnused)) {
				unmark(note.topic(), marked);
			}
		}
		catch (QueueException ex) {
			LOGGER.debug("Only this instance reports {} until it is stored", note, ex);
		}
	}

	/**
	 * After a change of the queue's id, the mark stands for a topic with another name.
	 */
	private boolean hasFormerTopic(MissingTopic note) {
		return this.side.toRead()
			.stream()
			.anyMatch((other) -> !other.equals(note.topic())
					&& this.side.role(other).equals(this.side.role(note.topic())));
	}

	/** Whether the topic has got a copy that another cluster had before the loss. */
	private boolean isRestored(MissingTopic note) {
		TopicAdmin admin = admin();
		TopicState topic = admin.state(note.topic());
		AtomicBoolean isFound = new AtomicBoolean();
		if (topic.allows(AclOperation.READ)) {
			String sourceId = Origin.shortId(admin.state(note.source()).identity());
			Map<TopicPartition, OffsetAndMetadata> starts = this.searched.computeIfAbsent(note,
					(key) -> new HashMap<>());
			try (CopyScanner scanner = CopyScanner.recurring(this.queue.cluster(), TIMEOUT)) {
				Map<TopicPartition, Long> ends = scanner.read(topic.partitions(), this.queue.group(), starts,
						(copy) -> isFound.compareAndSet(false, copy.timestamp() < note.since().toEpochMilli()
								&& Origin.ofCopy(copy).isFromOtherTopicThan(sourceId)));
				if (!isFound.get()) {
					ends.forEach((partition, next) -> starts.put(partition, new OffsetAndMetadata(next)));
				}
			}
		}
		return isFound.get();
	}

	private TopicAdmin admin() {
		return this.queue.cluster().topics().withDenialBackoff();
	}

	/** Leaves out topics that are denied, or whose ends are not all known. */
	private List<Sighting> look(Set<String> topics, TopicAdmin admin) {
		if (topics.isEmpty()) {
			return List.of();
		}
		Map<String, TopicState> states = admin.states(topics.stream()
			.flatMap((topic) -> Stream.of(topic, this.side.role(topic).source()))
			.distinct()
			.toList());
		List<TopicState> visible = states.values()
			.stream()
			.filter((state) -> topics.contains(state.name()) && !state.isDenied())
			.toList();
		Map<TopicPartition, Long> ends = admin.withTimeout(TIMEOUT)
			.knownOffsets(TopicState.visiblePartitionsOf(visible), OffsetSpec.latest(),
					IsolationLevel.READ_UNCOMMITTED);
		return visible.stream()
			.filter((state) -> ends.keySet().containsAll(state.partitions()))
			.map((state) -> new Sighting(state.name(), state.identity(),
					Objects.requireNonNull(states.get(this.side.role(state.name()).source())).identity(),
					state.partitions()
						.stream()
						.collect(Collectors.toMap(Function.identity(),
								(partition) -> ends.getOrDefault(partition, 0L)))))
			.toList();
	}

	/** A topic as the broker has described it. If it does not exist, it has no ends. */
	private record Sighting(String topic, String id, String sourceId, Map<TopicPartition, Long> ends) {

		boolean isUnused() {
			return !hasLag(Map.of());
		}

		boolean hasLag(Map<TopicPartition, OffsetAndMetadata> commits) {
			return this.ends.entrySet()
				.stream()
				.anyMatch((
						end) -> end.getValue() > commits.getOrDefault(end.getKey(), new OffsetAndMetadata(0)).offset());
		}

		/** On a mirror, the id of the source differs too. */
		boolean replaces(Sighting before) {
			return !before.isUnused() && !this.id.equals(before.id) && this.sourceId.equals(before.sourceId);
		}

	}

}
