package io.queuestarter.internal.engine.pace;

import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

import io.queuestarter.internal.engine.pace.TenantLoans.Peer;

/**
 * The part of each tenant's rate that this instance may use. That is its share of the
 * partitions, changed by loans. A tenant has a {@link RateShare} only while some instance
 * lacks a part of its rate. An instance that has no record of the tenant lends all its
 * part. The lock of the {@link TenantRates} guards all state.
 * <p>
 * Reports are bounded. What is left out of them is not borrowed, so that a tenant may get
 * less than its rate, but never more.
 */
final class TenantShares {

	/** The number of tenants for which an instance can borrow. */
	static final int MAX_LACKS = 1_000;

	static final int MAX_LOANS = 5_000;

	/** Reports have this many steps between 0 and 1. */
	private static final double PRECISION = 10_000;

	/** By the key of the tenant. */
	private final Map<String, RateShare> shares = new HashMap<>();

	/** The own part at the last exchange. */
	private double own;

	private long ownChangedNanos;

	double partOf(String key, double ownNow, long nowNanos) {
		RateShare share = this.shares.get(key);
		return (share != null) ? share.currentPart(ownNow, nowNanos) : ownNow;
	}

	/**
	 * Borrows and lends, and returns what to report.
	 * @param self id of this instance
	 * @param needs the part of its rate that each active tenant has lately needed here
	 */
	TenantLoans exchange(String self, double ownNow, Map<String, Double> needs, List<Peer> peers, long nowNanos) {
		double ownBefore = this.own;
		long changedBefore = this.ownChangedNanos;
		this.ownChangedNanos = (ownNow != this.own) ? nowNanos : this.ownChangedNanos;
		this.own = ownNow;
		Set<String> wanted = new LinkedHashSet<>();
		// The order is the same each time, so that a tenant keeps its loans.
		needs.entrySet()
			.stream()
			.filter((need) -> RateShare.isLacking(ownNow, need.getValue()))
			.sorted(Map.Entry.<String, Double>comparingByValue(Comparator.reverseOrder())
				.thenComparing(Map.Entry.comparingByKey()))
			.limit(MAX_LACKS)
			.forEach((need) -> wanted.add(need.getKey()));
		Set<String> borrowing = new HashSet<>(wanted);
		peers.forEach((peer) -> wanted.addAll(peer.report().lacks().keySet()));
		this.shares.entrySet()
			.removeIf((share) -> !wanted.contains(share.getKey()) && !share.getValue().hasLoans(nowNanos));
		Map<String, Double> lacks = new TreeMap<>();
		Map<String, Map<String, Double>> loans = new TreeMap<>();
		int lent = 0;
		for (String key : wanted) {
			RateShare.Use use = this.shares.computeIfAbsent(key, (same) -> new RateShare(ownBefore, changedBefore))
				.exchange(self, ownNow, needs.getOrDefault(key, RateShare.NO_RECORDS), peersOf(key, self, peers),
						nowNanos);
			if (borrowing.contains(key)) {
				lacks.put(key, rounded(use.lack()));
			}
			lent += use.loans().size();
			if (lent <= MAX_LOANS) {
				use.loans()
					.forEach(
							(to, part) -> loans.computeIfAbsent(to, (same) -> new TreeMap<>()).put(key, rounded(part)));
			}
		}
		return new TenantLoans(lacks, loans);
	}

	/** The peers that lack a part of a tenant's rate, or lend one to this instance. */
	private static List<RateShare.Peer> peersOf(String key, String self, List<Peer> peers) {
		return peers.stream().<RateShare.Peer>mapMulti((peer, concerned) -> {
			double lack = peer.report().lacks().getOrDefault(key, 0.0);
			double loan = peer.report().loans().getOrDefault(self, Map.of()).getOrDefault(key, 0.0);
			if (lack > 0 || loan > 0) {
				concerned.accept(
						new RateShare.Peer(peer.instance(), peer.age(), new RateShare.Use(lack, Map.of(self, loan))));
			}
		}).toList();
	}

	private static double rounded(double part) {
		return Math.floor(part * PRECISION) / PRECISION;
	}

	void reported(long nowNanos) {
		this.shares.values().forEach((share) -> share.reported(nowNanos));
	}

}
