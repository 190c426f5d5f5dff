package io.queuestarter.internal.view.report.verdict;

import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.view.report.status.KeyStatus;
import io.queuestarter.internal.view.report.status.Keys;
import io.queuestarter.internal.view.report.status.PartitionStatus;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.Status;

/**
 * One queue across its consumer group: the latest status report of each instance.
 *
 * @param reports the last report of each; that of this instance is the first
 * @param problem why reports may be missing, or {@code null}
 */
public record Group(List<Report> reports, @Nullable String problem) {

	/**
	 * The reports of the instances that still report, which means in the last ten
	 * seconds.
	 */
	public List<Report> fresh() {
		return this.reports.stream().filter(Report::isFresh).toList();
	}

	/**
	 * The name of a report's instance. Its id is appended if another instance has the
	 * same name.
	 */
	public String nameOf(Report report) {
		String name = report.status().instance();
		return this.reports.stream()
			.anyMatch((other) -> !other.run().equals(report.run()) && other.status().instance().equals(name))
					? name + " (" + report.run() + ")" : name;
	}

	/**
	 * All reported partitions with their owners, by name. If two instances report a
	 * partition, as after a rebalance, the newer report counts.
	 */
	public Map<String, Owned> partitions() {
		Map<String, Owned> all = new HashMap<>();
		this.reports.stream()
			.sorted(Comparator.comparing(Report::age))
			.forEach((report) -> report.status()
				.partitions()
				.forEach((partition) -> all.putIfAbsent(partition.name(), new Owned(partition, report))));
		return all;
	}

	/**
	 * The listed keys of the instances that still report, each from its partition's
	 * owner.
	 */
	public List<OwnedKey> keys() {
		return keys(Keys::listed);
	}

	/** Selects keys from the fresh reports, each from its partition's owner. */
	public List<OwnedKey> keys(Function<Keys, List<KeyStatus>> which) {
		Map<String, Owned> owners = partitions();
		return fresh().stream()
			.flatMap((report) -> which.apply(report.status().keys()).stream().map((key) -> new OwnedKey(key, report)))
			.filter((key) -> {
				Owned owner = owners.get(key.status().source());
				return owner == null || owner.report().run().equals(key.report().run());
			})
			.toList();
	}

	/**
	 * Whether a part of the backlog stays, however fast the rest shrinks: it waits for
	 * the end of a pause or outage, or for an earlier record that keeps failing.
	 */
	boolean holdsRecords() {
		return keys().stream().anyMatch(OwnedKey::keepsFailing)
				|| fresh().stream().map(Report::status).anyMatch(Group::holdsRecords);
	}

	private static boolean holdsRecords(Status status) {
		Set<WaitReason> waits = status.waiting().keySet();
		return waits.contains(WaitReason.PAUSE) || waits.contains(WaitReason.OUTAGE)
				|| status.partitions()
					.stream()
					.anyMatch((partition) -> (partition.isPaused() && partition.unfinished() > partition.scheduled())
							|| (waits.contains(WaitReason.KEY) && partition.stuck().compareTo(Verdict.SLOW) >= 0));
	}

	/** The sums over the instances that still report. */
	Status.Load load() {
		return fresh().stream().map((report) -> report.status().load()).reduce(Status.Load.NONE, Status.Load::plus);
	}

	/** Names of all source partitions, reported or not, in order. */
	public List<String> sources() {
		Map<String, Integer> sizes = new TreeMap<>();
		fresh().forEach(
				(report) -> report.status().sources().forEach((topic, size) -> sizes.merge(topic, size, Math::max)));
		return sizes.entrySet()
			.stream()
			.flatMap(
					(topic) -> IntStream.range(0, topic.getValue()).mapToObj((number) -> topic.getKey() + "-" + number))
			.toList();
	}

	/** Names of the source partitions on which no instance reports now. */
	public List<String> unreported() {
		Set<String> reported = fresh().stream()
			.flatMap((report) -> report.status().partitions().stream())
			.map(PartitionStatus::name)
			.collect(Collectors.toSet());
		return sources().stream().filter((name) -> !reported.contains(name)).toList();
	}

	/** Those of the source topics whose partitions all end at offset 0. */
	List<String> neverWritten(Collection<String> topics) {
		Map<String, Owned> owned = partitions();
		Map<String, Boolean> isUnwritten = new HashMap<>();
		for (String name : sources()) {
			Owned partition = owned.get(name);
			isUnwritten.merge(name.substring(0, name.lastIndexOf('-')),
					partition != null && partition.status().end() == 0, Boolean::logicalAnd);
		}
		return topics.stream().filter((topic) -> isUnwritten.getOrDefault(topic, false)).toList();
	}

	/**
	 * Whether the reports cover the whole queue.
	 * @return {@code false} if no instance reports on some source partition, or no
	 * partition is known
	 */
	public boolean isComplete() {
		return !sources().isEmpty() && unreported().isEmpty();
	}

	/**
	 * For each instance that has tried a command, the number of records or jobs that were
	 * affected.
	 */
	public List<Integer> results(Command command) {
		return reports().stream()
			.map((report) -> report.status().commands().results().get(command.id()))
			.filter(Objects::nonNull)
			.toList();
	}

	/** The ids of the results of the instances that still report. */
	public Stream<String> resultIds() {
		return fresh().stream().flatMap((report) -> report.status().commands().results().keySet().stream());
	}

	/**
	 * A partition and the instance that reads it.
	 *
	 * @param status what the instance reports on it
	 * @param report the whole report of that instance
	 */
	public record Owned(PartitionStatus status, Report report) {
	}

	/**
	 * A key and the report of the instance on which it waits.
	 */
	public record OwnedKey(KeyStatus status, Report report) {

		/** Time for which it has failed by now, or null. */
		public @Nullable Duration failingFor() {
			Duration reported = this.status.failingFor();
			return (reported != null) ? reported.plus(this.report.age()) : null;
		}

		/** Whether it has failed twice, or for ten seconds. */
		boolean keepsFailing() {
			Duration time = this.status.failingFor();
			return time != null && (time.compareTo(Verdict.SLOW) >= 0 || this.status.first().hasFailedAgain());
		}

	}

}
