package io.queuestarter.internal.control.retention;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.internal.control.retention.PartitionExpiry.Waiting;
import io.queuestarter.internal.engine.consumer.snapshot.OpenRecords;
import io.queuestarter.internal.engine.consumer.snapshot.PartitionView;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Keeps the held keys of an ordered queue from losing records to retention. It finds the
 * keys whose first record does not get on, asks {@link Expiries} about their records, and
 * lets each {@link HeldKey} dead-letter them in time. {@link HeldBacklogs} does the same
 * for all other backlogs. While no record is held, it sends no request.
 * <em>Thread-safe</em>; one thread runs its task.
 */
/*
 * Unread records need no check of their own. Kafka deletes a log from its start, so the
 * records that stop a partition are threatened before those behind them. Only tombstones
 * are deleted from the middle.
 */
public final class RetentionWatch {

	private static final Duration LOOK_INTERVAL = Duration.ofSeconds(1);

	/** While letters are written, further records are read soon. */
	private static final Duration BUSY_LOOK_INTERVAL = Duration.ofMillis(100);

	private static final Duration MIN_PAUSE = Duration.ofMillis(10);

	private static final Duration MAX_PAUSE = Duration.ofMillis(250);

	private static final Duration UNTIL_WOKEN = Duration.ofDays(36_500);

	/** A key without records in memory is kept so long, because more may be read. */
	private static final Duration MEMORY = Duration.ofSeconds(5);

	private static final Duration FINDING_TIME = Duration.ofMinutes(10);

	private final Queue queue;

	private final @Nullable DeliveryOrder order;

	private final Expiries expiries;

	private final HeldBacklogs backlogs;

	private final RecurringTask task;

	private final Map<Key, HeldKey> keys = new LinkedHashMap<>();

	/** The last letter of each partition, while it is reported. */
	private final Map<TopicPartition, Letter> lastLetters = new LinkedHashMap<>();

	/** Volatile; whether the task runs again by itself. */
	private volatile boolean isActive;

	private long lookedNanos;

	private long progressNanos;

	public RetentionWatch(Queue queue) {
		this.queue = queue;
		this.order = DeliveryOrder.of(queue.settings().properties().ordering());
		this.expiries = new Expiries(queue);
		this.backlogs = new HeldBacklogs(queue, this.expiries, this.order);
		this.task = new RecurringTask(this::proceed, queue::isClosed);
		this.progressNanos = queue.time().nanoTime() - LOOK_INTERVAL.toNanos();
	}

	public RecurringTask task() {
		return this.task;
	}

	/**
	 * Wakes the task if a partition has waited a second for a record. Call it every
	 * second. Never blocks.
	 */
	public void check() {
		List<PartitionView> views = this.queue.partitions();
		this.expiries.noteEnds(views);
		if (!this.isActive && views.stream().anyMatch(this::hasWaited)) {
			this.task.wake();
		}
	}

	private boolean hasWaited(PartitionView view) {
		return (this.order != null && view.head() != null && view.head().age().compareTo(LOOK_INTERVAL) >= 0)
				|| this.backlogs.mayWaitIn(view);
	}

	/** Returns the time until the next call. May wait for the broker. */
	private Duration proceed() {
		long now = this.queue.time().nanoTime();
		Duration interval = (now - this.progressNanos < LOOK_INTERVAL.toNanos()) ? BUSY_LOOK_INTERVAL : LOOK_INTERVAL;
		if (!this.isActive || now - this.lookedNanos >= interval.toNanos()) {
			this.lookedNanos = now;
			look(now);
		}
		deadLetter(this.queue.time().nanoTime());
		this.isActive = !this.keys.isEmpty() || !this.lastLetters.isEmpty();
		if (this.keys.values().stream().noneMatch(HeldKey::isThreatened)) {
			return this.isActive ? interval : UNTIL_WOKEN;
		}
		Duration idle = Duration.ofNanos(this.queue.time().nanoTime() - this.progressNanos);
		return Collections.min(List.of(MAX_PAUSE, MIN_PAUSE.plus(idle.dividedBy(2))));
	}

	private void look(long now) {
		// The views first, because the records are then at least as new.
		Map<TopicPartition, PartitionView> views = new HashMap<>();
		this.queue.partitions().forEach((view) -> views.put(view.partition(), view));
		List<OpenRecords> partitions = this.queue.records().stream().filter((records) -> {
			PartitionView view = views.get(records.partition());
			return view != null && !view.scheduled();
		}).toList();
		this.expiries.keepOnly(views.keySet());
		this.keys.values().forEach((key) -> key.removeEnded(now));
		this.keys.values().removeIf((key) -> key.hasRecovered() || now - key.seenNanos() > MEMORY.toNanos());
		int reported = this.lastLetters.size();
		for (OpenRecords records : partitions) {
			Letter letter = this.backlogs.proceed(Objects.requireNonNull(views.get(records.partition())), records,
					this.lastLetters.containsKey(records.partition()));
			if (letter != null) {
				this.progressNanos = now;
				this.lastLetters.put(records.partition(), letter);
			}
			if (this.order != null) {
				addHeldKeys(records, now);
			}
		}
		if (!this.keys.isEmpty()) {
			Map<Key, List<Delivery>> found = recordsOfKeys(partitions);
			this.keys.forEach((key, held) -> {
				PartitionView source = views.get(held.source());
				held.update(found.getOrDefault(key, List.of()), source != null && source.held(), now);
			});
			Map<TopicPartition, List<Threat>> threats = threats(partitions, views);
			this.keys.values().forEach((key) -> key.assess(threats));
		}
		if (this.lastLetters.values().removeIf((letter) -> now - letter.nanos() > FINDING_TIME.toNanos())
				|| this.lastLetters.size() != reported) {
			report();
		}
	}

	private void addHeldKeys(OpenRecords records, long now) {
		records.forEach((record) -> {
			Key key = (HeldKey.isStuck(record) || HeldKey.isMerged(record)) ? keyOf(record) : null;
			if (key != null && !this.keys.containsKey(key)
					&& !this.queue.engines().get(key.lane()).decisions().decidesFailures()) {
				Destination letters = this.queue.lanes().admission().deadLetterOf(record);
				if (letters != null) {
					this.keys.put(key, new HeldKey(this.queue, record, letters, now));
				}
			}
		});
	}

	/** Returns null for a record that takes no part in the order of a key now. */
	private @Nullable Key keyOf(Delivery record) {
		Object key = (record.context().isServed() && !record.isEnded() && !record.waits().awaitsSchedule()
				&& !record.waits().awaitsResult()) ? Objects.requireNonNull(this.order).keyOf(record) : null;
		return (key != null) ? new Key(record.context().index(), key) : null;
	}

	private Map<Key, List<Delivery>> recordsOfKeys(List<OpenRecords> partitions) {
		Map<Key, List<Delivery>> found = new HashMap<>();
		partitions.forEach((records) -> records.forEach((record) -> {
			Key key = keyOf(record);
			if (key != null && this.keys.containsKey(key)) {
				found.computeIfAbsent(key, (same) -> new ArrayList<>()).add(record);
			}
		}));
		// A record is visited twice while its key is being deferred.
		found.replaceAll((key, records) -> records.stream()
			.distinct()
			.sorted(Comparator.comparingLong((each) -> each.polled().sourceOffset()))
			.toList());
		return found;
	}

	private Map<TopicPartition, List<Threat>> threats(List<OpenRecords> partitions,
			Map<TopicPartition, PartitionView> views) {
		Map<TopicPartition, List<Delivery>> waiting = new HashMap<>();
		this.keys.values()
			.forEach((key) -> key.waiting()
				.forEach((record) -> waiting.computeIfAbsent(record.range().partition(), (same) -> new ArrayList<>())
					.add(record)));
		Map<TopicPartition, List<Threat>> threats = new HashMap<>();
		for (OpenRecords records : partitions) {
			PartitionView view = Objects.requireNonNull(views.get(records.partition()));
			List<Delivery> held = waiting.get(records.partition());
			if (held != null) {
				Delivery oldest = Collections.min(held, Comparator.comparingLong(Delivery::offset));
				boolean stopsPartition = view.paused() && held.size() > view.outstanding() / 2;
				threats.put(records.partition(),
						this.expiries.threatsTo(new Waiting(view, records, oldest, stopsPartition)));
			}
		}
		return threats;
	}

	private void deadLetter(long now) {
		int reported = this.lastLetters.size();
		for (HeldKey key : this.keys.values()) {
			Threat cause = key.proceed(this.lastLetters.containsKey(key.source()), now);
			if (cause != null) {
				this.progressNanos = now;
				this.lastLetters.put(key.source(), new Letter(cause.cause(), key.letters().topic(), now, true));
			}
		}
		if (this.lastLetters.size() != reported) {
			report();
		}
	}

	private void report() {
		List<Finding> findings = new ArrayList<>();
		this.lastLetters.forEach((partition, letter) -> findings.add(new Finding(Finding.Kind.RETENTION,
				partition.topic(), partition.partition(), null, this.queue.time().now(), letter.explanation())));
		this.queue.findings().report("retention", findings);
	}

	/** The same key has its own order in each lane. */
	private record Key(int lane, Object orderKey) {
	}

}
