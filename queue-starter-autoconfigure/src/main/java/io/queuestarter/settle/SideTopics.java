package io.queuestarter.settle;

import java.util.Collection;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.delivery.Stage;

/**
 * Topics in which records of a queue wait. Each source topic may have a side topic, for
 * records that would block a partition, and a schedule topic, for records that are not
 * due. <em>Thread-safe.</em>
 * <p>
 * The queue subscribes to such a topic only once it holds records. Otherwise an assignor
 * could give one member only empty topics, and the others all the work.
 */
public final class SideTopics {

	/**
	 * End of the name of each schedule topic.
	 */
	public static final String SCHEDULED = "-scheduled";

	private static final String SOURCE = "{topic}";

	private final @Nullable String name;

	private final Predicate<String> sources;

	/** Sources whose side topic exists. */
	private final Set<String> ready = ConcurrentHashMap.newKeySet();

	/** Side and schedule topics that are subscribed to. */
	private final Set<String> read = ConcurrentHashMap.newKeySet();

	/** Topics that may not be read. A subscription to one would fail every poll. */
	private final Set<String> denied = ConcurrentHashMap.newKeySet();

	/** Topics that the queue wrote under other names or settings, and only reads now. */
	private final Map<String, Stage> former = new ConcurrentHashMap<>();

	private final AtomicInteger changes = new AtomicInteger();

	/**
	 * Creates the side topics of a queue.
	 * @param name name template, or {@code null} for none; {@code {topic}} stands for the
	 * source
	 * @param sources whether a topic is a source of the queue
	 */
	public SideTopics(@Nullable String name, Predicate<String> sources) {
		this.name = name;
		this.sources = sources;
	}

	/**
	 * Whether the queue has side topics.
	 * @return {@code false} if blocking records are dead-lettered instead
	 */
	public boolean exist() {
		return this.name != null;
	}

	/**
	 * Name of the side topic of a source.
	 * @param source source topic
	 * @return the name
	 */
	public String nameFor(String source) {
		return Objects.requireNonNull(this.name).replace(SOURCE, source);
	}

	/**
	 * Name of the schedule topic of a source.
	 * @param source source topic
	 * @return the name
	 */
	public String scheduled(String source) {
		return nameFor(source) + SCHEDULED;
	}

	/**
	 * All topics in which records of a source may wait.
	 * @param source source topic
	 * @return names of the side and the schedule topic; nothing if the queue has none
	 */
	public Stream<String> allFor(String source) {
		return exist() ? Stream.of(nameFor(source), scheduled(source)) : Stream.empty();
	}

	/**
	 * Marks the side topic of a source as existing.
	 * @param source source topic
	 */
	public void ready(String source) {
		this.ready.add(source);
	}

	/**
	 * Subscribes to a topic that holds records.
	 * @param topic name of a side or schedule topic
	 */
	public void read(String topic) {
		if (this.read.add(topic)) {
			this.changes.incrementAndGet();
		}
	}

	/**
	 * Sets the role of a topic that the queue no longer writes to.
	 * @param topic its name
	 * @param stage its role
	 * @param isRead whether to subscribe to it
	 */
	public void former(String topic, Stage stage, boolean isRead) {
		this.former.put(topic, stage);
		if (isRead ? this.read.add(topic) : this.read.remove(topic)) {
			this.changes.incrementAndGet();
		}
	}

	/**
	 * Whether a topic is known to hold records.
	 * @param topic name of a side or schedule topic
	 * @return {@code true} after {@link #read}
	 */
	public boolean isRead(String topic) {
		return this.read.contains(topic);
	}

	/**
	 * Sets whether the permission to read a topic is missing.
	 * @param topic name of a side or schedule topic
	 * @param isDenied whether to leave it out of the subscription
	 */
	public void deny(String topic, boolean isDenied) {
		if ((isDenied ? this.denied.add(topic) : this.denied.remove(topic)) && isRead(topic)) {
			this.changes.incrementAndGet();
		}
	}

	/**
	 * Number of changes to the subscription.
	 * @return the number, which never decreases
	 */
	public int changes() {
		return this.changes.get();
	}

	/**
	 * Side topic for a record that would block its partition, or null if it must stay.
	 */
	@Nullable String of(Stage stage) {
		boolean isSideOrDeadLetter = stage.kind() == Stage.Kind.SIDE || stage.kind() == Stage.Kind.DEAD_LETTER;
		return (isSideOrDeadLetter || !this.ready.contains(stage.source())
				|| this.denied.contains(nameFor(stage.source()))) ? null : nameFor(stage.source());
	}

	/**
	 * Role of a topic: source, side or schedule topic.
	 * @param topic its name
	 * @return its stage
	 */
	public Stage stage(String topic) {
		String scheduled = sourceOf(topic, SCHEDULED);
		if (scheduled != null) {
			return new Stage(scheduled, Stage.Kind.SCHEDULED);
		}
		String aside = sourceOf(topic, "");
		return (aside != null) ? new Stage(aside, Stage.Kind.SIDE)
				: this.former.getOrDefault(topic, Stage.source(topic));
	}

	private @Nullable String sourceOf(String topic, String end) {
		int start = (this.name != null) ? this.name.indexOf(SOURCE) : -1;
		if (this.name == null || !topic.startsWith(this.name.substring(0, start))) {
			return null;
		}
		String tail = this.name.substring(start + SOURCE.length()) + end;
		int length = topic.length() - tail.length();
		String source = (length > start && topic.endsWith(tail)) ? topic.substring(start, length) : null;
		return (source != null && this.sources.test(source)) ? source : null;
	}

	/**
	 * Adds the topics that hold waiting records to a subscription.
	 * @param topics source topics
	 * @return all topics
	 */
	public Collection<String> with(Collection<String> topics) {
		return Stream.concat(topics.stream(), subscribed()).distinct().toList();
	}

	/**
	 * Adds the topics that hold waiting records to a subscription by pattern.
	 * @param topics pattern of the source topics
	 * @return pattern of all topics
	 */
	public Pattern with(Pattern topics) {
		String names = subscribed().map((topic) -> "|" + Pattern.quote(topic)).collect(Collectors.joining());
		return names.isEmpty() ? topics : Pattern.compile("(?:" + topics + ")" + names, topics.flags());
	}

	private Stream<String> subscribed() {
		return this.read.stream().filter((topic) -> !this.denied.contains(topic));
	}

}
