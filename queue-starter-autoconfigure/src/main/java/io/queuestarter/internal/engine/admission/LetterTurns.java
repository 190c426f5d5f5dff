package io.queuestarter.internal.engine.admission;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.function.Function;
import java.util.function.Predicate;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.MergeTicket;
import io.queuestarter.internal.engine.delivery.headers.Provenance;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionRanges;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.TaskQueue;
import io.queuestarter.internal.engine.gate.Obstacle;

/**
 * Parks each merged letter of an ordered lane that has a {@link MergeTicket} when its
 * turn has come, until the control layer has checked that no later record of its key has
 * finished. The letter keeps its key meanwhile, so that answer cannot change.
 * <em>Thread-safe; never blocks.</em>
 */
public final class LetterTurns implements RecordHolder {

	private final DeliveryOrder order;

	private final Lane lane;

	private final Queue<Delivery> parked = new ConcurrentLinkedQueue<>();

	public LetterTurns(DeliveryOrder order, Lane lane) {
		this.order = order;
		this.lane = lane;
	}

	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery letter = request.delivery();
		if (!needsCheck(request)) {
			return true;
		}
		TaskQueue<Delivery> tasks = Objects.requireNonNull(letter.queue());
		Obstacle obstacle = tasks.obstacle(letter);
		if (obstacle == Obstacle.KEY || obstacle == Obstacle.PAUSE) {
			// It may have joined the batch of another record of its key.
			tasks.resubmit(letter);
		}
		else if (letter.park(DeliveryState.QUEUED, WaitReason.KEY, Delivery.NOT_KNOWN)) {
			this.parked.add(letter);
			// An operator may have queued it again just when its check ended.
			if (letter.order().isTurnChecked()) {
				dispatch(letter);
			}
		}
		return false;
	}

	static boolean needsCheck(StartRequest request) {
		return openTicketOf(request.delivery(), request.record()) != null;
	}

	private static @Nullable MergeTicket openTicketOf(Delivery letter, ConsumerRecord<byte[], byte[]> record) {
		int merges = letter.polled().history().merges();
		return (merges > 0 && !letter.order().isTurnChecked()) ? MergeTicket.of(record, merges) : null;
	}

	/**
	 * Takes the letters that must be checked. These include the letters that go first
	 * after a parked one, so that a key's letters need only one check. Call it on a
	 * consumer thread.
	 * @param takes whether this consumer takes the letters of a source partition
	 * @param owned finds the partitions of this consumer
	 */
	public List<LetterTurn> take(Predicate<TopicPartition> takes,
			Function<TopicPartition, @Nullable PartitionRanges> owned) {
		if (this.parked.isEmpty()) {
			return List.of();
		}
		Set<Delivery> letters = new LinkedHashSet<>();
		Map<PartitionRange, Set<List<Object>>> keys = new LinkedHashMap<>();
		Map<TopicPartition, Boolean> taken = new HashMap<>();
		for (Delivery letter : List.copyOf(this.parked)) {
			if (taken.computeIfAbsent(letter.source(), takes::test) && this.parked.remove(letter)
					&& letter.state() == DeliveryState.WAITING && !letter.order().isTurnChecked()
					&& letters.add(letter)) {
				keys.computeIfAbsent(letter.range(), (range) -> new HashSet<>()).add(keyOf(letter));
			}
		}
		keys.forEach((range, held) -> range.ledger().forEachOutstanding((other) -> {
			if (other.polled().goesBeforeWaiting() && other.state() == DeliveryState.QUEUED
					&& held.contains(keyOf(other)) && isInPlace(other)) {
				letters.add(other);
			}
		}));
		return turnsOf(letters, owned);
	}

	/**
	 * A record that was merged to its source lies behind newer ones there. So the letters
	 * that run before it may still supersede it.
	 */
	private static boolean isInPlace(Delivery letter) {
		ConsumerRecord<byte[], byte[]> record = letter.record();
		return record != null && Provenance.of(record, true).merges() == 0;
	}

	private List<Object> keyOf(Delivery letter) {
		return List.of(letter.context().index(), Objects.requireNonNullElse(this.order.keyOf(letter), letter));
	}

	private List<LetterTurn> turnsOf(Set<Delivery> letters, Function<TopicPartition, @Nullable PartitionRanges> owned) {
		Map<TopicPartition, Progress> progress = new HashMap<>();
		List<LetterTurn> turns = new ArrayList<>();
		for (Delivery letter : letters) {
			ConsumerRecord<byte[], byte[]> record = letter.record();
			MergeTicket ticket = (record != null) ? openTicketOf(letter, record) : null;
			if (record == null || ticket == null) {
				// Its content was dropped just now, or it has been checked.
				dispatch(letter);
				continue;
			}
			for (TopicPartition partition : List.of(letter.source(), letter.range().partition())) {
				PartitionRanges ranges = owned.apply(partition);
				if (ranges != null) {
					progress.computeIfAbsent(partition, (same) -> ranges.returned());
				}
			}
			turns.add(new LetterTurn(letter, record, ticket, progress, this));
		}
		return turns;
	}

	/** Lets a letter run. */
	public void clear(Delivery letter) {
		letter.order().markTurnChecked();
		dispatch(letter);
	}

	private void dispatch(Delivery letter) {
		if (letter.waits().waitedFor(WaitReason.KEY)) {
			this.lane.parkedRecords().dispatch(letter);
		}
	}

	/** Ends the copy of a letter that stays unresolved in its dead-letter topic. */
	public void drop(Delivery letter) {
		this.lane.settler().interventions().skip(letter, "Superseded");
	}

	/**
	 * Dead-letters the copy of a letter that its job has resolved.
	 * @return {@code false} if the lane has no dead-letter topic
	 */
	public boolean deadLetter(Delivery letter) {
		Destination letters = this.lane.routes().deadLetter(letter);
		if (letters != null) {
			this.lane.settler()
				.interventions()
				.deadLetter(letter, letters,
						"Left out of a merge as superseded, because a later record of its key has finished");
		}
		return letters != null;
	}

}
