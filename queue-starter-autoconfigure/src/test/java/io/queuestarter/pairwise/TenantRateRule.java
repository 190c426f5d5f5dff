package io.queuestarter.pairwise;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

import io.queuestarter.internal.base.names.WrittenRate;

/**
 * The rule that no tenant exceeds {@code dispatch.tenant-rate} in the whole group, judged
 * by the handlers that start. It also tells other rules when a tenant may have waited for
 * that rate.
 */
final class TenantRateRule {

	private static final long WINDOW_MILLIS = 4_000;

	/** A quarter of a second on each of three instances: maintainers/tenants.md. */
	private static final double BURST_SECONDS = 0.75;

	/** One record in each of two lanes on each of three instances. */
	private static final int BURST_RECORDS = 6;

	private final World world;

	private final Rules rules;

	/** The latest starts of each tenant. */
	private final Map<String, Deque<Handler.Run>> starts = new HashMap<>();

	/** When each tenant last had two starts within a second. */
	private final Map<String, Long> lastCrowded = new HashMap<>();

	TenantRateRule(World world, Rules rules) {
		this.world = world;
		this.rules = rules;
	}

	void started(Handler.Run run) {
		String tenant = run.trip().tenant;
		if (!applies()) {
			this.starts.clear();
			return;
		}
		Deque<Handler.Run> latest = latestOf(tenant);
		if (!latest.isEmpty() && latest.getLast().started() > run.started() - 1_000) {
			this.lastCrowded.put(tenant, run.started());
		}
		latest.add(run);
		this.rules.require(latest.size() <= perSecond() * (WINDOW_MILLIS / 1000.0 + BURST_SECONDS) + BURST_RECORDS,
				"Rate of a tenant: %s is one of %d starts in %d ms", run.trip(), latest.size(), WINDOW_MILLIS);
	}

	/** The new instances may have another rate. */
	void deployed() {
		this.starts.clear();
	}

	boolean applies() {
		return this.world.settings.properties().dispatch().tenantRate() != null;
	}

	/**
	 * The last time at which a record of a tenant may have waited for its rate or a busy
	 * service.
	 */
	long lastHeld(String tenant) {
		boolean hasTenants = this.world.settings.properties().dispatch().tenantHeader() != null;
		return Math.max(this.lastCrowded.getOrDefault(tenant, 0L),
				hasTenants ? this.world.busyUntil.getOrDefault(tenant, 0L) : 0);
	}

	/**
	 * Whether a record's tenant has lately started half of what the partitions of its
	 * owner allow: recipes/rate-limited-api.md.
	 */
	boolean isUsedUp(Trip trip) {
		if (!applies()) {
			return false;
		}
		FakeConsumer owner = this.world.kafka.owners.get(trip.source());
		List<FakeConsumer> owners = this.world.sources.stream()
			.flatMap((topic) -> this.world.kafka.partitions(topic).stream())
			.map(this.world.kafka.owners::get)
			.toList();
		double share = (double) owners.stream().filter((each) -> each == owner).count() / owners.size();
		long count = latestOf(trip.tenant).stream().filter((run) -> run.instance().member == owner).count();
		return count >= Math.max(1, (int) (perSecond() * share * WINDOW_MILLIS / 1000 / 2));
	}

	private double perSecond() {
		return WrittenRate.parse(this.world.settings.properties().dispatch().tenantRate()).perSecond();
	}

	private Deque<Handler.Run> latestOf(String tenant) {
		Deque<Handler.Run> latest = this.starts.computeIfAbsent(tenant, (same) -> new ArrayDeque<>());
		latest.removeIf((run) -> run.started() <= this.world.millis() - WINDOW_MILLIS);
		return latest;
	}

}
