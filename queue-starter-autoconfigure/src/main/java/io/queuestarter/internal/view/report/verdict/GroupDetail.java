package io.queuestarter.internal.view.report.verdict;

import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.view.observe.BreakerNames;
import io.queuestarter.internal.view.report.status.PartitionStatus;
import io.queuestarter.internal.view.report.status.RecordDetail;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.Status;
import io.queuestarter.internal.view.report.status.StuckCalls;

/**
 * The detailed view of a queue for operators, combined from the reports of all its
 * instances.
 *
 * @param instances the instances, including those that have stopped reporting until
 * others take over their partitions
 * @param partitions the source partitions
 * @param problems findings and errors; each once, with the instances that have it
 * @param waiting number of polled records that wait, by reason
 * @param toGiveUp number of records that wait for the end of an outage and can be
 * dead-lettered
 * @param lanes sums for each lane; empty if the queue has none
 */
public record GroupDetail(List<Instance> instances, List<Partition> partitions, List<Notice> problems,
		Map<WaitReason, Integer> waiting, int toGiveUp, List<Status.Lane> lanes) {

	public static GroupDetail of(Group group, BreakerNames names) {
		Map<String, Group.Owned> owned = group.partitions();
		Map<String, List<PartitionStatus>> sides = owned.values()
			.stream()
			.map(Group.Owned::status)
			.filter((each) -> !each.isSource() && !each.isScheduled())
			.collect(Collectors.groupingBy(PartitionStatus::source));
		Set<String> owners = owned.values().stream().map((each) -> each.report().run()).collect(Collectors.toSet());
		Map<WaitReason, Integer> waiting = new EnumMap<>(WaitReason.class);
		Map<String, Status.Lane> lanes = new LinkedHashMap<>();
		for (Report report : group.fresh()) {
			report.status().waiting().forEach((reason, count) -> waiting.merge(reason, count, Integer::sum));
			report.status().lanes().forEach((lane) -> lanes.merge(lane.name(), lane, Status.Lane::plus));
		}
		return new GroupDetail(
				group.reports()
					.stream()
					.filter((report) -> report.isFresh() || owners.contains(report.run()))
					.map((report) -> Instance.of(group, report))
					.sorted(Comparator.comparing(Instance::name))
					.toList(),
				group.sources()
					.stream()
					.map((name) -> Partition.of(group, name, owned.get(name), sides.getOrDefault(name, List.of())))
					.toList(),
				problems(group, names), waiting,
				group.fresh().stream().mapToInt((report) -> report.status().commands().toGiveUp()).sum(),
				List.copyOf(lanes.values()));
	}

	private static List<Notice> problems(Group group, BreakerNames names) {
		Map<String, Notice> notices = new TreeMap<>();
		for (Report report : group.fresh()) {
			List<String> instance = List.of(group.nameOf(report));
			Stream
				.concat(report.status().errors().stream().map((error) -> new Notice(null, error, null, instance)),
						names.inFindings(report.status().findings())
							.stream()
							.map((finding) -> Notice.of(finding, instance)))
				.forEach((notice) -> notices.merge(notice.text(), notice, Notice::plus));
		}
		return List.copyOf(notices.values());
	}

	/**
	 * One instance.
	 *
	 * @param age age of its report
	 * @param silent whether it has stopped reporting
	 * @param state state of the queue there
	 * @param partitions number of its source partitions
	 * @param load its records
	 * @param limitReason why no more records may be in flight there
	 * @param version version of its application, or {@code null} if unknown
	 * @param started when its application was started, or {@code null} if unknown
	 * @param starter release and commit of this library, or {@code null} if its report
	 * has none
	 * @param stuckCalls its calls that still run, although they were cancelled
	 */
	public record Instance(String name, String age, boolean silent, QueueState state, long partitions, Status.Load load,
			LimitReason limitReason, @Nullable String version, @Nullable Instant started, @Nullable String starter,
			StuckCalls stuckCalls) {

		static Instance of(Group group, Report report) {
			Status status = report.status();
			return new Instance(group.nameOf(report), report.age().toString(), !report.isFresh(), status.state(),
					status.partitions().stream().filter(PartitionStatus::isSource).count(), status.load(),
					status.limitReason(), status.application().version(), status.application().started(),
					status.application().starter(), status.stuckCalls());
		}

	}

	/**
	 * A source partition.
	 *
	 * @param instance the instance that reads it, or {@code null} if none reports on it
	 * @param silent whether the figures are old or unknown
	 * @param progress its offsets and records, or {@code null} if unknown
	 * @param side the side partitions that belong to it and have unfinished records
	 */
	public record Partition(String name, @Nullable String instance, boolean silent, @Nullable Progress progress,
			List<Progress> side) {

		static Partition of(Group group, String name, Group.@Nullable Owned owned, List<PartitionStatus> sides) {
			List<Progress> side = sides.stream().filter((each) -> each.unfinished() > 0).map(Progress::of).toList();
			return (owned != null) ? new Partition(name, group.nameOf(owned.report()), !owned.report().isFresh(),
					Progress.of(owned.status()), side) : new Partition(name, null, true, null, side);
		}

	}

	/**
	 * Offsets and records of a partition.
	 *
	 * @param paused whether this partition is paused: by an operator, by the application,
	 * or because its consumer has lost contact with the group
	 * @param committed committed offset, -1 if unknown
	 * @param unfinished records that are not settled, polled or not
	 * @param scheduled how many of them are not due
	 * @param outstanding how many of them are polled
	 * @param finished settled records above the watermark
	 * @param stuck time for which a fault has held the watermark
	 * @param delayedUntil when the next record may run, or {@code null} if it need not
	 * wait
	 * @param head the record at the watermark, or {@code null}
	 * @param deferredKeys keys whose backlogs wait in the topic
	 */
	public record Progress(String name, boolean paused, long committed, long unfinished, long scheduled,
			int outstanding, int finished, String stuck, @Nullable Instant delayedUntil, @Nullable RecordDetail head,
			int deferredKeys) {

		/**
		 * The first unsettled record is the head only if no unread gap comes before it.
		 */
		static Progress of(PartitionStatus status) {
			return new Progress(status.name(), status.isPaused(), status.committed(), status.unfinished(),
					status.scheduled(), status.outstanding(), status.finished(), status.stuck().toString(),
					status.delayedUntil(),
					status.records()
						.stream()
						.limit(1)
						.filter((first) -> status.gaps().stream().allMatch((gap) -> gap.first() > first.offset()))
						.findAny()
						.orElse(null),
					status.deferredKeys());
		}

	}

	/**
	 * A finding or error.
	 *
	 * @param kind kind of the finding, or {@code null} for an error
	 * @param text the topic, partition or record that it concerns, if any, and its
	 * description
	 * @param since when it started, or {@code null} if unknown
	 * @param instances the instances that have it
	 */
	public record Notice(Finding.@Nullable Kind kind, String text, @Nullable Instant since, List<String> instances) {

		static Notice of(Finding finding, List<String> instances) {
			return new Notice(finding.kind(), finding.textWithLocation(), finding.since(), instances);
		}

		Notice plus(Notice other) {
			Instant first = Stream.of(this.since, other.since)
				.filter(Objects::nonNull)
				.min(Comparator.naturalOrder())
				.orElse(null);
			return new Notice(this.kind, this.text, first,
					Stream.concat(this.instances.stream(), other.instances.stream()).sorted().toList());
		}

	}

}
