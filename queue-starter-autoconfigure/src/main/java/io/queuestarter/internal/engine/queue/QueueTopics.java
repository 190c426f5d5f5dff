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
import io.queuestarter.internal.engine.deadletter.Destination;
import io.queuestarter.internal.engine.deadletter.TargetTopic;
import io.queuestarter.internal.engine.deadletter.WriterLabel;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.waiting.SideTopics;

/**
 * Topics of one queue: its sources, and the targets that it writes copies to.
 * <em>Thread-safe.</em>
 */
public final class QueueTopics {

	private static final Pattern SIDE_NAME = Pattern.compile(".+" + WriterLabel.SIDE_SUFFIX);

	private final QueueSettings settings;

	private final List<String> sources;

	private final SideTopics sideTopics;

	private final NeighbourRule neighbours;

	private final QueueLanes lanes;

	private final Consumer<Throwable> fatal;

	private final Set<String> seen = ConcurrentHashMap.newKeySet();

	/** Targets that have existed since the start. */
	private final Set<String> prepared = ConcurrentHashMap.newKeySet();

	/** Set once before the container starts; null unless the queue consumes a pattern. */
	private volatile @Nullable Pattern pattern;

	/** Topics of the last subscription, which no longer contains deleted ones. */
	private volatile Set<String> current = Set.of();

	/**
	 * Creates the topics of a queue.
	 * @param sources topics it subscribes to, or one pattern
	 * @param sideTopics side topics of the queue
	 * @param neighbours skips the copies of other groups
	 * @param lanes lanes that write to the topics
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

	/**
	 * Subscription of the queue.
	 * @return topics, or one pattern
	 */
	public List<String> subscription() {
		return this.sources;
	}

	/**
	 * Excludes from a topic pattern the topics that the queue writes to, since it would
	 * consume its own records in a loop.
	 * @param topics pattern of the subscription
	 * @return pattern of the source topics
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
	 * Whether the group gets the records of a topic. One that matches may be hidden or
	 * deleted.
	 */
	public boolean isSubscribed(String topic) {
		return this.current.contains(role(topic).source());
	}

	/** Forgets known topics, because they may have changed since the last run. */
	void starting() {
		this.seen.clear();
		this.prepared.clear();
	}

	public SideTopics sideTopics() {
		return this.sideTopics;
	}

	/**
	 * Whether the queue subscribes to a pattern.
	 * @return {@code false} if it names its topics
	 */
	public boolean hasPattern() {
		return this.pattern != null;
	}

	/**
	 * Whether the subscription includes a topic.
	 * @param topic name of a topic
	 * @return {@code false} also for side topics of the queue
	 */
	public boolean consumes(String topic) {
		Pattern current = this.pattern;
		return (current != null) ? current.matcher(topic).matches() : this.sources.contains(topic);
	}

	/**
	 * Notes the source topics. With a pattern, the subscription names all matching
	 * topics.
	 */
	void assigned(Set<String> subscribed) {
		this.current = OrderedCopy.of(subscribed);
		subscribed.stream().map((topic) -> this.sideTopics.role(topic).source()).distinct().forEach((source) -> {
			if (this.seen.add(source)) {
				this.settings.lanes().forwardTopics(source).forEach(this::refuseLoop);
				this.lanes.deadLetterTopics(source).forEach(this::refuseLoop);
			}
		});
	}

	/**
	 * Topics that the queue may write to.
	 * @return the topics, for all known source topics
	 */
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
			case SIDE -> this.sideTopics.exist() ? Stream.of(this.sideTopics.nameFor(source)) : Stream.empty();
			case SCHEDULED -> this.sideTopics.exist() ? Stream.of(this.sideTopics.scheduled(source)) : Stream.empty();
			case FORWARD -> this.settings.lanes().writtenForwardTopics(source).stream();
		};
	}

	/** Whether missing targets are created. */
	public boolean creates() {
		return this.settings.properties().dlq().create();
	}

	/**
	 * What a side topic with fewer partitions than its source costs the queue.
	 * @return the consequence, or {@code null} if it hardly matters
	 */
	public @Nullable String costOfFewSidePartitions() {
		if (this.settings.properties().ordering() != Ordering.UNORDERED) {
			return "with several instances, scheduled and merged records can run beside others of their key";
		}
		return this.lanes.engines().stream().anyMatch((engine) -> engine.parts().tenants() != null)
				? "not all instances process the records of large tenants" : null;
	}

	/**
	 * Whether a target should exist before the first record needs it. One that somebody
	 * deletes later is created by the next record.
	 */
	public boolean isAwaited(TargetTopic target) {
		return !this.prepared.contains(target.name()) && !target.sources().stream().allMatch(this::mayBeOfNeighbour)
				&& switch (target.kind()) {
					case DEAD_LETTER -> !isSecondOfItsKind(target.sources().get(0), target.name());
					case SIDE -> true;
					case SCHEDULED, FORWARD -> false;
				};
	}

	/**
	 * Whether a queue of another service may have created a source. Its targets then wait
	 * for its first record, or two services would create topics for each other's topics
	 * without end. The name of a side topic always contains that of its source.
	 */
	public boolean mayBeOfNeighbour(String source) {
		return isUnproven(source) && (isLikelyOfNeighbour(source)
				|| this.seen.stream().anyMatch((other) -> other.length() < source.length() && source.contains(other)));
	}

	/** Whether a source also has the default name of a side topic. */
	public boolean isLikelyOfNeighbour(String source) {
		return isUnproven(source) && SIDE_NAME.matcher(source).matches();
	}

	/** Whether the side and dead-letter topics of a source have been seen. */
	public boolean isPrepared(String source) {
		return Stream.of(Destination.Kind.SIDE, Destination.Kind.DEAD_LETTER)
			.flatMap((kind) -> names(kind, source))
			.allMatch(this.prepared::contains);
	}

	private boolean isUnproven(String source) {
		return hasPattern() && !this.neighbours.hasPassed(source);
	}

	/**
	 * Whether a queue of another group wrote a record for its own purposes.
	 * @param record a record of a source topic
	 * @return {@code true} if the queue skips it
	 */
	public boolean isOfNeighbour(ConsumerRecord<byte[], byte[]> record) {
		return this.neighbours.skips(record);
	}

	/**
	 * Takes the records that fail a test for those of neighbours. Call it before the
	 * start.
	 */
	public void keepOnly(Predicate<ConsumerRecord<byte[], byte[]>> test) {
		this.neighbours.keepOnly(test);
	}

	/** The dead-letter topics that a source would have. */
	public List<String> deadLettersOf(String source) {
		return this.lanes.deadLetterTopics(source).toList();
	}

	/** Uses a target as far as its permissions allow. */
	public void found(TargetTopic target, TopicState state) {
		if (state.description() != null) {
			this.prepared.add(target.name());
		}
		if (target.kind().isRead()) {
			this.sideTopics.deny(target.name(),
					state.isDenied() || (state.exists() && !state.allows(AclOperation.READ)));
		}
		if (target.kind() == Destination.Kind.SIDE && state.allows(AclOperation.WRITE)) {
			target.sources().forEach((source) -> this.sideTopics.ready(source, state.partitions().size()));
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
		state = target.ensure(state, cluster, creates() ? written : null);
		// The list of permissions may be incomplete. A write shows whether it works, but
		// not whether the record can be read again.
		if (kind.isRead()) {
			state.require(AclOperation.READ);
		}
		found(target, state);
	}

	/** Stops the queue if its pattern is so unusual that it still matches. */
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
	 * Whether a queue that reads {@code x-dlq} would write to {@code x-dlq-dlq}. The
	 * first dead letter creates such a topic.
	 */
	private static boolean isSecondOfItsKind(String source, String written) {
		return source.contains(written.replace(source, ""));
	}

	/**
	 * Whether a topic is a source topic of this queue.
	 * @param topic name of a topic
	 * @return {@code false} also for side topics of the queue
	 */
	public boolean isSource(String topic) {
		return sources().contains(topic);
	}

	/** One of the source topics that exist, or null if none is known. */
	public @Nullable String any() {
		Collection<String> known = sources();
		return known.stream()
			.filter((topic) -> this.current.isEmpty() || this.current.contains(topic))
			.min(Comparator.naturalOrder())
			.orElse(null);
	}

	/**
	 * Source topics.
	 * @return their names; for a pattern, those that it has matched so far
	 */
	public Collection<String> sources() {
		return (this.pattern != null) ? this.seen : this.sources;
	}

	/**
	 * Dead-letter topics of the queue. With a topic pattern, these cover the source
	 * topics found in rebalances since startup.
	 * @return the topics, whether they exist or not; empty if dead-lettering is disabled
	 */
	public Set<String> deadLetters() {
		return sources().stream().flatMap(this.lanes::deadLetterTopics).collect(OrderedCopy.toSet());
	}

	/**
	 * Whether the queue or one of its lanes writes dead letters.
	 * @return {@code false} if dead-lettering is disabled everywhere
	 */
	public boolean writesDeadLetters() {
		return this.lanes.deadLetterTopics("").findAny().isPresent();
	}

	/**
	 * Side and schedule partitions that the instances of the group read.
	 * @return for each, the source partition whose owner reads it
	 */
	public Map<TopicPartition, TopicPartition> sidePartitions() {
		return this.sideTopics.places();
	}

	/**
	 * Role of a topic that the queue reads.
	 * @param topic its name
	 * @return its stage
	 */
	public TopicRole role(String topic) {
		return this.sideTopics.role(topic);
	}

	/**
	 * Topics in which records of the queue may wait.
	 * @return names of side and schedule topics, also of those that do not exist
	 */
	public Set<String> waiting() {
		return Stream.concat(sources().stream().flatMap(this.sideTopics::allFor), this.sideTopics.toRead().stream())
			.collect(Collectors.toSet());
	}

}
