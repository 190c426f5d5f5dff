package io.queuestarter.internal.engine.consumer.snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.Predecessors;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.range.BacklogStrategy;

/**
 * Groups the unfinished records of a queue by key, for operators. It works only when it
 * is asked, and at most once a second unless there is a new question. The rate of a key
 * follows from two such looks. <em>Thread-safe.</em>
 */
public final class KeyWatch {

	private static final long MIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** A key that has not failed is left out until its first record is this old. */
	private static final long MIN_WAIT_NANOS = TimeUnit.SECONDS.toNanos(1);

	/** A rate is measured over at least this time, except for the first. */
	private static final long RATE_NANOS = TimeUnit.SECONDS.toNanos(5);

	private final TimeSource time;

	@GuardedBy("this")
	private @Nullable KeyFigures latest;

	@GuardedBy("this")
	private long lookedNanos;

	@GuardedBy("this")
	private List<KeyQuestion> questions = List.of();

	/** For the listed keys, and those in answers. */
	@GuardedBy("this")
	private Map<LaneKey, Pace> paces = Map.of();

	public KeyWatch(TimeSource time) {
		this.time = time;
	}

	/** Sets the questions that the figures answer from now on. */
	public synchronized void ask(List<KeyQuestion> current) {
		if (!this.questions.containsAll(current)) {
			this.latest = null;
		}
		this.questions = current;
	}

	public synchronized KeyFigures figures(List<OpenRecords> partitions, List<PartitionView> views) {
		long now = this.time.nanoTime();
		KeyFigures figures = this.latest;
		if (figures == null || now - this.lookedNanos >= MIN_INTERVAL_NANOS) {
			figures = look(backlogsOf(partitions), views, now);
			this.latest = figures;
			this.lookedNanos = now;
		}
		return figures;
	}

	/** The first record of each failing key in a partition; none in a side partition. */
	public static List<Delivery> failingIn(OpenRecords partition) {
		return backlogsOf(List.of(partition)).stream()
			.filter((backlog) -> backlog.hasFailed && backlog.first.source().equals(partition.partition()))
			.map((backlog) -> backlog.first)
			.toList();
	}

	private static Collection<Backlog> backlogsOf(List<OpenRecords> partitions) {
		Map<LaneKey, Backlog> backlogs = new LinkedHashMap<>();
		for (OpenRecords partition : partitions) {
			partition.forEach((delivery) -> {
				Object key = isDue(delivery) ? delivery.polled().orderKey() : null;
				if (key != null) {
					backlogs
						.computeIfAbsent(new LaneKey(delivery.context().index(), key),
								(id) -> new Backlog(id, delivery))
						.add(delivery, partition);
				}
			});
		}
		return backlogs.values();
	}

	private static boolean isDue(Delivery delivery) {
		return delivery.context().isServed() && !delivery.isEnded() && !delivery.waits().awaitsSchedule()
				&& !(delivery.state() == DeliveryState.COPYING && delivery.waits().waitedFor(WaitReason.MOVE));
	}

	@GuardedBy("this")
	private KeyFigures look(Collection<Backlog> all, List<PartitionView> views, long now) {
		Set<TopicPartition> partlyRead = views.stream()
			.filter((view) -> view.paused() && view.end() > view.next())
			.map(PartitionView::partition)
			.collect(Collectors.toSet());
		Map<LaneKey, Pace> before = this.paces;
		Map<LaneKey, Pace> nextPaces = new HashMap<>();
		Function<Backlog, Stream<KeyView>> describe = (backlog) -> {
			Pace pace = nextPaces.computeIfAbsent(backlog.id, (id) -> backlog.pace(before.get(id), now));
			OpenRecord first = OpenRecord.of(backlog.first, this.time);
			return (first != null) ? Stream.of(backlog.view(first, pace, partlyRead, now)) : Stream.empty();
		};
		List<Backlog> known = all.stream().filter((backlog) -> backlog.waits(now) || backlog.isOld(now)).toList();
		List<Backlog> backlogs = known.stream().filter((backlog) -> backlog.waits(now)).toList();
		List<KeyView> listed = KeyFigures
			.select(backlogs, (each) -> each.failingFor(now), Backlog::size,
					(each) -> Instant.ofEpochMilli(each.first.polled().timestamp()))
			.stream()
			.flatMap(describe)
			.toList();
		Map<String, List<KeyView>> answers = new LinkedHashMap<>();
		for (KeyQuestion question : this.questions) {
			answers.put(question.text(),
					known.stream()
						.filter((backlog) -> backlog.answers(question))
						.sorted(Comparator.comparing(Backlog::place))
						.flatMap(describe)
						.limit(KeyQuestion.MAX_ANSWERED)
						.toList());
		}
		this.paces = nextPaces;
		List<Backlog> failing = backlogs.stream().filter((backlog) -> backlog.hasFailed).toList();
		return new KeyFigures(failing.size(),
				failing.stream()
					.flatMap((backlog) -> Stream.ofNullable(backlog.failingFor(now)))
					.max(Comparator.naturalOrder())
					.orElse(Duration.ZERO),
				failing.stream().mapToLong(Backlog::size).sum(),
				backlogs.stream().mapToLong(Backlog::size).max().orElse(0), listed, known.size(), answers);
	}

	/** Each lane has its own order. */
	private record LaneKey(int lane, Object key) {

	}

	/**
	 * A key at the start of a measurement.
	 *
	 * @param records its records in memory in the source partition
	 * @param storedFinished the counter of its backlog in the log, or -1
	 * @param perSecond result of the measurement before, or {@code null}
	 */
	private record Pace(long nanos, int records, long lastOffset, long storedFinished, @Nullable Double perSecond) {

	}

	/** The unfinished records of one key. */
	private static final class Backlog {

		private final LaneKey id;

		private final List<Delivery> records = new ArrayList<>(2);

		private Delivery first;

		/**
		 * Whether the first record has failed, or one that it has superseded. Asking for
		 * a delay is no failure.
		 */
		private boolean hasFailed;

		private long firstOffset = -1;

		private long lastOffset = -1;

		private BacklogStrategy.@Nullable Backlog stored;

		private long inLog;

		/** Null until a question needs it. All questions of a queue have one salt. */
		private @Nullable String saltedId;

		Backlog(LaneKey id, Delivery first) {
			this.id = id;
			this.first = first;
		}

		void add(Delivery delivery, OpenRecords partition) {
			this.records.add(delivery);
			if (goesBefore(delivery, this.first)) {
				this.first = delivery;
			}
			this.hasFailed = (this.first.hasFailed() || inheritedFailureNanos() != null)
					&& !this.first.waits().waitedFor(WaitReason.RETRY_AFTER);
			if (delivery.polled().copiedFrom() == null) {
				this.firstOffset = (this.firstOffset < 0) ? delivery.offset()
						: Math.min(this.firstOffset, delivery.offset());
				this.lastOffset = Math.max(this.lastOffset, delivery.offset());
			}
			if (this.stored == null && delivery.isInBacklog()) {
				this.stored = partition.backlogOf(DeliveryOrder.digestOf(delivery));
				this.inLog = (this.stored != null) ? this.stored.shownInLog() : 0;
			}
		}

		/** A merged record has a low offset, but usually waits behind the others. */
		private static boolean goesBefore(Delivery one, Delivery other) {
			if (one.isBegun() != other.isBegun()) {
				return one.isBegun();
			}
			boolean isOriginal = one.polled().copiedFrom() == null;
			return (isOriginal != (other.polled().copiedFrom() == null)) ? isOriginal
					: one.polled().sourceOffset() < other.polled().sourceOffset();
		}

		long size() {
			return this.records.size() + this.inLog;
		}

		@Nullable Duration failingFor(long now) {
			if (!this.hasFailed) {
				return null;
			}
			Long since = inheritedFailureNanos();
			return (since != null) ? Duration.ofNanos(now - since) : this.first.failures().failingFor(now);
		}

		/** A key that keeps changing fails until one of its records succeeds. */
		private @Nullable Long inheritedFailureNanos() {
			Predecessors earlier = this.first.order().predecessors();
			return (earlier != null) ? earlier.failingSinceNanos() : null;
		}

		boolean waits(long now) {
			return this.hasFailed || this.stored != null || this.first.waitsFor() == WaitReason.CALL
					|| (size() > 1 && isOld(now));
		}

		boolean isOld(long now) {
			return now - this.first.polled().admittedNanos() >= MIN_WAIT_NANOS;
		}

		KeyPlace place() {
			return (this.firstOffset >= 0) ? new KeyPlace(this.first.source(), this.firstOffset)
					: new KeyPlace(this.first.range().partition(), this.first.offset());
		}

		boolean answers(KeyQuestion question) {
			return switch (question) {
				case KeyQuestion.FailingAfter after -> this.hasFailed && place().compareTo(after.place()) > 0;
				case KeyQuestion.At at -> place().equals(at.place());
				case KeyQuestion.Named named -> named.ids().contains(saltedId(named.salt()));
			};
		}

		private String saltedId(String salt) {
			if (this.saltedId == null) {
				this.saltedId = KeyQuestion.Named.idOf(salt, DeliveryOrder.digestOfKey(this.id.key()));
			}
			return this.saltedId;
		}

		KeyView view(OpenRecord open, Pace pace, Set<TopicPartition> partlyRead, long now) {
			return new KeyView(this.first.source(), this.first.range().partition(), open, this.firstOffset,
					this.lastOffset, size(), this.records.size() - originalsUpTo(Long.MAX_VALUE),
					this.stored != null || partlyRead.contains(this.first.source()), failingFor(now),
					Objects.requireNonNullElse(pace.perSecond(), 0.0));
		}

		Pace pace(@Nullable Pace before, long now) {
			long storedFinished = (this.stored != null) ? this.stored.finished() : -1;
			Double perSecond = (before != null) ? before.perSecond() : null;
			if (before != null && (before.storedFinished() < 0) == (storedFinished < 0)
					&& before.storedFinished() <= storedFinished) {
				if (now - before.nanos() < ((perSecond != null) ? RATE_NANOS : MIN_INTERVAL_NANOS)) {
					return before;
				}
				long finished = (storedFinished >= 0) ? storedFinished - before.storedFinished()
						: before.records() - originalsUpTo(before.lastOffset());
				perSecond = Math.max(0, finished) * 1e9 / (now - before.nanos());
			}
			return new Pace(now, originalsUpTo(this.lastOffset), this.lastOffset, storedFinished, perSecond);
		}

		private int originalsUpTo(long offset) {
			return (int) this.records.stream()
				.filter((delivery) -> delivery.polled().copiedFrom() == null && delivery.offset() <= offset)
				.count();
		}

	}

}
