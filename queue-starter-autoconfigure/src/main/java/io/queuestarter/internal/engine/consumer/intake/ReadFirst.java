package io.queuestarter.internal.engine.consumer.intake;

import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import io.queuestarter.internal.engine.consumer.client.Positions;

/**
 * With {@code ordering = "latest"}, lets a partition start only a few records while it
 * reads a backlog, because the unread records would supersede most calls (ADR 22). That
 * lasts for two seconds, and then as long as most records that are read supersede
 * another. It ends when memory is full. <em>Consumer thread only.</em>
 */
public final class ReadFirst {

	/** Fewer unread records are no backlog. */
	private static final long MIN_UNREAD = 1_000;

	private static final long ON_TRUST_NANOS = TimeUnit.SECONDS.toNanos(2);

	private static final long PERIOD_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

	private final FetchFlowControl flowControl;

	private final Positions positions;

	private final Map<RangeReader, Backlog> backlogs = new HashMap<>();

	public ReadFirst(FetchFlowControl flowControl, Positions positions) {
		this.flowControl = flowControl;
		this.positions = positions;
	}

	/** Call it before polled records are admitted. */
	public void update(long nowNanos) {
		if (!this.backlogs.isEmpty()) {
			this.backlogs.keySet().removeIf((reader) -> this.flowControl.reader(reader.id()) != reader);
		}
		for (RangeReader reader : this.flowControl.busy()) {
			if (reader.range().queues().supersede() && reader.usesQueueBuffer()) {
				reader.range().queues().yieldToOthers(readsFirst(reader, nowNanos));
			}
		}
	}

	private boolean readsFirst(RangeReader reader, long nowNanos) {
		if (this.positions.lagOr(0, reader.id()) < MIN_UNREAD) {
			this.backlogs.remove(reader);
			return false;
		}
		Backlog backlog = this.backlogs.computeIfAbsent(reader, (same) -> new Backlog(reader, nowNanos));
		return backlog.isWorthReading(nowNanos) && !this.flowControl.isPaused(reader);
	}

	private static final class Backlog {

		private final RangeReader reader;

		private final long sinceNanos;

		private long periodNanos;

		private long read;

		private long superseded;

		private boolean supersedesMost;

		Backlog(RangeReader reader, long nowNanos) {
			this.reader = reader;
			this.sinceNanos = nowNanos;
			beginPeriod(nowNanos);
		}

		private void beginPeriod(long nowNanos) {
			this.periodNanos = nowNanos;
			this.read = this.reader.ledger().next();
			this.superseded = this.reader.range().superseded().sum();
		}

		boolean isWorthReading(long nowNanos) {
			if (nowNanos - this.periodNanos >= PERIOD_NANOS) {
				this.supersedesMost = 2
						* (this.reader.range().superseded().sum() - this.superseded) > this.reader.ledger().next()
								- this.read;
				beginPeriod(nowNanos);
			}
			return this.supersedesMost || nowNanos - this.sinceNanos < ON_TRUST_NANOS;
		}

	}

}
