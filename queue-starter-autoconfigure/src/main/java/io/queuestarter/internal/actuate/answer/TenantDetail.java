package io.queuestarter.internal.actuate.answer;

import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.content.Excerpt;
import io.queuestarter.internal.engine.dispatch.TenantLoad;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.TenantStatus;
import io.queuestarter.internal.view.report.verdict.Group;

/**
 * The load of one tenant, summed over all instances. Their reports contain only a hash of
 * each tenant's name, so the name can be shown only if this instance knows the tenant,
 * too.
 *
 * @param name value of its header, hidden and masked like any header; empty for records
 * without it, and {@code null} if only other instances know it
 * @param lane its lane
 * @param inFlight its records in flight
 * @param instances the instances that report it
 */
public record TenantDetail(@Nullable String name, String lane, int inFlight, List<String> instances) {

	private static final int MAX_TENANTS = 5;

	/** The tenants with most slots. */
	public static List<TenantDetail> largest(Queue queue, Group group, ContentView contents) {
		Map<Key, TenantDetail> sums = new LinkedHashMap<>();
		for (Report report : group.fresh()) {
			for (TenantStatus tenant : report.status().tenants()) {
				sums.merge(new Key(tenant.lane(), tenant.id()),
						new TenantDetail(null, tenant.lane(), tenant.inFlight(), List.of(group.nameOf(report))),
						TenantDetail::plus);
			}
		}
		Map<Key, Supplier<Excerpt>> names = names(queue, contents);
		Excerpt unknown = contents.shown() ? Excerpt.NOTHING : Excerpt.HIDDEN;
		return sums.entrySet()
			.stream()
			.sorted(Comparator.comparingInt((sum) -> -sum.getValue().inFlight))
			.limit(MAX_TENANTS)
			.map((sum) -> sum.getValue().named(names.getOrDefault(sum.getKey(), () -> unknown).get()))
			.toList();
	}

	private static Map<Key, Supplier<Excerpt>> names(Queue queue, ContentView contents) {
		Map<Key, Supplier<Excerpt>> names = new HashMap<>();
		for (LaneEngine lane : queue.engines()) {
			String part = "header:" + lane.settings().properties().sharingHeader();
			for (TenantLoad tenant : contents.shown() ? lane.dispatcher().tenants() : List.<TenantLoad>of()) {
				names.put(new Key(lane.lane(), TenantStatus.idOf(queue, tenant.name())),
						() -> contents.of(part, tenant.name()));
			}
			// Records without the header are always shown as such. That reveals nothing,
			// and may point to a misspelt setting.
			names.put(new Key(lane.lane(), TenantStatus.idOf(queue, "")), () -> new Excerpt("", null, false));
		}
		return names;
	}

	private TenantDetail named(Excerpt shown) {
		return new TenantDetail(shown.text(), this.lane, this.inFlight, this.instances);
	}

	private TenantDetail plus(TenantDetail other) {
		return new TenantDetail(this.name, this.lane, this.inFlight + other.inFlight,
				Stream.concat(this.instances.stream(), other.instances.stream()).sorted().toList());
	}

	private record Key(String lane, String id) {

	}

}
