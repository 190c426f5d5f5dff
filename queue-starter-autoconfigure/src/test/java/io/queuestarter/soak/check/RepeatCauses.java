package io.queuestarter.soak.check;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

import io.queuestarter.soak.check.History.Call;
import io.queuestarter.soak.check.History.Fault;
import io.queuestarter.soak.check.History.Result;
import io.queuestarter.soak.check.History.Sent;
import io.queuestarter.soak.service.Workload;

/**
 * The causes for which the manual lets a record run again: "When records run again" in
 * {@code concepts/commits.md}, "What is not protected" in {@code reference/limits.md},
 * and "Duplicates" in {@code maintainers/rare-limits.md}.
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

	/**
	 * A lost instance may have written a scheduled record's next two copies. Each doubles
	 * the record, so it runs up to four times.
	 */
	private static final int REPEATS_BY_COPIES = 3;

	private static final Set<FaultKind> INSTANCE_LOSSES = EnumSet.of(FaultKind.KILL_INSTANCE, FaultKind.FREEZE_INSTANCE,
			FaultKind.ISOLATE_INSTANCE);

	private final History history;

	RepeatCauses(History history) {
		this.history = history;
	}

	/** Returns one cause for each repeat that the record may have. */
	List<String> of(Sent sent) {
		List<Call> calls = this.history.callsOf(sent.id());
		List<String> causes = new ArrayList<>();
		for (Call call : calls) {
			Optional<String> cause = of(call);
			cause.ifPresent(causes::add);
			if (cause.isEmpty() && !call.equals(calls.get(calls.size() - 1)) && hasLostItsNewOwner(sent, call)) {
				causes.add("failed handover");
			}
		}
		if (sent.due() > 0 && !calls.isEmpty()) {
			for (Fault fault : this.history.faults()) {
				if (INSTANCE_LOSSES.contains(fault.kind()) && fault.end() >= sent.acknowledged()
						&& fault.start() <= calls.get(0).start()) {
					causes.addAll(Collections.nCopies(REPEATS_BY_COPIES, "copy of a scheduled record"));
				}
			}
		}
		return causes;
	}

	/**
	 * Returns why the result of this call may not have been committed, so that another
	 * call has replaced it.
	 */
	Optional<String> of(Call call) {
		boolean isCancelled = call.result() == Result.INTERRUPTED || call.result() == Result.UNFINISHED;
		return this.history.faults()
			.stream()
			.filter((fault) -> disturbs(fault, call))
			.map((fault) -> fault.kind().label())
			.findFirst()
			.or(() -> (isCancelled && call.end() - call.start() >= DRAIN_TIMEOUT_MILLIS) ? Optional.of("drain timeout")
					: Optional.empty());
	}

	/**
	 * Whether the partition moved during this call, and its new owner was killed before
	 * it could commit the result. A call of the same partition on that instance shows the
	 * move.
	 */
	private boolean hasLostItsNewOwner(Sent sent, Call call) {
		return sent.id().queue().equals(Workload.UNORDERED) && this.history.faults()
			.stream()
			.filter((fault) -> fault.kind() == FaultKind.KILL_INSTANCE)
			.filter((kill) -> call.start() < kill.start() && call.end() >= kill.start() - UNCOMMITTED_MILLIS)
			.anyMatch((kill) -> callsInPartitionOf(sent).anyMatch((other) -> other.instance().equals(kill.target())
					&& other.start() > call.start() && other.start() < Math.min(call.end(), kill.start())));
	}

	private Stream<Call> callsInPartitionOf(Sent sent) {
		return this.history.sent()
			.stream()
			.filter((other) -> other.id().queue().equals(sent.id().queue()) && other.partition() == sent.partition())
			.flatMap((other) -> this.history.callsOf(other.id()).stream());
	}

	private boolean disturbs(Fault fault, Call call) {
		if (call.end() < fault.start() - UNCOMMITTED_MILLIS || call.start() > fault.end() + RECOVERY_MILLIS) {
			return false;
		}
		boolean isOnTarget = fault.target().equals(call.instance());
		List<Call> later = this.history.callsOf(call.id())
			.stream()
			.filter((other) -> other.start() > call.start())
			.toList();
		return switch (fault.kind()) {
			case KILL_INSTANCE -> isOnTarget && call.start() <= fault.start() + UNCOMMITTED_MILLIS && !later.isEmpty();
			// A thread that is frozen just before its call makes it after the new owner.
			case FREEZE_INSTANCE -> isOnTarget;
			// An isolated instance must start no call once its session may have ended.
			case ISOLATE_INSTANCE ->
				isOnTarget && call.start() < fault.start() + this.history.sessions().get(call.id().queue())
						&& !later.isEmpty();
			// The transaction of the inbox fails after the handler has returned.
			case CUT_DATABASE -> Workload.QUEUES_WITH_EFFECTS.contains(call.id().queue()) && !later.isEmpty();
			// Commits fail, which matters only if the partition moves before the next
			// one.
			case KILL_BROKER, FREEZE_BROKER, RESET_CONNECTIONS ->
				later.stream().anyMatch((other) -> !other.instance().equals(call.instance()));
			case DEPLOY, MERGE_LETTERS -> false;
		};
	}

}
