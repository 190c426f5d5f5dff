package io.queuestarter.internal.view.report.verdict;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.view.observe.Standstill;
import io.queuestarter.internal.view.report.status.KeyStatus;
import io.queuestarter.internal.view.report.status.PartitionStatus;
import io.queuestarter.internal.view.report.status.RecordDetail;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.StuckCalls;

/**
 * The parts of a queue's {@link Verdict} that say why records do not finish, although the
 * queue is not paused: a service fails, a call cannot be stopped, or one record is bad.
 *
 * @param group the reports of all instances
 */
record StallVerdicts(Group group) {

	/** A stall that lasts this long makes the verdict bad. */
	private static final Duration LONG = Duration.ofMinutes(1);

	private static final Pattern PACKAGE_OF_EXCEPTION = Pattern
		.compile("(?<![\\w.])(?:[a-z]\\w*\\.)+(?=[A-Z][\\w$]*(?:[ ,:]|$))");

	/** The verdicts that name a cause, and so go before {@link #stuckPartition()}. */
	Stream<Verdict> causes() {
		return Stream.concat(failingService(), stuckCall());
	}

	/**
	 * While an operator has paused the queue, no call shows whether the service is back.
	 */
	private Stream<Verdict> failingService() {
		List<Report> failing = this.group.fresh()
			.stream()
			.filter((report) -> standstillOf(report).isOutage() && report.status().load().backlog() > 0
					&& report.status().state() == QueueState.RUNNING)
			.toList();
		if (failing.isEmpty()) {
			return Stream.empty();
		}
		Report first = failing.get(0);
		int failed = failing.stream().mapToInt((report) -> standstillOf(report).failed()).sum();
		return Stream.of(new Verdict(Verdict.Level.BAD,
				"A service fails" + ((failing.size() == 1) ? on(first) : "") + ": " + Verdict.count(failed, "record")
						+ " in a row have failed" + with(standstillOf(first).cause()) + ".",
				null));
	}

	private Stream<Verdict> stuckCall() {
		int count = this.group.fresh().stream().mapToInt((report) -> report.status().stuckCalls().count()).sum();
		return this.group.fresh()
			.stream()
			.filter((report) -> !report.status().stuckCalls().oldest().isEmpty())
			.max(Comparator.comparing((report) -> oldestCallOf(report).running()))
			.stream()
			.map((report) -> {
				StuckCalls.Call call = oldestCallOf(report);
				String place = Errors.firstOutsideLibraries(call.stack()).map(" in "::concat).orElse("");
				return new Verdict(levelAfter(call.running()),
						"The call for " + call.position() + on(report) + " was cancelled, but still runs" + place
								+ " after " + format(call.running()) + ". It may hold locks, and still have its effect."
								+ ((count > 1) ? " In all, " + count + " calls are stuck." : ""),
						null);
			});
	}

	Stream<Verdict> stuckPartition() {
		return longestStuck().stream().map(this::stuck);
	}

	Optional<Group.Owned> longestStuck() {
		return this.group.partitions()
			.values()
			.stream()
			.filter((owned) -> owned.report().isFresh() && owned.status().stuck().compareTo(Verdict.SLOW) >= 0)
			.max(Comparator.comparing((owned) -> owned.status().stuck()));
	}

	/**
	 * A failing key need not hold a watermark, if an older backlog of another key does.
	 */
	Stream<Verdict> failingKey() {
		return this.group.keys()
			.stream()
			.filter(Group.OwnedKey::keepsFailing)
			.map(Group.OwnedKey::status)
			.filter((key) -> key.first().waitsFor() != WaitReason.PAUSE && key.first().waitsFor() != WaitReason.OUTAGE)
			.sorted(Comparator.comparing((KeyStatus key) -> Objects.requireNonNull(key.failingFor())).reversed())
			.map((key) -> {
				Duration time = Objects.requireNonNull(key.failingFor());
				// A record without an error has superseded the ones that failed.
				String subject = (key.first().error() != null) ? "Offset " : "The key at offset ";
				String fails = (time.compareTo(Verdict.SLOW) >= 0) ? " has failed for " + format(time)
						: " keeps failing";
				return new Verdict(levelAfter(time),
						subject + key.first().offset() + " of " + key.partition() + fails + ".", key.partition());
			});
	}

	/**
	 * A first record that keeps failing, although it has not held its partition for long.
	 * That is so after a skip, a resume or a rebalance. Without ordering, it holds back
	 * no other record, so it counts only if it was polled ten seconds ago.
	 */
	Stream<Verdict> failingHead(boolean isOrdered) {
		return withFailedHead().flatMap((partition) -> partition.records()
			.stream()
			.limit(1)
			.filter((head) -> head.hasFailedAgain() && head.waitsFor() != WaitReason.DEAD_LETTER
					&& (isOrdered || Duration.parse(head.age()).compareTo(Verdict.SLOW) >= 0))
			.map((head) -> new Verdict(Verdict.Level.WAITING,
					"Offset " + head.offset() + " of " + partition.name() + " keeps failing.", partition.name())));
	}

	/**
	 * Whether any record has failed and will run again, however briefly it has waited.
	 */
	boolean hasRetries() {
		return withFailedHead().findAny().isPresent() || this.group.fresh()
			.stream()
			.map(Report::status)
			.anyMatch((status) -> status.keys().failing() > 0 || status.waiting().containsKey(WaitReason.RETRY));
	}

	private Stream<PartitionStatus> withFailedHead() {
		return reported().filter((partition) -> partition.stuck().isPositive() && !partition.records().isEmpty()
				&& partition.records().getFirst().error() != null);
	}

	/**
	 * Names the longest call that holds a watermark, but has not failed. It may be
	 * healthy or hang, and only its timeout will tell.
	 */
	Optional<Verdict> longCall() {
		return reported().filter((partition) -> partition.stuck().isZero() && !partition.records().isEmpty())
			.filter((partition) -> runningTime(partition).compareTo(Verdict.SLOW) >= 0)
			.max(Comparator.comparing(StallVerdicts::runningTime))
			.map((partition) -> new Verdict(Verdict.Level.GOOD,
					"The call for " + partition.name() + "@" + partition.records().getFirst().offset() + " has run for "
							+ format(runningTime(partition)) + ", which is within its timeout.",
					partition.name()));
	}

	private static Duration runningTime(PartitionStatus partition) {
		RecordDetail head = partition.records().getFirst();
		return (head.running() != null && head.waitsFor() == null) ? Duration.parse(head.running()) : Duration.ZERO;
	}

	private Stream<PartitionStatus> reported() {
		return this.group.partitions()
			.values()
			.stream()
			.filter((owned) -> owned.report().isFresh())
			.map(Group.Owned::status);
	}

	private Verdict stuck(Group.Owned owned) {
		PartitionStatus partition = owned.status();
		Verdict.Level level = levelAfter(partition.stuck());
		String held = partition.name() + " for " + format(partition.stuck()) + ".";
		if (partition.records().isEmpty()) {
			return new Verdict(level, "Nothing was fetched from " + held, partition.name());
		}
		if (partition.records().get(0).waitsFor() == WaitReason.INBOX) {
			return new Verdict(level,
					"The inbox's database does not answer, so records that are older than max-age have held " + held,
					partition.name());
		}
		Standstill standstill = standstillOf(owned.report());
		if (standstill.affectsSeveral()) {
			return new Verdict(level, "None of the latest records has succeeded" + on(owned.report()) + ": "
					+ describe(standstill, partition.records().get(0)) + ".", null);
		}
		return new Verdict(level, "Offset " + partition.records().get(0).offset() + " has held " + held,
				partition.name());
	}

	private static String describe(Standstill standstill, RecordDetail oldest) {
		String failed = standstill.failed() + " failed" + with(standstill.cause());
		String hanging = Verdict.count(standstill.hanging(), "call") + " did not return yet"
				+ Errors.firstOutsideLibraries(oldest.stack()).map(", the oldest from "::concat).orElse("");
		return (standstill.hanging() == 0) ? failed
				: (standstill.failed() == 0) ? hanging : failed + ", and " + hanging;
	}

	/** Names the instance, if there are several. */
	private String on(Report report) {
		return (this.group.fresh().size() > 1) ? " on " + this.group.nameOf(report) : "";
	}

	static String with(@Nullable String cause) {
		return (cause != null) ? " with " + PACKAGE_OF_EXCEPTION.matcher(cause).replaceAll("") : "";
	}

	private static Standstill standstillOf(Report report) {
		return report.status().recent().standstill();
	}

	private static StuckCalls.Call oldestCallOf(Report report) {
		return report.status().stuckCalls().oldest().get(0);
	}

	private static Verdict.Level levelAfter(Duration stall) {
		return (stall.compareTo(LONG) >= 0) ? Verdict.Level.BAD : Verdict.Level.WAITING;
	}

	static String format(Duration time) {
		return (time.toMinutes() < 2) ? time.toSeconds() + " s"
				: (time.toHours() < 2) ? time.toMinutes() + " min" : time.toHours() + " h";
	}

}
