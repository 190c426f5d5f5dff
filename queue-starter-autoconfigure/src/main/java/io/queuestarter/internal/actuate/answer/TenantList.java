package io.queuestarter.internal.actuate.answer;

import java.util.List;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.actuate.content.GroupContents;
import io.queuestarter.internal.actuate.content.TenantNames;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.commands.TenantCommand;
import io.queuestarter.internal.control.commands.TenantEndings;
import io.queuestarter.internal.control.commands.TenantPlan;
import io.queuestarter.internal.engine.admission.KeyOutcome;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.EndedCount;
import io.queuestarter.internal.view.report.verdict.Group;
import io.queuestarter.internal.view.report.verdict.GroupTenants;

/**
 * The tenants of a queue, on all instances.
 *
 * @param tenants the worst first; a tenant appears once for each lane
 * @param truncated whether there are further tenants, which can be found by name
 * @param unread number of unfinished records whose tenant is not known yet
 * @param complete whether the tenants of all partitions are reported
 * @param actions the actions that skip or dead-letter the records of a tenant, and are in
 * force or were done within the last minute
 */
public record TenantList(List<TenantDetail> tenants, boolean truncated, long unread, boolean complete,
		List<TenantAction> actions) {

	private static final int MAX_TENANTS = 100;

	public static TenantList worst(GroupContents contents, TenantNames names) {
		GroupTenants all = GroupTenants.of(contents.group(), contents.queue());
		return new TenantList(
				all.worstFirst()
					.stream()
					.limit(MAX_TENANTS)
					.map((tenant) -> TenantDetail.of(tenant, names.find(tenant, contents), all, contents))
					.toList(),
				all.hasUnlisted() || all.worstFirst().size() > MAX_TENANTS, all.unread(), all.isComplete(),
				actionsOf(contents, (tenant) -> true));
	}

	/**
	 * One tenant, even if it has no records.
	 * @param name as a header's value is read, so without spaces and quotes around it
	 */
	public static TenantList named(String name, GroupContents contents) {
		GroupTenants all = GroupTenants.of(contents.group(), contents.queue());
		return new TenantList(
				all.find(contents.queue(), name)
					.stream()
					.map((tenant) -> TenantDetail.of(tenant, name, all, contents))
					.toList(),
				false, all.unread(), all.isComplete(), actionsOf(contents, Digests.ifLong(name)::equals));
	}

	private static List<TenantAction> actionsOf(GroupContents contents, Predicate<String> isShown) {
		Commands commands = QueueControl.of(contents.queue()).commands();
		if (contents.group().problem() == null) {
			commands.refreshIfBehind(contents.group().resultIds());
		}
		return commands.keyCommands()
			.tenants()
			.all()
			.stream()
			.filter((stored) -> isShown.test(TenantCommand.required(stored).tenant()))
			.map((stored) -> TenantAction.of(stored, contents))
			.toList();
	}

	/**
	 * An action that skips or dead-letters the records of a tenant.
	 *
	 * @param id identifies this action
	 * @param tenant its name, hidden and masked like any header; {@code null} if it is so
	 * long that the command has only its digest
	 * @param skips whether the records are skipped, and not dead-lettered
	 * @param by who has started it
	 * @param reason the reason that was given
	 * @param done whether all its records have ended; it is then listed for about a
	 * minute
	 * @param ended number of records that it has skipped or dead-lettered so far, or
	 * {@code null} if that is unknown
	 * @param atLeast whether that number may be too low
	 */
	public record TenantAction(String id, @Nullable String tenant, boolean skips, String by, String reason,
			boolean done, @Nullable Long ended, boolean atLeast) {

		static TenantAction of(Command stored, GroupContents contents) {
			TenantPlan plan = TenantPlan.required(stored);
			EndedCount ended = EndedCount.of(List.of(stored), contents.group());
			return new TenantAction(idOf(stored), TenantNames.shownOfCommand(plan.tenant(), contents).withEllipsis(),
					plan.outcome() == KeyOutcome.SKIP, stored.by(), stored.reason(),
					isDone(contents.queue(), stored, contents.group()), ended.records(), ended.atLeast());
		}

		/** Unlike the id of the command, it does not allow guessing the tenant. */
		public static String idOf(Command stored) {
			return stored.since().toEpochMilli() + "-" + TenantPlan.required(stored).planMillis();
		}

		/** Whether it is done, and each instance has reported its last count since. */
		public static boolean isDone(Queue queue, Command stored, Group group) {
			return QueueControl.of(queue).commands().keyCommands().tenants().isDone(stored) && group.fresh()
				.stream()
				.map((report) -> report.status().commands())
				.filter((commands) -> commands.actions().counts().containsKey(stored.id()))
				.allMatch((commands) -> commands.results()
					.getOrDefault(stored.id(), TenantEndings.DONE) == TenantEndings.DONE);
		}

	}

}
