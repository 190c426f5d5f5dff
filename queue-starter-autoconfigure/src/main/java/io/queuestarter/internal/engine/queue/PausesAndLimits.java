package io.queuestarter.internal.engine.queue;

import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.ledger.PauseMark;
import io.queuestarter.internal.engine.pace.TenantDirective;

/**
 * Applies pauses and limits to the lanes and partitions of a queue. They come from the
 * stored commands of operators, as {@link Directives}, and from this instance, as
 * {@link LocalPauses}.
 * <p>
 * No record may slip past a pause that has not been read yet. So each start and each
 * newly assigned topic raises a request number, and new records wait until directives
 * with that number have been applied. <em>Thread-safe; never waits for a broker.</em>
 */
public final class PausesAndLimits {

	private final List<LaneEngine> engines;

	private final Supplier<List<OpenRecords>> partitions;

	private final LocalPauses container;

	private final LocalPauses cutOff;

	/** Topics that were assigned since the start. */
	private final Set<String> assignedTopics = ConcurrentHashMap.newKeySet();

	private final AtomicInteger request = new AtomicInteger();

	private final AtomicInteger endedPauses = new AtomicInteger();

	/**
	 * Volatile; set before the directives are applied, so that a partition that is
	 * assigned meanwhile sees its pause.
	 */
	private volatile Directives directives = new Directives(0, Set.of(), Map.of(), Map.of(), List.of(), Map.of());

	/**
	 * Volatile; the request number of the last directives. It is set after they are
	 * applied, so that no record starts too early.
	 */
	private volatile int answeredRequest;

	PausesAndLimits(List<LaneEngine> engines, Supplier<List<OpenRecords>> partitions, TimeSource time) {
		this.engines = engines;
		this.partitions = partitions;
		this.container = new LocalPauses(this::apply, time);
		this.cutOff = new LocalPauses(this::apply, time);
	}

	/**
	 * The current request number. It rises whenever the stored commands must be read
	 * again.
	 */
	public int request() {
		return this.request.get();
	}

	/** Whether the current request is answered, so that new records may start. */
	public boolean areKnown() {
		return this.answeredRequest >= this.request.get();
	}

	void starting() {
		this.assignedTopics.clear();
		this.request.incrementAndGet();
	}

	/**
	 * Requests the commands again if a topic is assigned for the first time. If access to
	 * the topic was denied until now, Kafka has left its commands out of each answer.
	 */
	void assigned(Collection<TopicPartition> added) {
		if (this.assignedTopics.addAll(added.stream().map(TopicPartition::topic).toList())) {
			this.request.incrementAndGet();
		}
	}

	/** Holds new records until the commands have been read again. */
	public void requestAgain() {
		this.request.incrementAndGet();
	}

	boolean hasMarks() {
		return !this.directives.marks().isEmpty();
	}

	/**
	 * The marks for the commit of a partition, or null while the pauses are unknown.
	 * Pauses of the queue and its lanes are marked only on source partitions, because a
	 * side partition is not always read, so nobody might remove its mark.
	 */
	@Nullable List<PauseMark> marksOf(TopicPartition partition, boolean isSource) {
		if (!areKnown()) {
			return null;
		}
		Map<String, PauseMark> marks = this.directives.marks();
		if (marks.isEmpty()) {
			return List.of();
		}
		Stream<String> wider = isSource ? Stream.concat(Stream.of(""), this.engines.stream().map(LaneEngine::lane))
				: Stream.empty();
		return Stream.concat(wider, Stream.of(partition.toString())).map(marks::get).filter(Objects::nonNull).toList();
	}

	/** What operators have set for single tenants, by their full names. */
	public Map<String, TenantDirective> tenants() {
		return this.directives.tenants();
	}

	/** Pauses that the application has set through Spring Kafka's container. */
	public LocalPauses container() {
		return this.container;
	}

	/** Pauses of consumers that do not reach their group. */
	public LocalPauses cutOff() {
		return this.cutOff;
	}

	/** Whether a lane or partition is paused, or with an empty name the whole queue. */
	boolean isPaused(String target) {
		return this.directives.paused().contains(target) || this.container.isPaused(target)
				|| this.cutOff.isPaused(target);
	}

	/** A number that rises before a pause by an operator ends. */
	int endedPauses() {
		return this.endedPauses.get();
	}

	/**
	 * Applies pauses and limits. No record starts before the first call, because the
	 * queue may be paused.
	 */
	public synchronized void applyDirectives(Directives next) {
		if (!next.paused().containsAll(this.directives.paused())) {
			this.endedPauses.incrementAndGet();
		}
		this.directives = next;
		apply();
		this.answeredRequest = next.request();
	}

	private synchronized void apply() {
		Set<String> paused = Stream.of(this.directives.paused(), this.container.targets(), this.cutOff.targets())
			.flatMap(Set::stream)
			.collect(OrderedCopy.toSet());
		// Before a pause ends, so that no covered record starts.
		this.engines.forEach((engine) -> engine.keyDirectives().set(this.directives.endings()));
		for (LaneEngine engine : this.engines) {
			engine.setLimits(Objects.requireNonNullElseGet(this.directives.limits().get(engine.lane()),
					engine::configuredLimits));
			engine.setTenants(this.directives.tenants());
			engine.parkedRecords().limits().partitions().pause(paused);
			engine.pause(paused.contains("") || paused.contains(engine.lane()));
		}
		this.partitions.get().forEach((records) -> records.pause(paused.contains(records.partition().toString())));
	}

}
