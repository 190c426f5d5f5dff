package io.queuestarter.soak.check;

import java.util.EnumSet;
import java.util.List;
import java.util.Optional;

import io.queuestarter.soak.check.History.Call;
import io.queuestarter.soak.check.History.Fault;
import io.queuestarter.soak.check.History.Result;
import io.queuestarter.soak.check.History.Sent;
import io.queuestarter.soak.service.Workload;

/**
 * The causes for which the manual lets a record run again: "When records run again" in
 * {@code duplicates.md}, and "What is not protected" in {@code limits.md}.
 */
final class RepeatCauses {

	/**
	 * The commit interval of 500 ms, and the time that a busy machine needs for the
	 * commit.
	 */
	private static final long UNCOMMITTED_MILLIS = 2_000;

	/**
	 * The time that an instance needs after a fault to connect again, and to learn
	 * whether it still owns its partitions.
	 */
	private static final long RECOVERY_MILLIS = 5_000;

	private static final long DRAIN_TIMEOUT_MILLIS = 10_000;

	private final List<Fault> faults;

	RepeatCauses(History history) {
		this.faults = history.faults();
	}

	/** Returns why the record may have another call besides this one. */
	Optional<String> of(Sent sent, Call call) {
		boolean isCancelled = call.result() == Result.INTERRUPTED || call.result() == Result.UNFINISHED;
		for (Fault fault : this.faults) {
			if (disturbs(fault, call)) {
				return Optional.of(fault.kind().label());
			}
			if (sent.due() > 0 && mayDuplicateCopies(fault) && fault.end() >= sent.acknowledged()
					&& fault.start() <= call.start()) {
				return Optional.of("uncommitted copy of a scheduled record");
			}
		}
		return (isCancelled && call.end() - call.start() >= DRAIN_TIMEOUT_MILLIS) ? Optional.of("drain timeout")
				: Optional.empty();
	}

	private static boolean disturbs(Fault fault, Call call) {
		if (call.end() < fault.start() - UNCOMMITTED_MILLIS || call.start() > fault.end() + RECOVERY_MILLIS) {
			return false;
		}
		boolean isOnTarget = fault.target().equals(call.instance());
		return switch (fault.kind()) {
			case KILL_INSTANCE -> isOnTarget && call.start() <= fault.start() + UNCOMMITTED_MILLIS;
			case FREEZE_INSTANCE, ISOLATE_INSTANCE -> isOnTarget;
			// The transaction of the inbox fails after the handler has returned.
			case CUT_DATABASE -> call.id().queue().equals(Workload.INBOX);
			// Commits fail, and the partition may move before the next one succeeds.
			case KILL_BROKER, FREEZE_BROKER, RESET_CONNECTIONS -> true;
			case DEPLOY, MERGE_LETTERS -> false;
		};
	}

	/**
	 * Whether an instance may lose a partition after it has copied a record, and before
	 * it has committed that.
	 */
	private static boolean mayDuplicateCopies(Fault fault) {
		return !EnumSet.of(FaultKind.CUT_DATABASE, FaultKind.DEPLOY, FaultKind.MERGE_LETTERS).contains(fault.kind());
	}

}
