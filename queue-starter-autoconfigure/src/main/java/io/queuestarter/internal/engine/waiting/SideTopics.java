package io.queuestarter.internal.engine.waiting;

import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.delivery.headers.Schedule;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.ledger.CopyMark;

/**
 * Topics in which records of a queue wait. Each source topic may have a side topic, for
 * records that would block a partition, and a schedule topic, for records that are not
 * due. <em>Thread-safe.</em>
 * <p>
 * The group does not subscribe to them. Each of their partitions is read by the owner of
 * a source partition, and only once the topic holds records. The exception is
 * {@link #orphans()}.
 */
public final class SideTopics {

	/**
	 * End of the name of each schedule topic.
	 */
	public static final String SCHEDULED = "-scheduled";

	private static final String SOURCE = "{topic}";

	private final @Nullable String nameTemplate;

	private final Predicate<String> sources;

	/**
	 * Number of partitions of each side topic that is known to exist, by its source
	 * topic.
	 */
	private final Map<String, Integer> sidePartitionCounts = new ConcurrentHashMap<>();

	/** Side and schedule topics that hold records. */
	private final Set<String> withRecords = ConcurrentHashMap.newKeySet();

	/** Topics in which unfinished copies may wait, and how often that was noted. */
	private final Map<String, Long> waiting = new ConcurrentHashMap<>();

	/**
	 * Topics for which the permission to read is missing. Reading any of them would fail
	 * every poll.
	 */
	private final Set<String> denied = ConcurrentHashMap.newKeySet();

	/** Topics that the queue wrote under other names or settings, and only reads now. */
	private final Map<String, TopicRole> former = new ConcurrentHashMap<>();

	/**
	 * Volatile; for each partition to read, the source partition whose owner reads it.
	 */
	private volatile Map<TopicPartition, TopicPartition> sourcePartitions = Map.of();

	/** Volatile; whether a topic has got records since the readers were last decided. */
	private volatile boolean awaitsReaders;

	/** Volatile; topics to read whose source does not exist. */
	private volatile Set<String> orphans = Set.of();

	/** Volatile; called when the set of topics to read changes. */
	private volatile Runnable listener = () -> {
	};

	/**
	 * Creates the side topics of a queue.
	 * @param nameTemplate name template, or {@code null} for none; {@code {topic}} stands
	 * for the source
	 * @param sources whether a topic is a source of the queue
	 */
	public SideTopics(@Nullable String nameTemplate, Predicate<String> sources) {
		this.nameTemplate = nameTemplate;
		this.sources = sources;
	}

	/**
	 * Whether side topics are configured. Without them, a record that blocks its
	 * partition can only stay or be dead-lettered.
	 */
	public boolean areConfigured() {
		return this.nameTemplate != null;
	}

	/** Name of the side topic of a source. */
	public String nameFor(String source) {
		return Objects.requireNonNull(this.nameTemplate).replace(SOURCE, source);
	}

	/** Name of the schedule topic of a source. */
	public String scheduled(String source) {
		return nameFor(source) + SCHEDULED;
	}

	/**
	 * Names of the side and the schedule topic of a source; empty if the queue has none.
	 */
	public Stream<String> allFor(String source) {
		return areConfigured() ? Stream.of(nameFor(source), scheduled(source)) : Stream.empty();
	}

	/** Marks the side topic of a source as existing. */
	public void markExisting(String source, int partitions) {
		this.sidePartitionCounts.put(source, partitions);
	}

	/** Number of partitions of a source's side topic, or 0 if it cannot be used. */
	public int partitions(String source) {
		return (areConfigured() && !this.denied.contains(nameFor(source)))
				? this.sidePartitionCounts.getOrDefault(source, 0) : 0;
	}

	/**
	 * Sets the listener that has the topics assigned to their readers. Call once, before
	 * the queue starts.
	 * @param changed called by any thread when {@link #toRead()} has changed; must not
	 * block
	 */
	public void onChange(Runnable changed) {
		this.listener = changed;
	}

	/**
	 * Notes that a side or schedule topic holds records, and must be read. A schedule
	 * topic also marks its side topic, because its records will move there.
	 */
	public void markForReading(String topic) {
		if (this.withRecords.add(topic)) {
			readSideOf(role(topic));
			this.awaitsReaders = true;
			this.listener.run();
		}
	}

	/** Notes that the broker has stored a copy in a topic. */
	public void markWritten(String topic) {
		markWaiting(topic);
		markForReading(topic);
	}

	/** Notes that unfinished copies may wait in a topic. */
	public void markWaiting(String topic) {
		this.waiting.merge(topic, 1L, Long::sum);
	}

	/** A snapshot of the topics in which unfinished copies may wait. */
	public Map<String, Long> waiting() {
		return OrderedCopy.of(this.waiting);
	}

	/** Notes that no copy waits in a topic, unless one was noted after a snapshot. */
	public void unmarkWaiting(String topic, Map<String, Long> snapshot) {
		this.waiting.remove(topic, snapshot.getOrDefault(topic, 0L));
	}

	/** Where unfinished copies of a topic's records may wait. */
	public CopyMark copyMarkOf(String source) {
		return this.waiting.isEmpty() ? CopyMark.NONE
				: new CopyMark(this.waiting.containsKey(nameFor(source)), this.waiting.containsKey(scheduled(source)));
	}

	private void readSideOf(TopicRole role) {
		if (role.isSchedule() && areConfigured()) {
			this.withRecords.add(nameFor(role.source()));
		}
	}

	/**
	 * Whether a topic is a schedule topic, whose partitions hold records of any partition
	 * of the source.
	 */
	public boolean isScheduleTopic(String topic) {
		return role(topic).isSchedule();
	}

	/**
	 * Registers a topic that the queue no longer writes to.
	 * @param isRead whether the topic must still be read
	 */
	public void registerFormer(String topic, TopicRole role, boolean isRead) {
		this.former.put(topic, role);
		if (isRead) {
			markForReading(topic);
		}
		else if (this.withRecords.remove(topic)) {
			this.listener.run();
		}
	}

	/** Whether a topic is known to hold records. */
	public boolean isRead(String topic) {
		return this.withRecords.contains(topic);
	}

	/** Sets whether the permission to read a topic is missing. */
	public void deny(String topic, boolean isDenied) {
		if ((isDenied ? this.denied.add(topic) : this.denied.remove(topic)) && isRead(topic)) {
			withdrawDenied();
			this.listener.run();
		}
	}

	/** Whether the permission to read a topic is missing. */
	public boolean isDenied(String topic) {
		return this.denied.contains(topic);
	}

	private synchronized void withdrawDenied() {
		Map<TopicPartition, TopicPartition> allowed = new HashMap<>(this.sourcePartitions);
		allowed.keySet().removeIf((partition) -> this.denied.contains(partition.topic()));
		this.sourcePartitions = OrderedCopy.of(allowed);
		orphans(this.orphans);
	}

	/** Topics that hold waiting records and may be read. */
	public Set<String> toRead() {
		return this.withRecords.stream().filter((topic) -> !this.denied.contains(topic)).collect(Collectors.toSet());
	}

	/**
	 * Decides who reads the topics that hold records. The owner of source partition
	 * <em>n</em> reads side partition <em>n</em> and the <em>n</em>-th set of eight
	 * schedule partitions. So source partition 1 goes with side partition 1 and schedule
	 * partitions 8 to 15.
	 * @param partitionsOf number of partitions of these topics and their sources
	 * @param taken partitions that the group has assigned to a member
	 */
	public synchronized void assignToSourcePartitions(ToIntFunction<String> partitionsOf, Set<TopicPartition> taken) {
		Map<TopicPartition, TopicPartition> found = new HashMap<>();
		for (String topic : toRead()) {
			TopicRole role = role(topic);
			String source = role.source();
			int sources = partitionsOf.applyAsInt(source);
			int partitions = (sources > 0) ? partitionsOf.applyAsInt(topic) : 0;
			for (int number = 0; number < partitions; number++) {
				int owner = (role.isSchedule() ? number / Schedule.PARTITIONS : number) % sources;
				found.put(new TopicPartition(topic, number), new TopicPartition(source, owner));
			}
		}
		found.keySet().removeAll(taken);
		if (!found.equals(this.sourcePartitions)) {
			this.sourcePartitions = OrderedCopy.of(found);
		}
		this.awaitsReaders = false;
	}

	/** Whether {@link #sourcePartitions()} is about to change. */
	public boolean awaitsReaders() {
		return this.awaitsReaders;
	}

	/**
	 * For each partition to read, the source partition whose owner reads it. Returns the
	 * same object until that changes.
	 */
	public Map<TopicPartition, TopicPartition> sourcePartitions() {
		return this.sourcePartitions;
	}

	/** Sets the topics whose source does not exist. */
	public synchronized void orphans(Set<String> topics) {
		this.orphans = topics.stream().filter(toRead()::contains).collect(OrderedCopy.toSet());
	}

	/**
	 * Topics that hold records, but whose source topic does not exist. No owner of a
	 * source partition can read them, so the group subscribes to them.
	 */
	public Set<String> orphans() {
		return this.orphans;
	}

	/** Role of a topic: source, side or schedule topic. */
	public TopicRole role(String topic) {
		String scheduled = sourceOf(topic, SCHEDULED);
		if (scheduled != null) {
			return TopicRole.schedule(scheduled);
		}
		String sideSource = sourceOf(topic, "");
		return (sideSource != null) ? TopicRole.side(sideSource)
				: this.former.getOrDefault(topic, TopicRole.source(topic));
	}

	/**
	 * The source for which the name template, followed by a suffix, gives this topic; or
	 * null.
	 */
	private @Nullable String sourceOf(String topic, String suffix) {
		int start = (this.nameTemplate != null) ? this.nameTemplate.indexOf(SOURCE) : -1;
		if (this.nameTemplate == null || !topic.startsWith(this.nameTemplate.substring(0, start))) {
			return null;
		}
		String tail = this.nameTemplate.substring(start + SOURCE.length()) + suffix;
		int length = topic.length() - tail.length();
		String source = (length > start && topic.endsWith(tail)) ? topic.substring(start, length) : null;
		return (source != null && this.sources.test(source)) ? source : null;
	}

}
