package io.queuestarter.internal.engine.queue.limits;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * The part of a group's rate that this instance may use. It has the part of its
 * partitions, lends what it does not need, and borrows what others lend.
 * <em>Thread-safe.</em>
 */
/*
 * A loan names its borrower and lasts for a fixed time. The lender does without that part
 * before it tells anybody, and until the time is over. So the parts never add up to more
 * than the rate, whichever reports are late or lost. Only a rebalance can give a lent
 * part to a third instance before its loan has ended.
 */
public final class RateShare {

	private static final long LOAN_NANOS = TimeUnit.SECONDS.toNanos(4);

	/** An instance keeps this much more than it uses. */
	private static final double MARGIN = 1.25;

	/**
	 * It keeps at least this much of its own part, for the first records after a silence.
	 */
	private static final double RESERVE = 0.05;

	@GuardedBy("this")
	private final List<Loan> lent = new ArrayList<>();

	@GuardedBy("this")
	private List<Loan> borrowed = List.of();

	/** What it lent at the last exchange, by instance. */
	@GuardedBy("this")
	private Map<String, Double> offered = Map.of();

	/** Its own part at the last exchange. */
	@GuardedBy("this")
	private double own;

	/** When its own part last changed. */
	@GuardedBy("this")
	private long changedNanos;

	/**
	 * The part that applies now. After a rebalance, its lender may have nothing left to
	 * lend.
	 */
	synchronized double of(double ownNow, long nowNanos) {
		if (this.lent.isEmpty() && this.borrowed.isEmpty()) {
			return ownNow;
		}
		return Math.max(0, ownNow - sum(this.lent, nowNanos))
				+ ((ownNow == this.own) ? sum(this.borrowed, nowNanos) : 0);
	}

	/**
	 * A later loan between two instances replaces an earlier one, but may not have
	 * arrived.
	 */
	private static double sum(List<Loan> loans, long nowNanos) {
		Map<String, Double> parts = new HashMap<>();
		loans.stream()
			.filter((loan) -> loan.holds(nowNanos))
			.forEach((loan) -> parts.merge(loan.instance(), loan.part(), Math::max));
		return parts.values().stream().mapToDouble(Double::doubleValue).sum();
	}

	/** Takes the loans of the others, and decides what to lend them. */
	synchronized Use exchange(String self, double ownNow, double need, List<Peer> peers, long nowNanos) {
		this.borrowed = (ownNow != this.own) ? List.of()
				: peers.stream()
					.map((peer) -> new Loan(peer.instance(), peer.use().loans().getOrDefault(self, 0.0),
							nowNanos - peer.age().toNanos()))
					.toList();
		if (ownNow != this.own) {
			this.changedNanos = nowNanos;
		}
		this.own = ownNow;
		// New partitions have not delivered records yet, so the need is unknown, not
		// small.
		double least = (nowNanos - this.changedNanos < LOAN_NANOS) ? ownNow : ownNow * RESERVE;
		double wanted = (ownNow > 0) ? Math.min(1, Math.max(need * MARGIN, least)) : 0;
		double lacking = peers.stream().mapToDouble((peer) -> peer.use().lack()).sum();
		double spare = Math.min(ownNow - wanted, lacking);
		this.lent.removeIf((loan) -> !loan.holds(nowNanos));
		Map<String, Double> loans = new HashMap<>();
		for (Peer peer : peers) {
			List<Loan> others = this.lent.stream().filter((loan) -> !loan.instance().equals(peer.instance())).toList();
			double part = Math.min(spare * peer.use().lack() / lacking, ownNow - wanted - sum(others, nowNanos));
			if (part > 0) {
				loans.put(peer.instance(), part);
				this.lent.add(new Loan(peer.instance(), part, nowNanos));
			}
		}
		this.offered = loans;
		return new Use(Math.max(0, wanted - ownNow), loans);
	}

	/**
	 * For a borrower, a loan starts when the broker has its report, however long the
	 * write took.
	 */
	synchronized void reported(long nowNanos) {
		this.offered.forEach((instance, part) -> this.lent.add(new Loan(instance, part, nowNanos)));
		this.offered = Map.of();
	}

	/**
	 * What an instance tells the others about a rate. Parts are from 0 to 1.
	 *
	 * @param lack part that it would use beyond its own
	 * @param loans parts that it lends, by instance
	 */
	public record Use(double lack, Map<String, Double> loans) {
	}

	/**
	 * The last report of another instance.
	 *
	 * @param instance its id
	 * @param age time since the report
	 * @param use its content
	 */
	public record Peer(String instance, Duration age, Use use) {
	}

	private record Loan(String instance, double part, long sinceNanos) {

		boolean holds(long nowNanos) {
			return nowNanos - this.sinceNanos < LOAN_NANOS;
		}

	}

}
