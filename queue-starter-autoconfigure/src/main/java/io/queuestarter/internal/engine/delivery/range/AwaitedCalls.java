package io.queuestarter.internal.engine.delivery.range;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.ledger.HandoverMark;

/**
 * The new owner's side of a handover, in which a partition has moved here while slow
 * handler calls continue on a former owner (ADR 15). The former owner writes notices that
 * list its running and settled records. Its last commit has a {@link HandoverMark} with
 * the position of the first notice and the highest offset concerned.
 * <p>
 * A record that is listed as running is parked: it waits in memory without a slot. A
 * record that is listed as settled is settled here without a call. All other records run,
 * so a lost notice can repeat a record, but never lose one. <em>Thread-safe.</em>
 */
public final class AwaitedCalls implements RecordHolder {

	/** After this time without a notice, a former owner counts as dead. */
	public static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(10);

	private final HandoverMark mark;

	private final String topicId;

	private final long startNanos;

	/** Position of the next notice. */
	@GuardedBy("this")
	private long position;

	/**
	 * Whether the notices were read, or reading them has timed out. Until then, any
	 * record up to the mark's offset may be running.
	 */
	@GuardedBy("this")
	private boolean areNoticesKnown;

	/** The handovers that still have calls of this partition, by their id. */
	@GuardedBy("this")
	private final Map<String, Running> running = new HashMap<>();

	/** Names of the records that former owners have settled. */
	@GuardedBy("this")
	private final Set<String> settled = new HashSet<>();

	@GuardedBy("this")
	private final Map<Delivery, Parked> parked = new LinkedHashMap<>();

	/** Actions that run before a record is repeated here, by offset. */
	@GuardedBy("this")
	private final Map<Long, Runnable> beforeRepeat = new HashMap<>();

	/** The start of the names of this partition's records. */
	private final String prefix;

	public AwaitedCalls(HandoverMark mark, String topicId, int partition, long nowNanos) {
		this.mark = mark;
		this.topicId = topicId;
		this.prefix = topicId + "/" + partition + "/";
		this.position = mark.position();
		this.startNanos = nowNanos;
	}

	public HandoverMark mark() {
		return this.mark;
	}

	/**
	 * Whether a former owner may still run a record, or has settled it. Such a record
	 * must not be moved, because its copy in another topic would not wait for that
	 * result.
	 */
	public boolean covers(Delivery delivery) {
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		return delivery.offset() <= this.mark.lastOffset() && record != null
				&& isListed(HandoverNotice.nameOf(this.topicId, record));
	}

	private synchronized boolean isListed(String name) {
		return this.settled.contains(name) || mayBeRunning(name);
	}

	@GuardedBy("this")
	private boolean mayBeRunning(String name) {
		return !this.areNoticesKnown
				|| this.running.values().stream().anyMatch((calls) -> calls.names().contains(name));
	}

	/**
	 * Sets an action that runs if a record for which {@link #covers} was true starts here
	 * after all. Only then is the record counted as redelivered.
	 */
	public synchronized void beforeRepeat(Delivery delivery, Runnable action) {
		this.beforeRepeat.put(delivery.offset(), action);
	}

	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		if (delivery.offset() > this.mark.lastOffset()) {
			return true;
		}
		String name = HandoverNotice.nameOf(this.topicId, request.record());
		synchronized (this) {
			if (!isListed(name)) {
				Optional.ofNullable(this.beforeRepeat.remove(delivery.offset())).ifPresent(Runnable::run);
				return true;
			}
			if (!this.settled.contains(name)) {
				if (delivery.park(DeliveryState.QUEUED, WaitReason.HANDOVER, Delivery.NOT_KNOWN)) {
					this.parked.put(delivery, new Parked(name, request.dispatch()));
				}
				return false;
			}
		}
		delivery.settle(DeliveryState.QUEUED);
		return false;
	}

	/** Position of the next notice to read, in the log that the instances share. */
	public synchronized long position() {
		return this.position;
	}

	/**
	 * Applies the notices from {@link #position()} on. The next read starts at {@code
	 * end}.
	 */
	public synchronized void add(NavigableMap<Long, HandoverNotice> notices, long end, long nowNanos) {
		this.areNoticesKnown = true;
		for (HandoverNotice notice : notices.tailMap(this.position).values()) {
			this.settled.addAll(ofThisPartition(notice.settled()));
			this.running.put(notice.id(), new Running(ofThisPartition(notice.running()), nowNanos));
		}
		this.position = Math.max(this.position, end);
		this.running.values().removeIf((calls) -> calls.names().isEmpty());
	}

	private Set<String> ofThisPartition(List<String> names) {
		return names.stream().filter((name) -> name.startsWith(this.prefix)).collect(Collectors.toSet());
	}

	/**
	 * Stops waiting for former owners of which no notice was read for ten seconds, and
	 * returns whether there were any.
	 */
	public synchronized boolean expireSilentOwners(long nowNanos) {
		boolean isUnreadable = !this.areNoticesKnown && nowNanos - this.startNanos >= SILENCE_NANOS;
		this.areNoticesKnown |= isUnreadable;
		return this.running.values().removeIf((calls) -> nowNanos - calls.readNanos() >= SILENCE_NANOS) || isUnreadable;
	}

	/** Settles or dispatches the records whose wait is over. */
	public void endWaits() {
		takeDue().forEach(Runnable::run);
	}

	private synchronized List<Runnable> takeDue() {
		List<Runnable> due = new ArrayList<>();
		for (Delivery delivery : List.copyOf(this.parked.keySet())) {
			Parked wait = Objects.requireNonNull(this.parked.get(delivery));
			boolean isSettled = this.settled.contains(wait.name());
			if (isSettled || !mayBeRunning(wait.name())) {
				this.parked.remove(delivery);
				due.add(isSettled ? () -> delivery.settle(DeliveryState.WAITING)
						: () -> wait.dispatch().accept(delivery));
			}
		}
		return due;
	}

	public synchronized boolean needsNotices() {
		return !this.areNoticesKnown || !this.running.isEmpty();
	}

	/**
	 * The running records in the latest notice of one handover, and when that notice was
	 * read.
	 */
	private record Running(Set<String> names, long readNanos) {
	}

	private record Parked(String name, Consumer<Delivery> dispatch) {
	}

}
