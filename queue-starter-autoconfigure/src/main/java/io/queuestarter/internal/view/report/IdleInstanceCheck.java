package io.queuestarter.internal.view.report;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.view.report.verdict.Group;

/**
 * Reports the finding {@code TOO_FEW_PARTITIONS} if records of a queue wait for a slot
 * while some instances are idle, because there are more instances than partitions. It
 * counts the instances by their reports, which it reads only for queues that are short of
 * slots. <em>Confined to its task.</em>
 */
public final class IdleInstanceCheck {

	private final Reports reports;

	/**
	 * The queues that had idle instances at the last check. A finding needs two checks in
	 * a row, because a single check may fall into a burst or a deployment.
	 */
	private Set<Queue> foundLastTime = Set.of();

	public IdleInstanceCheck(Reports reports) {
		this.reports = reports;
	}

	/**
	 * Runs one check. It sets or clears the finding only for the queues that the previous
	 * check has found.
	 */
	public void check() {
		List<Queue> behind = this.reports.queues()
			.stream()
			.filter((queue) -> queue.figures().isShortOfSlots() || queue.figures().isShortOfProcessors())
			.filter(IdleInstanceCheck::hasFewPartitions)
			.toList();
		List<Group> groups = this.reports.of(behind);
		Map<Queue, List<Finding>> found = new HashMap<>();
		for (int index = 0; index < behind.size(); index++) {
			Queue queue = behind.get(index);
			long instances = groups.get(index)
				.fresh()
				.stream()
				.filter((report) -> report.status().state() == QueueState.RUNNING)
				.count();
			int partitions = groups.get(index).sources().size();
			if (partitions > 0 && instances > partitions) {
				found.put(queue, List.of(finding(queue, instances, partitions)));
			}
		}
		this.foundLastTime
			.forEach((queue) -> queue.findings().report("idle instances", found.getOrDefault(queue, List.of())));
		this.foundLastTime = found.keySet();
	}

	/**
	 * A first test that needs no reports: with more instances than partitions, no
	 * consumer has several partitions of a topic.
	 */
	private static boolean hasFewPartitions(Queue queue) {
		Set<String> sources = queue.consumers().partitionCounts().keySet();
		return queue.partitions()
			.stream()
			.filter((view) -> sources.contains(view.partition().topic()))
			.count() <= (long) sources.size() * queue.consumers().count();
	}

	private static String cureOnOneInstance(Queue queue) {
		if (queue.figures().limitReason() == LimitReason.CONNECTION_POOL) {
			return "Enlarge the connection pool";
		}
		return queue.figures().isShortOfProcessors() ? "Add processors" : "Raise dispatch.max-in-flight";
	}

	private static Finding finding(Queue queue, long instances, int partitions) {
		return Finding.of(Finding.Kind.TOO_FEW_PARTITIONS, null, queue.time().now(),
				"records wait for a slot, but only " + partitions + " of " + instances
						+ " instances can work, because each needs a partition. " + cureOnOneInstance(queue)
						+ ", add partitions, or relay the records to a topic with more partitions");
	}

}
