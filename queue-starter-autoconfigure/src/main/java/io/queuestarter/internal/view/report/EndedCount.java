package io.queuestarter.internal.view.report;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.commands.ActionCounts;
import io.queuestarter.internal.control.commands.ActionReport;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.verdict.Group;

/**
 * The number of records that an action on keys or on a tenant has ended, on all
 * instances. An instance that is silent or gone is left out, because the next owner may
 * end and count some of its records again.
 *
 * @param records the number, or {@code null} if it is unknown
 * @param atLeast whether that number may be too low
 */
public record EndedCount(@Nullable Long records, boolean atLeast) {

	/** No instance has reported a count, or the command is no such action. */
	public static final EndedCount UNKNOWN = new EndedCount(null, false);

	/** Adds up the counts for the commands of one action. */
	public static EndedCount of(List<Command> commands, Group group) {
		long records = 0;
		for (Report report : group.fresh()) {
			records += commands.stream()
				.flatMap((stored) -> Stream.ofNullable(countOf(stored, report)))
				.mapToLong(ActionReport.Count::records)
				.sum();
		}
		Map<String, Group.Owned> owners = group.partitions();
		List<String> names = Stream.concat(group.sources().stream(), owners.keySet().stream()).distinct().toList();
		Map<String, @Nullable TopicPartition> partitions = new LinkedHashMap<>();
		names.forEach((name) -> partitions.put(name, Command.partitionOf(name)));
		boolean isWhole = !names.isEmpty() && commands.stream()
			.allMatch((stored) -> names.stream()
				.filter((name) -> ActionCounts.concerns(stored, partitions.get(name)))
				.allMatch((name) -> hasCountedAll(stored, owners.get(name))));
		EndedCount count = new EndedCount(records, false);
		return isWhole ? count : count.orMore();
	}

	private static boolean hasCountedAll(Command stored, Group.@Nullable Owned owner) {
		ActionReport.Count count = (owner != null && owner.report().isFresh()) ? countOf(stored, owner.report()) : null;
		return count != null && !count.hasTakenOver();
	}

	private static ActionReport.@Nullable Count countOf(Command stored, Report report) {
		return report.status().commands().actions().counts().get(stored.id());
	}

	/** This count as a lower bound. At least zero means unknown. */
	public EndedCount orMore() {
		return (this.records != null && this.records > 0) ? new EndedCount(this.records, true) : UNKNOWN;
	}

}
