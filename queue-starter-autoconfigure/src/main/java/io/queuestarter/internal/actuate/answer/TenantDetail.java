package io.queuestarter.internal.actuate.answer;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.actuate.content.Excerpt;
import io.queuestarter.internal.actuate.content.GroupContents;
import io.queuestarter.internal.actuate.content.TenantNames;
import io.queuestarter.internal.base.names.WrittenRate;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.TenantEndings;
import io.queuestarter.internal.control.commands.TenantPlan;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.pace.TenantDirective;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.TenantState;
import io.queuestarter.internal.view.report.status.TenantStatus;
import io.queuestarter.internal.view.report.verdict.GroupTenants;

/**
 * One tenant in one lane, summed over all instances.
 *
 * @param name value of its header, hidden and masked like any header; empty for records
 * without it, and {@code null} if it could not be read
 * @param exactName whether that is the whole, unmasked name, which commands need
 * @param lane its lane
 * @param state what its records do
 * @param backlog its records that are due and unfinished, including those in flight
 * @param estimated whether that number is rough, because some wait in the log
 * @param atLeast whether it may have further and older records, which no instance has
 * read or reported
 * @param oldest timestamp of the oldest counted record, or {@code null} if unknown
 * @param inFlight its records in flight
 * @param perSecond attempts that it has started per second, lately; {@code null} if
 * unknown
 * @param rate its limit, such as {@code 30/m}; {@code null} if none is known
 * @param rateChanged whether an operator has set that limit
 * @param error class and location of its last exception within ten minutes, or
 * {@code null}
 * @param failed when that was thrown, or {@code null}
 * @param message its message, hidden and masked; {@code null} without an exception, or if
 * only another instance knows it
 * @param stops the ordered partition that its held records stop, or {@code null}
 * @param instances the instances that report it
 * @param actions the actions that are possible, if its name is known; {@code rate} and
 * {@code reset-rate} stand for a change of its limit
 */
public record TenantDetail(@Nullable String name, boolean exactName, String lane, TenantState state, long backlog,
		boolean estimated, boolean atLeast, @Nullable Instant oldest, int inFlight, @Nullable Double perSecond,
		@Nullable String rate, boolean rateChanged, @Nullable String error, @Nullable Instant failed,
		@Nullable String message, @Nullable String stops, List<String> instances, List<String> actions) {

	/**
	 * Describes a tenant.
	 * @param name its full name, or {@code null} if that is hidden or unknown
	 */
	static TenantDetail of(TenantStatus tenant, @Nullable String name, GroupTenants tenants, GroupContents contents) {
		Excerpt shown = TenantNames.shown(name, tenant, contents);
		List<Map.Entry<Report, TenantStatus>> parts = tenants.partsOf(tenant);
		String position = tenant.errorPosition();
		Duration age = tenant.errorAge();
		Instant failed = null;
		String message = null;
		for (Map.Entry<Report, TenantStatus> part : parts) {
			if (position != null && age != null && position.equals(part.getValue().errorPosition())) {
				failed = contents.queue()
					.time()
					.brokerNow()
					.minus(age)
					.minus(part.getKey().age())
					.truncatedTo(ChronoUnit.SECONDS);
				message = contents.message(part.getKey(), position).withEllipsis();
			}
		}
		Double rate = tenant.rate();
		TenantDirective directive = directiveOf(tenant, contents.queue());
		return new TenantDetail(shown.withEllipsis(), name != null && name.equals(shown.text()), tenant.lane(),
				tenant.state(), tenant.backlog(), tenant.isEstimate(), tenants.isLowerBound(tenant), tenant.oldest(),
				tenant.inFlight(), tenant.perSecond(), (rate != null) ? WrittenRate.ofPerSecond(rate).toString() : null,
				directive.rate() != null, tenant.error(), failed, message, tenant.stops(),
				parts.stream().map((part) -> tenants.group().nameOf(part.getKey())).sorted().toList(),
				(name != null) ? actionsOf(tenant, name, directive, contents.queue()) : List.of());
	}

	/** Commands know no tenants if only the key of a circuit breaker shares the slots. */
	private static List<String> actionsOf(TenantStatus tenant, String name, TenantDirective directive, Queue queue) {
		Set<String> lanes = TenantPlan.headersOf(queue).keySet();
		if (!lanes.contains(tenant.lane())) {
			return List.of();
		}
		List<String> actions = new ArrayList<>(List.of(directive.isPaused() ? "resume" : "pause", "rate"));
		if (directive.rate() != null) {
			actions.add("reset-rate");
		}
		TenantEndings endings = QueueControl.of(queue).commands().keyCommands().tenants();
		Command ending = endings.on(Digests.ifLong(name));
		if (ending != null && !endings.isDone(ending)) {
			actions.add("cancel-tenant");
			return actions;
		}
		// Even a tenant without a backlog may have unread or scheduled records.
		if (lanes.stream().allMatch((lane) -> RecordActions.hasDeadLetters(queue, lane))) {
			actions.add("dead-letter-tenant");
		}
		actions.add("skip-tenant");
		return actions;
	}

	private static TenantDirective directiveOf(TenantStatus tenant, Queue queue) {
		return queue.pausesAndLimits()
			.tenants()
			.entrySet()
			.stream()
			.filter((entry) -> TenantStatus.idOf(queue, entry.getKey()).equals(tenant.id()))
			.map(Map.Entry::getValue)
			.findAny()
			.orElse(new TenantDirective(false, null));
	}

}
