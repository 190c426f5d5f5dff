package io.queuestarter.internal.view.report.verdict;

import java.util.Collections;
import java.util.Comparator;
import java.util.List;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.Status;

/**
 * The summary of a queue for operators, over all instances that still report.
 *
 * @param verdict whether the queue is well
 * @param instances number of these instances
 * @param complete whether their reports cover all source partitions
 * @param age age of the oldest report
 * @param load the sums of their record counts
 * @param deadLetters unresolved dead letters by the latest count of any instance, or
 * {@code null} without a count
 * @param problem why reports may be missing, or {@code null}
 */
public record GroupSummary(Verdict verdict, int instances, boolean complete, String age, Status.Load load,
		@Nullable Long deadLetters, @Nullable String problem) {

	/** A summary whose verdict names no tenant. */
	public static GroupSummary of(Group group, Queue queue) {
		return of(queue, new TenantVerdict(GroupTenants.of(group, queue), (tenant) -> null));
	}

	public static GroupSummary of(Queue queue, TenantVerdict tenants) {
		Group group = tenants.tenants().group();
		// A pattern matches only topics that exist, and dead letters need not come.
		List<String> namedTopics = (queue.topics().hasPattern() || queue.settings().readsLetters()) ? List.of()
				: queue.topics().subscription();
		List<Report> fresh = group.fresh();
		Status.Load load = group.load();
		Long deadLetters = fresh.stream()
			.filter((report) -> report.status().deadLetters() != null)
			.min(Comparator.comparing((Report report) -> report.age().plus(report.status().deadLettersAge())))
			.map((report) -> report.status().deadLetters())
			.orElse(null);
		boolean hasRate = queue.engines().stream().anyMatch((lane) -> lane.limits().rate().applies())
				|| fresh.stream().anyMatch((report) -> !report.status().rates().isEmpty());
		return new GroupSummary(
				Verdict.of(group, load, QueueControl.of(queue).commands().pauses(), tenants, deadLetters, namedTopics,
						hasRate, queue.settings().properties().isOrdered()),
				fresh.size(), group.isComplete(),
				Collections.max(fresh, Comparator.comparing(Report::age)).age().toString(), load, deadLetters,
				group.problem());
	}

	public GroupSummary with(Verdict other) {
		return new GroupSummary(other, this.instances, this.complete, this.age, this.load, this.deadLetters,
				this.problem);
	}

}
