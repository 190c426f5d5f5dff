package io.queuestarter.internal.engine.pace;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * The part of a group-wide rate limit that this instance may use, from 0 to 1. Its own
 * part is its share of the partitions. Through the reports between instances, it lends
 * what it does not need, and borrows what others lend.
 * <p>
 * For example, two instances own 0.5 each. If the first needs only 0.2, it keeps 0.25 and
 * lends 0.25, so the second may use 0.75. <em>Thread-safe.</em>
 */
/*
 * A loan names its borrower and lasts for a fixed time. The lender stops using that part
 * before it reports the loan, and until the time is over. So the parts never add up to
 * more than the rate, whichever reports are late or lost. Only a rebalance can give a
 * lent part to a third instance before its loan has ended.
 */
public final class RateShare {

	/** The need of an instance that keeps no reserve, because it expects no record. */
	static final double NO_RECORDS = -1;

	private static final long LOAN_NANOS = TimeUnit.SECONDS.toNanos(4);

	/** An instance keeps 25% more than it uses. */
	private static final double MARGIN = 1.25;

	/**
	 * An instance keeps at least 5% of its own part, for the first records after an idle
	 * time.
	 */
	private static final double RESERVE = 0.05;

	@GuardedBy("this")
	private final List<Loan> lent = new ArrayList<>();

	@GuardedBy("this")
	private List<Loan> borrowed = List.of();

	/** What this instance lent at the last exchange, by borrower. */
	@GuardedBy("this")
	private Map<String, Double> offered = Map.of();

	/** The own part of this instance at the last exchange. */
	@GuardedBy("this")
	private double own;

	/** When the own part last changed. */
	@GuardedBy("this")
	private long changedNanos;

	public RateShare() {
		this(0, 0);
	}

	/** Creates a share of an instance that has had its own part since some time. */
	RateShare(double own, long changedNanos) {
		this.own = own;
		this.changedNanos = changedNanos;
	}

	/** Whether an instance with that need would borrow. */
	static boolean isLacking(double own, double need) {
		return own > 0 && Math.min(1, need * MARGIN) > own;
	}

	/** Whether anything is still lent or borrowed. */
	synchronized boolean hasLoans(long nowNanos) {
		return sum(this.lent, nowNanos) + sum(this.borrowed, nowNanos) > 0;
	}

	/**
	 * The part that applies now: the own part, minus what is lent, plus what is borrowed.
	 * Borrowed parts do not count if a rebalance has changed the own part, because the
	 * lender may have nothing left to lend.
	 */
	public synchronized double currentPart(double ownNow, long nowNanos) {
		if (this.lent.isEmpty() && this.borrowed.isEmpty()) {
			return ownNow;
		}
		return Math.max(0, ownNow - sum(this.lent, nowNanos))
				+ ((ownNow == this.own) ? sum(this.borrowed, nowNanos) : 0);
	}

	/**
	 * Adds up the largest active loan of each instance. A later loan between two
	 * instances replaces an earlier loan, but its report may not have arrived.
	 */
	private static double sum(List<Loan> loans, long nowNanos) {
		Map<String, Double> parts = new HashMap<>();
		loans.stream()
			.filter((loan) -> loan.isActive(nowNanos))
			.forEach((loan) -> parts.merge(loan.instance(), loan.part(), Math::max));
		return parts.values().stream().mapToDouble(Double::doubleValue).sum();
	}

	/**
	 * Takes the loans of the other instances, and lends them the spare part in proportion
	 * to what they lack. Returns what to report to them.
	 * @param self id of this instance
	 * @param ownNow its current share of the partitions
	 * @param need the part of the whole rate that it has lately needed
	 */
	public synchronized Use exchange(String self, double ownNow, double need, List<Peer> peers, long nowNanos) {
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
		double reserve = (need != NO_RECORDS) ? ownNow * RESERVE : 0;
		double minPart = (nowNanos - this.changedNanos < LOAN_NANOS) ? ownNow : reserve;
		double wanted = (ownNow > 0) ? Math.min(1, Math.max(need * MARGIN, minPart)) : 0;
		double lacking = peers.stream().mapToDouble((peer) -> peer.use().lack()).sum();
		double spare = Math.min(ownNow - wanted, lacking);
		this.lent.removeIf((loan) -> !loan.isActive(nowNanos));
		Map<String, Double> loans = new HashMap<>();
		// A peer gets at most what the active loans to other peers leave over, because a
		// loan cannot be recalled.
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
	 * Renews the offered loans once the broker has stored the report. A borrower counts
	 * the time of a loan from then, however long the write took.
	 */
	public synchronized void reported(long nowNanos) {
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

		boolean isActive(long nowNanos) {
			return nowNanos - this.sinceNanos < LOAN_NANOS;
		}

	}

}
