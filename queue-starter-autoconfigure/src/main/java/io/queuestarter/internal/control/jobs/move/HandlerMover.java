package io.queuestarter.internal.control.jobs.move;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.jobs.model.Edit;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.BeforeWaiting;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionTasks;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.PartitionLedger;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.setting.QueueProperties;

/**
 * The {@link Mover} of a merge or replay to the handler. It feeds dead letters into the
 * queue's engine as if they had been polled, and looks at the state of each
 * {@link Delivery} for the result. A dead letter has the priority of its source topic,
 * and takes turns with new records of that priority. While new records wait, dead letters
 * use only a share of the slots.
 * <p>
 * The engine tracks each record in the ledger of a {@link PartitionRange}. So this class
 * creates a range for each source topic and dead-letter partition. These ranges exist for
 * this job only, and are never committed. <em>Job thread only.</em>
 */
public final class HandlerMover implements Mover {

	/**
	 * How many dead letters the ledger of a range can track, from its oldest unsettled
	 * letter on. That is more than a job has in flight.
	 */
	private static final int WINDOW = 10_000;

	/**
	 * After this time without a result, the job shows what its oldest letter waits for.
	 */
	private static final long STALL_NANOS = TimeUnit.SECONDS.toNanos(2);

	private static final Runnable NO_OP = () -> {
	};

	private final Queue queue;

	private final @Nullable Edit edit;

	private final boolean isBeforeWaiting;

	/**
	 * The memory for letters. That of a paused queue may be full until the pause ends.
	 */
	private final ByteBudget bytes;

	/**
	 * For {@code priority.max-delta}, all letters count as waiting since the job started,
	 * because the job reads only a few letters ahead.
	 */
	private final long startedNanos;

	private final AckedSetCodec codec = new AckedSetCodec();

	/** By priority, and then by lane index. */
	private final Map<Integer, List<TaskQueue<Delivery>>> tasks = new HashMap<>();

	/** Dead letters that wait for others, so that they form a batch. */
	private final Map<TaskQueue<Delivery>, List<Delivery>> gathered = new LinkedHashMap<>();

	private final List<PartitionRange> ranges = new ArrayList<>();

	private final List<Pending> pending = new ArrayList<>();

	/** When the last result came, or when no letter was in flight. */
	private long lastProgressNanos;

	/**
	 * Begins to feed a queue.
	 * @param isBeforeWaiting whether the letters are stored even during a pause, and run
	 * before the waiting records of their keys
	 */
	public HandlerMover(Queue queue, @Nullable Edit edit, boolean isBeforeWaiting) {
		this.queue = queue;
		this.edit = edit;
		this.isBeforeWaiting = isBeforeWaiting;
		this.bytes = isBeforeWaiting ? new ByteBudget(queue.lanes().bytes().limit(), NO_OP) : queue.lanes().bytes();
		this.startedNanos = queue.time().nanoTime();
		this.lastProgressNanos = this.startedNanos;
	}

	/** Whether letters are stored in the side topic, although none can run now. */
	public boolean stores() {
		return this.isBeforeWaiting && this.queue.state() == QueueState.PAUSED
				&& this.queue.topics().sideTopics().areConfigured();
	}

	@Override
	public @Nullable String obstacle() {
		QueueState state = this.queue.state();
		boolean paused = this.queue.figures().isPausedByOutage();
		boolean mayStore = stores();
		if (state != QueueState.RUNNING && state != QueueState.STARTING && !paused && !mayStore) {
			return "queue is " + state;
		}
		if (this.queue.consumers().awaitsApplication()) {
			return "application is not ready";
		}
		if (!this.queue.pausesAndLimits().areKnown()) {
			return "commands of operators are not read yet";
		}
		if (paused && !mayStore && this.ranges.stream().anyMatch((range) -> range.outstanding() > 0)) {
			// In an outage pause, one dead letter at a time is tried. If it succeeds,
			// the pause ends.
			return "queue is PAUSED because record after record failed";
		}
		return this.bytes.isSpent() ? "buffer.max-size is reached" : null;
	}

	@Override
	public @Nullable String stallReason() {
		if (this.pending.isEmpty() || this.queue.time().nanoTime() - this.lastProgressNanos < STALL_NANOS) {
			return null;
		}
		WaitReason reason = this.pending.get(0).delivery().waitsFor();
		if (reason == WaitReason.PAUSE && !this.queue.pausesAndLimits().cutOff().targets().isEmpty()) {
			return "the connection to Kafka, which this instance has lost";
		}
		return (reason != null) ? reason.text() : "the handler, which is still running";
	}

	/**
	 * Whether another dead letter can be delivered now. It cannot if as many letters wait
	 * in a lane as that lane has slots, if the queue's buffer is full, or if a ledger is
	 * half full.
	 */
	@Override
	public boolean hasCapacity() {
		for (List<TaskQueue<Delivery>> lanes : this.tasks.values()) {
			for (int lane = 0; lane < lanes.size(); lane++) {
				if (lanes.get(lane).waiting() >= this.queue.engines().get(lane).dispatcher().limit()) {
					return false;
				}
			}
		}
		return !this.bytes.isSpent() && this.ranges.stream().allMatch(HandlerMover::hasCapacity);
	}

	/**
	 * Whether the ledger of a range is less than half full. A fuller ledger first forgets
	 * its cancelled dead letters, which stay in their topic.
	 * {@link PartitionRange#forget} ignores the letters that still wait or run.
	 */
	private static boolean hasCapacity(PartitionRange range) {
		PartitionLedger<Delivery> ledger = range.ledger();
		if (ledger.tracked() >= WINDOW / 2) {
			ledger.forEachOutstanding(range::forget);
			ledger.advance();
		}
		return ledger.tracked() < WINDOW / 2;
	}

	/**
	 * Delivers a dead letter to the handler. It is processed, dead-lettered again, moved
	 * to the owner of its source partition, or cancelled if the queue stops.
	 */
	@Override
	public void move(DeadLetter letter) {
		String source = Objects.requireNonNull(letter.originTopic());
		ConsumerRecord<byte[], byte[]> record = (this.edit != null) ? this.edit.apply(letter.record())
				: letter.record();
		PartitionRange range = rangeFor(record, source);
		range.ledger().advance();
		RecordContext context = this.queue.settings().lanes().rules().of(record.headers());
		if (!context.isServed()) {
			throw new IllegalArgumentException("Lane of " + record + " is not served");
		}
		Delivery delivery = range.admit(BeforeWaiting.set(record, this.isBeforeWaiting), context, this.startedNanos);
		if (this.queue.lanes().admits(delivery)) {
			gather(delivery);
		}
		this.pending.add(new Pending(letter, delivery));
	}

	/**
	 * A ledger takes only ascending offsets, so a letter out of turn may need another.
	 */
	private PartitionRange rangeFor(ConsumerRecord<byte[], byte[]> letter, String source) {
		TopicPartition partition = new TopicPartition(letter.topic(), letter.partition());
		PartitionRange range = this.ranges.stream()
			.filter((known) -> known.partition().equals(partition) && known.role().source().equals(source)
					&& known.ledger().next() <= letter.offset())
			.max(Comparator.comparingLong((known) -> known.ledger().next()))
			.orElse(null);
		if (range == null) {
			this.ranges.removeIf((known) -> known.partition().equals(partition) && known.outstanding() == 0);
			range = newRange(partition, source, letter.offset());
			this.ranges.add(range);
		}
		return range;
	}

	private void gather(Delivery delivery) {
		int lane = delivery.context().index();
		QueueProperties.Batch batch = this.queue.engines().get(lane).settings().properties().batch();
		List<Delivery> together = this.gathered.computeIfAbsent(delivery.range().queues().own().get(lane),
				(same) -> new ArrayList<>());
		together.add(delivery);
		if (batch == null || together.size() >= batch.size()) {
			flush();
		}
	}

	/** Submits the gathered dead letters, even if their batch is not full. */
	private void flush() {
		this.gathered.forEach(TaskQueue::submit);
		this.gathered.clear();
	}

	private PartitionRange newRange(TopicPartition partition, String source, long offset) {
		List<TaskQueue<Delivery>> lanes = this.tasks.computeIfAbsent(
				this.queue.settings().properties().priority().rankOf(source),
				(rank) -> this.queue.engines()
					.stream()
					.map((engine) -> engine.dispatcher().openForReruns(rank))
					.toList());
		return new PartitionRange(partition, TopicRole.merge(source), new Progress(offset, AckedSet.EMPTY, -1), WINDOW,
				this.codec, new PartitionTasks(lanes, List.of(), List.of()), this.bytes,
				new ByteBudget(Long.MAX_VALUE, NO_OP), NO_OP);
	}

	@Override
	public void collect(BiConsumer<DeadLetter, MoveResult> sink) {
		// No more letters can be delivered now.
		flush();
		int before = this.pending.size();
		Iterator<Pending> iterator = this.pending.iterator();
		while (iterator.hasNext()) {
			Pending next = iterator.next();
			MoveResult result = next.result();
			if (result != null) {
				iterator.remove();
				sink.accept(next.letter(), result);
			}
		}
		if (before == 0 || this.pending.size() < before) {
			this.lastProgressNanos = this.queue.time().nanoTime();
		}
	}

	@Override
	public int inFlight() {
		return this.pending.size();
	}

	/**
	 * Cancels all dead letters that are not being processed, and starts no others.
	 */
	@Override
	public void stop() {
		release(Delivery::releaseIfIdle);
	}

	/** Cancels all dead letters, including those being processed. */
	@Override
	public void close() {
		release(Delivery::release);
	}

	private void release(Consumer<Delivery> action) {
		this.tasks.values().forEach((lanes) -> lanes.forEach(TaskQueue::close));
		this.ranges.forEach((range) -> range.ledger().forEachOutstanding(action));
	}

	/**
	 * A dead letter that is in flight.
	 */
	private record Pending(DeadLetter letter, Delivery delivery) {

		/**
		 * The result, or null if there is none yet. A copied letter was either moved to a
		 * side partition, whose owner runs it, or was dead-lettered again.
		 */
		@Nullable MoveResult result() {
			return switch (this.delivery.state()) {
				case SETTLED -> MoveResult.PROCESSED;
				case COPIED ->
					this.delivery.waits().waitedFor(WaitReason.MOVE) ? MoveResult.DONE : MoveResult.FAILED_AGAIN;
				case RELEASED -> (this.delivery.isBegun() || this.delivery.mayHaveCopy()) ? MoveResult.RELEASED
						: MoveResult.NOT_BEGUN;
				default -> null;
			};
		}

	}

}
