package io.queuestarter.internal.engine.queue;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.jspecify.annotations.Nullable;

import io.queuestarter.Ordering;
import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.cluster.WrittenTopics;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.admission.NeighbourRule;
import io.queuestarter.internal.engine.copies.CompactionGuard;
import io.queuestarter.internal.engine.copies.CopyTopics;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.TargetTopic;
import io.queuestarter.internal.engine.copies.WriterLabel;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * The topics of one queue: its sources, and its <em>targets</em>, which are the
 * dead-letter, side, schedule and forward topics that it writes copies to. This class
 * names the targets, and decides when they are created.
 * <p>
 * A topic pattern needs more care. It must not match the queue's own targets. And it may
 * match the targets of a <em>neighbour</em>, a queue of another consumer group, whose
 * copies this queue skips. <em>Thread-safe.</em>
 */
public final class QueueTopics {

	private static final Pattern SIDE_NAME = Pattern.compile(".+" + WriterLabel.SIDE_SUFFIX);

	private final QueueSettings settings;

	private final List<String> sources;

	private final SideTopics sideTopics;

	private final NeighbourRule neighbours;

	private final QueueLanes lanes;

	private final Consumer<Throwable> fatal;

	private final CompactionGuard compaction = new CompactionGuard();

	/** Source topics of all subscriptions since the start. */
	private final Set<String> seenSources = ConcurrentHashMap.newKeySet();

	/** Targets that were found to exist since the start. */
	private final Set<String> existingTargets = ConcurrentHashMap.newKeySet();

	/** Set once before the container starts; null unless the queue consumes a pattern. */
	private volatile @Nullable Pattern pattern;

	/** Topics of the last subscription, which no longer contains deleted ones. */
	private volatile Set<String> current = Set.of();

	/**
	 * Creates the topics of a queue.
	 * @param sources topics it subscribes to, or one pattern
	 * @param fatal called if the queue would consume a topic it writes to
	 */
	QueueTopics(QueueSettings settings, List<String> sources, SideTopics sideTopics, NeighbourRule neighbours,
			QueueLanes lanes, Consumer<Throwable> fatal) {
		this.settings = settings;
		this.sources = List.copyOf(sources);
		this.sideTopics = sideTopics;
		this.neighbours = neighbours;
		this.lanes = lanes;
		this.fatal = fatal;
	}

	/** The names of the topics that the queue subscribes to, or its one pattern. */
	public List<String> subscription() {
		return this.sources;
	}

	/**
	 * Returns a topic pattern without the topics that the queue writes to, since it would
	 * consume its own records in a loop.
	 */
	public Pattern sourcesOf(Pattern topics) {
		String source = SourcePattern.SOURCE;
		Stream<String> written = Stream
			.of(this.lanes.deadLetterTopics(source), this.settings.lanes().forwardTopics(source).stream(),
					this.sideTopics.allFor(source))
			.flatMap(Function.identity());
		return SourcePattern.of(topics, written.toList(), this.settings.reportTopic());
	}

	/** Sets the topic pattern of the container, if it has one. */
	void bind(@Nullable Pattern topicPattern) {
		this.pattern = topicPattern;
		if (topicPattern != null) {
			this.neighbours.enable(this::isSubscribed);
		}
	}

	/**
	 * Whether the group gets the records of a topic. Matching the pattern is not enough,
	 * because the topic may be deleted, or hidden from this client.
	 */
	public boolean isSubscribed(String topic) {
		return this.current.contains(role(topic).source());
	}

	/** Forgets known topics, because they may have changed since the last run. */
	void starting() {
		this.seenSources.clear();
		this.existingTargets.clear();
	}

	public SideTopics sideTopics() {
		return this.sideTopics;
	}

	public boolean hasPattern() {
		return this.pattern != null;
	}

	/**
	 * Whether the queue's topic names or its pattern include a topic. They do not include
	 * its side topics.
	 */
	public boolean consumes(String topic) {
		Pattern current = this.pattern;
		return (current != null) ? current.matcher(topic).matches() : this.sources.contains(topic);
	}

	/**
	 * Notes the source topics, and stops the queue if its pattern matches a dead-letter
	 * or forward topic of a new source. With a pattern, the subscription names all
	 * matching topics.
	 */
	void assigned(Set<String> subscribed) {
		this.current = OrderedCopy.of(subscribed);
		subscribed.stream().map((topic) -> this.sideTopics.role(topic).source()).distinct().forEach((source) -> {
			if (this.seenSources.add(source)) {
				this.settings.lanes().forwardTopics(source).forEach(this::refuseLoop);
				this.lanes.deadLetterTopics(source).forEach(this::refuseLoop);
			}
		});
	}

	/** Topics that the queue may write to, for all known source topics. */
	public List<TargetTopic> targets() {
		List<TargetTopic> targets = new ArrayList<>();
		for (Destination.Kind kind : Destination.Kind.values()) {
			Map<String, List<String>> sourcesByName = new TreeMap<>();
			sources().forEach((source) -> names(kind, source)
				.forEach((name) -> sourcesByName.computeIfAbsent(name, (key) -> new ArrayList<>()).add(source)));
			sourcesByName.forEach((name, own) -> targets.add(new TargetTopic(name, kind, own)));
		}
		return targets;
	}

	private Stream<String> names(Destination.Kind kind, String source) {
		return switch (kind) {
			case DEAD_LETTER -> this.lanes.deadLetterTopics(source);
			case SIDE -> this.sideTopics.areConfigured() ? Stream.of(this.sideTopics.nameFor(source)) : Stream.empty();
			case SCHEDULED -> (this.sideTopics.areConfigured()
					&& (this.settings.adopted() == null || this.settings.followsSchedules()))
							? Stream.of(this.sideTopics.scheduled(source)) : Stream.empty();
			case FORWARD -> this.settings.lanes().writtenForwardTopics(source).stream();
		};
	}

	/** Whether missing targets are created. */
	public boolean createsTargets() {
		return this.settings.properties().dlq().create();
	}

	/**
	 * Describes, for a finding, what goes wrong if a side topic has fewer partitions than
	 * its source. Returns null if that hardly matters for this queue.
	 */
	public @Nullable String costOfFewSidePartitions() {
		if (this.settings.properties().ordering() != Ordering.UNORDERED) {
			return "with several instances, scheduled and merged records can run beside others of their key";
		}
		return this.lanes.engines().stream().anyMatch((engine) -> engine.parts().tenantSurplus() != null)
				? "not all instances process the records of large tenants" : null;
	}

	/**
	 * Whether a target should be created before the first record needs it. That holds for
	 * side and dead-letter topics, unless:
	 * <ul>
	 * <li>the target has already existed; if somebody deletes it, the next record creates
	 * it again,</li>
	 * <li>all its sources may really be targets of a neighbour, or</li>
	 * <li>it would be the dead-letter topic of a dead-letter topic.</li>
	 * </ul>
	 */
	public boolean isNeededInAdvance(TargetTopic target) {
		return !this.existingTargets.contains(target.name())
				&& !target.sources().stream().allMatch(this::mayBeOfNeighbour) && switch (target.kind()) {
					case DEAD_LETTER -> !repeatsSuffix(target.sources().get(0), target.name());
					case SIDE -> true;
					case SCHEDULED, FORWARD -> false;
				};
	}

	/**
	 * Whether a source may really be a target of a neighbour. The targets for such a
	 * source are created only after its first record, or two services would create topics
	 * for each other's topics without end. A name that contains another source is
	 * suspicious, because the name of a side topic always contains that of its source.
	 */
	private boolean mayBeOfNeighbour(String source) {
		return isUnproven(source) && (isLikelyOfNeighbour(source) || this.seenSources.stream()
			.anyMatch((other) -> other.length() < source.length() && source.contains(other)));
	}

	/**
	 * Whether a source has the default name of a side topic, and has had no record for
	 * this queue.
	 */
	public boolean isLikelyOfNeighbour(String source) {
		return isUnproven(source) && SIDE_NAME.matcher(source).matches();
	}

	/**
	 * Whether the side and dead-letter topics of a source were found to exist since the
	 * start.
	 */
	public boolean isPrepared(String source) {
		return Stream.of(Destination.Kind.SIDE, Destination.Kind.DEAD_LETTER)
			.flatMap((kind) -> names(kind, source))
			.allMatch(this.existingTargets::contains);
	}

	/**
	 * Whether a topic has matched the pattern, but has had no record for this queue yet.
	 */
	private boolean isUnproven(String source) {
		return hasPattern() && !this.neighbours.hasPassed(source);
	}

	/**
	 * Whether the queue skips a record of a source topic, because a neighbour wrote it
	 * for its own purposes.
	 */
	public boolean isOfNeighbour(ConsumerRecord<byte[], byte[]> record) {
		return this.neighbours.skips(record);
	}

	/**
	 * Skips the records that fail a test, such as the dead letters of other queues in a
	 * shared topic. Call it before the start.
	 */
	public void keepOnly(Predicate<ConsumerRecord<byte[], byte[]>> test) {
		this.neighbours.keepOnly(test);
	}

	/** The dead-letter topics that a source would have. */
	public List<String> deadLettersOf(String source) {
		return this.lanes.deadLetterTopics(source).toList();
	}

	/**
	 * Notes what the broker has reported about a target: whether it exists, and whether
	 * the queue may read and write it.
	 */
	public void found(TargetTopic target, TopicState state) {
		if (state.description() != null) {
			this.existingTargets.add(target.name());
		}
		if (target.kind().isRead()) {
			this.sideTopics.deny(target.name(),
					state.isDenied() || (state.exists() && !state.allows(AclOperation.READ)));
		}
		if (target.kind() == Destination.Kind.SIDE && state.allows(AclOperation.WRITE)) {
			target.sources().forEach((source) -> this.sideTopics.markExisting(source, state.partitions().size()));
		}
	}

	/** Checks or creates a target before a record is written to it. May block. */
	public void ensure(String source, String topic, Destination.Kind kind, KafkaCluster cluster) {
		TargetTopic target = targets().stream()
			.filter((known) -> known.name().equals(topic))
			.findAny()
			.orElseGet(() -> new TargetTopic(topic, kind, List.of(source)));
		WrittenTopics written = cluster.writtenTopics();
		TopicState state = written.state(topic);
		if (state.isDenied()) {
			state.require(AclOperation.WRITE);
		}
		boolean isNew = !state.exists();
		state = target.ensure(state, cluster, createsTargets() ? written : null);
		// The list of permissions may be incomplete. A write shows whether it works, but
		// not whether the record can be read again.
		if (kind.isRead()) {
			state.require(AclOperation.READ);
		}
		found(target, state);
		// A queue creates no compacted topic, and not every broker knows a new topic yet.
		if (!isNew) {
			this.compaction.check(target, state, cluster);
		}
	}

	/** The checks for the writer of copies. */
	static CopyTopics checks(Supplier<QueueTopics> topics, Supplier<KafkaCluster> cluster) {
		return new CopyTopics() {

			@Override
			public void ensure(String source, String topic, Destination.Kind kind) {
				topics.get().ensure(source, topic, kind, cluster.get());
			}

			@Override
			public boolean hasChanged(String topic) {
				return topics.get().compaction.hasChanged(topic, cluster.get());
			}

		};
	}

	/**
	 * Stops the queue if its pattern matches a target. That happens only if the pattern
	 * is so unusual that {@link #sourcesOf} could not exclude the target.
	 */
	private void refuseLoop(String written) {
		Pattern current = this.pattern;
		if (current != null && current.matcher(written).matches()) {
			this.fatal.accept(new QueueConfigurationException(
					"'topicPattern' of queue '" + this.settings.id() + "' matches '" + written
							+ "', to which the queue writes: it would consume its own records in a loop.",
					"Exclude that topic from the pattern."));
		}
	}

	/**
	 * Whether a queue that reads {@code x-dlq} would write to {@code x-dlq-dlq}. Such a
	 * topic is created only for its first dead letter.
	 */
	private static boolean repeatsSuffix(String source, String written) {
		return source.contains(written.replace(source, ""));
	}

	/**
	 * Whether a topic is a known source topic of this queue. Its side topics are not.
	 */
	public boolean isSource(String topic) {
		return sources().contains(topic);
	}

	/** One of the source topics that exist, or null if none is known. */
	public @Nullable String anySource() {
		Collection<String> known = sources();
		return known.stream()
			.filter((topic) -> this.current.isEmpty() || this.current.contains(topic))
			.min(Comparator.naturalOrder())
			.orElse(null);
	}

	/**
	 * Names of the source topics. For a pattern, these are the topics that it has matched
	 * so far.
	 */
	public Collection<String> sources() {
		return (this.pattern != null) ? this.seenSources : this.sources;
	}

	/**
	 * Dead-letter topics of the queue. With a topic pattern, these cover the source
	 * topics found in rebalances since startup.
	 * @return the topics, whether they exist or not; empty if dead-lettering is disabled
	 */
	public Set<String> deadLetters() {
		return sources().stream().flatMap(this.lanes::deadLetterTopics).collect(OrderedCopy.toSet());
	}

	/** Whether the queue or one of its lanes writes dead letters. */
	public boolean writesDeadLetters() {
		return this.lanes.deadLetterTopics("").findAny().isPresent();
	}

	/**
	 * Side and schedule partitions that the instances of the group read.
	 * @return for each, the source partition whose owner reads it
	 */
	public Map<TopicPartition, TopicPartition> sidePartitions() {
		return this.sideTopics.sourcePartitions();
	}

	public TopicRole role(String topic) {
		return this.sideTopics.role(topic);
	}

	/**
	 * Topics in which records of the queue may wait.
	 * @return names of side and schedule topics, also of those that do not exist
	 */
	public Set<String> sideAndScheduleTopics() {
		return Stream.concat(sources().stream().flatMap(this.sideTopics::allFor), this.sideTopics.toRead().stream())
			.collect(Collectors.toSet());
	}

}
