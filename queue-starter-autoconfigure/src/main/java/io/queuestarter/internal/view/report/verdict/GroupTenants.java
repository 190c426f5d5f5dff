package io.queuestarter.internal.view.report.verdict;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import io.queuestarter.internal.engine.pace.TenantHold;
import io.queuestarter.internal.engine.pace.TenantPace;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.TenantState;
import io.queuestarter.internal.view.report.status.TenantStatus;
import io.queuestarter.internal.view.report.status.Tenants;

/**
 * The tenants of a queue, summed over the instances that still report.
 *
 * @param worstFirst the tenants that a report lists or a command names, once for each of
 * their lanes
 */
public record GroupTenants(Group group, List<TenantStatus> worstFirst) {

	public static GroupTenants of(Group group, Queue queue) {
		Map<List<String>, TenantStatus> sums = new LinkedHashMap<>();
		reported(group).flatMap((tenants) -> tenants.listed().stream())
			.forEach((tenant) -> sums.merge(List.of(tenant.id(), tenant.lane()), tenant, TenantStatus::plus));
		List<TenantStatus> all = new ArrayList<>(sums.values());
		Set<String> listed = all.stream().map(TenantStatus::id).collect(Collectors.toSet());
		queue.pausesAndLimits()
			.tenants()
			.keySet()
			.stream()
			.filter((name) -> !listed.contains(TenantStatus.idOf(queue, name)))
			.forEach((name) -> all.add(unlisted(group, queue, name)));
		all.sort(TenantStatus.WORST_FIRST);
		return new GroupTenants(group, all);
	}

	/** The tenant with a name, in each lane in which it has records. Never empty. */
	public List<TenantStatus> find(Queue queue, String name) {
		String id = TenantStatus.idOf(queue, name);
		List<TenantStatus> found = this.worstFirst.stream().filter((tenant) -> tenant.id().equals(id)).toList();
		return found.isEmpty() ? List.of(unlisted(this.group, queue, name)) : found;
	}

	/** Describes a tenant that no report lists. */
	private static TenantStatus unlisted(Group group, Queue queue, String name) {
		String id = TenantStatus.idOf(queue, name);
		LaneEngine lane = queue.engines()
			.stream()
			.filter((engine) -> engine.lane().equals(queue.settings().lanes().defaultLane()))
			.findAny()
			.orElse(queue.engines().getFirst());
		TenantPace pace = lane.paceOf(name);
		boolean isIdle = group.isComplete() && reported(group).allMatch((tenants) -> tenants.covers(id));
		TenantState state = (pace.hold() == TenantHold.PAUSE) ? TenantState.PAUSED
				: (pace.hold() == TenantHold.ZERO_RATE) ? TenantState.ZERO_RATE
						: isIdle ? TenantState.IDLE : TenantState.UNKNOWN;
		return TenantStatus.empty(id, lane.lane(), state, pace.rate());
	}

	private static Stream<Tenants> reported(Group group) {
		return group.fresh().stream().map((report) -> report.status().tenants());
	}

	/** Whether the tenants of each partition are reported. */
	public boolean isComplete() {
		return this.group.isComplete();
	}

	/** Whether some instance has more tenants than it lists. */
	public boolean hasUnlisted() {
		return reported(this.group).anyMatch((tenants) -> tenants.unlisted() > 0);
	}

	/** Whether tenants that are in trouble may be missing. */
	boolean isTroubleCut() {
		return reported(this.group).anyMatch(Tenants::isTroubleCut);
	}

	/** The backlog of the listed tenants that are in one of the states. */
	long backlogIn(TenantState... states) {
		return this.worstFirst.stream()
			.filter((tenant) -> List.of(states).contains(tenant.state()))
			.mapToLong(TenantStatus::backlog)
			.sum();
	}

	/** Number of unfinished records whose tenant no instance knows yet. */
	public long unread() {
		return reported(this.group).mapToLong(Tenants::unread).sum();
	}

	/** Whether a tenant may have further records than the reports count for it. */
	public boolean isLowerBound(TenantStatus tenant) {
		return !isComplete() || unread() > 0 || reported(this.group).anyMatch((tenants) -> tenants.unlistedRecords() > 0
				&& !tenants.answered().contains(tenant.id()) && partOf(tenant, tenants).isEmpty());
	}

	/** The reports that list a tenant, each with its part. */
	public List<Map.Entry<Report, TenantStatus>> partsOf(TenantStatus tenant) {
		return this.group.fresh()
			.stream()
			.flatMap((report) -> partOf(tenant, report.status().tenants()).map((part) -> Map.entry(report, part))
				.stream())
			.toList();
	}

	private static Optional<TenantStatus> partOf(TenantStatus tenant, Tenants of) {
		return of.listed()
			.stream()
			.filter((part) -> part.id().equals(tenant.id()) && part.lane().equals(tenant.lane()))
			.findAny();
	}

}
