package io.queuestarter.internal.view.report.verdict;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.view.report.status.TenantState;
import io.queuestarter.internal.view.report.status.TenantStatus;

/**
 * The part of a {@link Verdict} on tenants that are paused, or that stop an ordered
 * partition. Users who may not see the tenants' names get their number, and the same
 * level.
 *
 * @param names returns a tenant's name, or null if it is hidden or unknown
 */
public record TenantVerdict(GroupTenants tenants, Function<TenantStatus, @Nullable String> names) {

	private static final int MAX_NAMES = 5;

	/** Returns nothing if no tenant is paused or stops a partition. */
	Stream<Verdict> verdict() {
		Optional<TenantStatus> stopping = this.tenants.worstFirst()
			.stream()
			.filter((tenant) -> tenant.stops() != null)
			.findFirst();
		String text = Stream
			.of(stopping.map(this::stops), paused(TenantState.PAUSED, "by an operator"),
					paused(TenantState.ZERO_RATE, "by a rate of zero"), paused(TenantState.DOWN, "by an outage"))
			.flatMap(Optional::stream)
			.collect(Collectors.joining(" "));
		return text.isEmpty() ? Stream.empty()
				: Stream.of(new Verdict(stopping.isPresent() ? Verdict.Level.BAD : Verdict.Level.WAITING, text, null));
	}

	private String stops(TenantStatus tenant) {
		String name = quoted(tenant);
		return tenant.stops() + " has stopped for all tenants, because "
				+ ((name != null) ? "tenant " + name : "a tenant") + " is held, and "
				+ (tenant.sharesKeys() ? "other tenants share its keys" : "cannot be deferred")
				+ ". Let it run, or use the action dead-letter-tenant or skip-tenant.";
	}

	private Optional<String> paused(TenantState state, String cause) {
		Set<String> ids = new HashSet<>();
		List<TenantStatus> paused = this.tenants.worstFirst()
			.stream()
			.filter((tenant) -> tenant.state() == state && ids.add(tenant.id()))
			.toList();
		if (paused.isEmpty()) {
			return Optional.empty();
		}
		// This instance knows all commands of operators.
		String atLeast = (state != TenantState.PAUSED && this.tenants.isTroubleCut()) ? "at least " : "";
		List<String> parts = new ArrayList<>();
		paused.stream().limit(MAX_NAMES).flatMap((tenant) -> Stream.ofNullable(quoted(tenant))).forEach(parts::add);
		boolean hasNames = !parts.isEmpty();
		if (parts.size() < paused.size()) {
			parts.add(atLeast + String.format(Locale.ROOT, "%,d more", paused.size() - parts.size()));
		}
		String subject = !hasNames ? StringUtils.capitalize(atLeast + Verdict.count(paused.size(), "tenant"))
				: (parts.size() == 1) ? "Tenant " + parts.getFirst() : "Tenants "
						+ String.join(", ", parts.subList(0, parts.size() - 1)) + " and " + parts.getLast();
		return Optional.of(subject + ((paused.size() == 1) ? " is paused " : " are paused ") + cause + ".");
	}

	private @Nullable String quoted(TenantStatus tenant) {
		String name = this.names.apply(tenant);
		if (name == null) {
			return null;
		}
		return name.isEmpty() ? "(without the header)" : "'" + name + "'";
	}

}
