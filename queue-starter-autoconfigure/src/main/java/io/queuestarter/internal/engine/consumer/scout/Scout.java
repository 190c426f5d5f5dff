package io.queuestarter.internal.engine.consumer.scout;

import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.consumer.intake.Intake;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.reread.Pass;

/**
 * Reads the log ahead of one range's window, up to the first record that could start. It
 * keeps no record, and reads each only once. <em>Consumer thread only.</em>
 */
final class Scout implements Pass {

	/**
	 * Limits memory. The search rests while so many tenants that it has passed cannot
	 * start, such as those with a rate of zero.
	 */
	private static final int MAX_TENANTS = 1_000;

	private final PartitionRange range;

	private final Intake intake;

	private final List<Lane> lanes;

	/**
	 * The last offset of each tenant that it has passed, because any of them may resume.
	 */
	private final Map<Tenant, Long> seen = new HashMap<>();

	/** The offset of a record that could start, or -1. */
	private long found = -1;

	/** All records before this offset have been seen, or have entered the window. */
	private long position;

	/** Where the log was last known to end. */
	private long logEnd;

	Scout(PartitionRange range, Intake intake, List<Lane> lanes) {
		this.range = range;
		this.intake = intake;
		this.lanes = lanes;
	}

	/** Judges the tenants anew, because they may have failed or resumed. */
	void review() {
		this.seen.values().removeIf((offset) -> offset < this.range.ledger().next());
		this.found = this.seen.entrySet()
			.stream()
			.filter((entry) -> mayStart(entry.getKey()))
			.mapToLong(Map.Entry::getValue)
			.max()
			.orElse(-1);
	}

	private boolean mayStart(Tenant tenant) {
		Lane lane = this.lanes.get(tenant.lane());
		return tenant.isOfPausedLane() ? !lane.isPaused() : lane.letsStart(tenant.name());
	}

	/** Whether a record that could start has not entered the window yet. */
	boolean hasFound() {
		return this.found >= 0 && this.found >= this.range.ledger().next();
	}

	/** Whether it has searched all that the log is known to have. */
	boolean needsLogEnd() {
		return isNeeded() && next() >= this.logEnd && next() < this.range.end();
	}

	void setLogEnd(long offset) {
		this.logEnd = offset;
	}

	private boolean isNeeded() {
		return !hasFound() && this.seen.size() < MAX_TENANTS && this.range.ledger().next() >= 0
				&& this.range.window().isSoonFull() && !this.range.ranges().isRevoked()
				&& !this.range.queues().isPaused();
	}

	private long next() {
		return Math.max(this.position, this.range.ledger().next());
	}

	@Override
	public PartitionRange range() {
		return this.range;
	}

	@Override
	public long position() {
		return (next() < Math.min(this.logEnd, this.range.end()) && isNeeded()) ? next() : OVER;
	}

	@Override
	public void read(long from, Deque<ConsumerRecord<byte[], byte[]>> records, long end, long nowNanos) {
		while (!records.isEmpty() && records.element().offset() < this.range.end() && !hasFound()) {
			see(records.remove());
		}
		this.position = records.isEmpty() ? end : records.element().offset();
	}

	private void see(ConsumerRecord<byte[], byte[]> record) {
		RecordContext context = this.intake.contextOf(record, this.range.role());
		if (context.isServed()) {
			Lane lane = this.lanes.get(context.index());
			boolean isPaused = lane.isPaused();
			Tenant tenant = new Tenant(context.index(), isPaused,
					isPaused ? "" : Digests.ifLong(lane.tenantOf(record)));
			this.seen.put(tenant, record.offset());
			if (mayStart(tenant)) {
				this.found = record.offset();
			}
		}
	}

	/** The partition's own reader reports the loss. */
	@Override
	public void deleted(long from, long logStart) {
	}

	@Override
	public void truncated(long offset) {
		this.position = offset;
		this.logEnd = 0;
	}

	/**
	 * A tenant of a lane.
	 *
	 * @param isOfPausedLane whether it stands for all tenants of a lane that was paused
	 * for all
	 */
	private record Tenant(int lane, boolean isOfPausedLane, String name) {
	}

}
