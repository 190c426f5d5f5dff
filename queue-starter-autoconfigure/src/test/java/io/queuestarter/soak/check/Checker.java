package io.queuestarter.soak.check;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Function;
import java.util.stream.Collectors;

import io.queuestarter.soak.check.History.Call;
import io.queuestarter.soak.check.History.Id;
import io.queuestarter.soak.check.History.Result;
import io.queuestarter.soak.check.History.Sent;
import io.queuestarter.soak.service.Workload;

/**
 * Checks the product's guarantees against a {@link History}. This package uses no class
 * of the product.
 */
public final class Checker {

	/**
	 * Twice Kafka's session timeout of 45 seconds, plus the longest fault, because faults
	 * can follow each other closely.
	 */
	private static final long LONGEST_WAIT_MILLIS = 160_000;

	/** Time in which a thread that was frozen writes its line. */
	private static final long THAW_MILLIS = 200;

	private final History history;

	private final RepeatCauses causes;

	public Checker(History history) {
		this.history = history;
		this.causes = new RepeatCauses(history);
	}

	public List<Check> checkAll() {
		return List.of(nothingIsLost(), nothingIsEarly(), nothingIsStuck(), nothingIsOutOfOrder(),
				noEffectHappensTwice(), repeatsHaveACause(), onlyPoisonIsDeadLettered(),
				GrowthRule.check(this.history));
	}

	/** Poison counts, too, because the soak ends with a merge of all dead letters. */
	public Check nothingIsLost() {
		Set<Id> effects = new HashSet<>(this.history.effects());
		List<String> violations = new ArrayList<>();
		for (Sent sent : this.history.sent()) {
			if (firstSuccess(sent) == Long.MAX_VALUE) {
				violations.add(describe(sent, "was never processed"));
			}
			else if (Workload.QUEUES_WITH_EFFECTS.contains(sent.id().queue()) && !effects.contains(sent.id())) {
				violations.add(describe(sent, "has no effect in the database"));
			}
		}
		Workload.QUEUES.stream()
			.filter((queue) -> sentTo(queue).isEmpty())
			.forEach((queue) -> violations.add("Kafka has acknowledged no record for " + queue));
		return new Check("Nothing is lost", count(this.history.sent().size(), "acknowledged records"), violations);
	}

	private Check nothingIsEarly() {
		List<Sent> scheduled = sentTo(Workload.SCHEDULED);
		return new Check("Nothing is early", count(scheduled.size(), "scheduled records"),
				scheduled.stream()
					.filter((sent) -> firstStart(sent) < sent.due())
					.map((sent) -> describe(sent, "ran " + (sent.due() - firstStart(sent)) + " ms early"))
					.toList());
	}

	/**
	 * The ordered queues keep the order of each key, and the adopted listener that of
	 * each partition.
	 */
	private Check nothingIsOutOfOrder() {
		List<List<Sent>> sequences = new ArrayList<>();
		sequences.addAll(sentTo(Workload.ORDERED).stream().collect(Collectors.groupingBy(Sent::key)).values());
		sequences.addAll(sentTo(Workload.LEDGER).stream().collect(Collectors.groupingBy(Sent::key)).values());
		sequences.addAll(sentTo(Workload.ADOPTED).stream().collect(Collectors.groupingBy(Sent::partition)).values());
		List<String> violations = new ArrayList<>();
		for (List<Sent> sequence : sequences) {
			sequence.sort(Comparator.comparingLong(Sent::offset));
			for (int index = 1; index < sequence.size(); index++) {
				Sent earlier = sequence.get(index - 1);
				if (firstStart(sequence.get(index)) < firstSuccess(earlier)) {
					violations.add(describe(sequence.get(index), "started before " + earlier.id() + " had succeeded"));
				}
			}
			violations.addAll(disorderAmongRepeats(sequence));
			violations.addAll(overwrittenRecords(sequence));
		}
		return new Check("Nothing is out of order",
				count(sequences.stream().mapToInt(List::size).sum(), "ordered records"), violations);
	}

	/**
	 * A record that runs again must not come after a later record, or run beside it. That
	 * does not apply to calls that a fault has disturbed, because those may be repeated
	 * themselves.
	 */
	private List<String> disorderAmongRepeats(List<Sent> sequence) {
		List<String> violations = new ArrayList<>();
		Call previous = null;
		for (Sent sent : sequence) {
			for (Call call : this.history.callsOf(sent.id())) {
				if (this.causes.of(call).isEmpty()) {
					if (previous != null && call.start() < previous.end()) {
						violations.add(describe(sent, "started before the end of " + previous));
					}
					previous = call;
				}
			}
		}
		return violations;
	}

	/**
	 * A key goes back only by repeating all of its later records, so its newest record
	 * runs last. No fault excuses a violation.
	 */
	private List<String> overwrittenRecords(List<Sent> sequence) {
		List<String> violations = new ArrayList<>();
		for (int index = 1; index < sequence.size(); index++) {
			Sent later = sequence.get(index);
			long lastStart = this.history.callsOf(later.id())
				.stream()
				.mapToLong(Call::start)
				.max()
				.orElse(Long.MAX_VALUE);
			this.history.callsOf(sequence.get(index - 1).id())
				.stream()
				.filter((call) -> call.start() > lastStart && !hasBegunBeforeFreeze(call))
				.forEach((call) -> violations.add(describe(later, "did not run again after " + call)));
		}
		return violations;
	}

	/** A process can freeze between the start of a call and the line that notes it. */
	private boolean hasBegunBeforeFreeze(Call call) {
		return this.history.faults()
			.stream()
			.anyMatch((fault) -> fault.kind() == FaultKind.FREEZE_INSTANCE && fault.target().equals(call.instance())
					&& call.start() >= fault.start() && call.start() <= fault.end() + THAW_MILLIS);
	}

	private Check nothingIsStuck() {
		List<String> violations = new ArrayList<>();
		long longest = 0;
		for (Sent sent : this.history.sent()) {
			// A record without any call is reported as lost.
			long wait = (firstStart(sent) != Long.MAX_VALUE && !waitsAsPlanned(sent)) ? firstStart(sent) - sent.ready()
					: 0;
			longest = Math.max(longest, wait);
			if (wait > LONGEST_WAIT_MILLIS) {
				violations.add(describe(sent, "waited " + wait / 1000 + " s for its first call"));
			}
		}
		return new Check("Nothing is stuck", "the longest wait was " + longest / 1000 + " s", violations);
	}

	/** The other keys of the ledger must not wait with these. */
	private static boolean waitsAsPlanned(Sent sent) {
		return sent.id().queue().equals(Workload.LEDGER)
				&& Set.of(Workload.FAILING_KEY, Workload.BUSY_KEY).contains(sent.key());
	}

	private Check noEffectHappensTwice() {
		Set<Id> seen = new HashSet<>();
		return new Check("No effect happens twice", count(this.history.effects().size(), "rows written with the inbox"),
				this.history.effects()
					.stream()
					.filter((id) -> !seen.add(id))
					.map((id) -> id + " has a second effect: " + this.history.callsOf(id))
					.toList());
	}

	/**
	 * A record may run again after its handler has thrown, and once more for each dead
	 * letter that is merged. Each other repeat, and each second dead letter, needs a call
	 * with one of the {@link RepeatCauses}.
	 */
	private Check repeatsHaveACause() {
		Map<Id, Long> letters = this.history.letters()
			.stream()
			.collect(Collectors.groupingBy(Function.identity(), Collectors.counting()));
		Map<String, Integer> repeatsByCause = new TreeMap<>();
		List<String> violations = new ArrayList<>();

		for (Sent sent : this.history.sent()) {
			List<Call> calls = this.history.callsOf(sent.id());
			List<String> found = this.causes.of(sent);
			long repeats = countRepeats(calls, letters.getOrDefault(sent.id(), 0L));
			if (repeats > found.size()) {
				violations.add(describe(sent, "was repeated without a cause"));
			}
			found.stream().limit(repeats).forEach((cause) -> repeatsByCause.merge(cause, 1, Integer::sum));

		}
		return new Check("Repeats have a cause", "repeats by cause: " + repeatsByCause, violations);
	}

	private static long countRepeats(List<Call> calls, long allLetters) {
		// A letter that fails in a merge is replaced by a new one, which is no second
		// letter.
		long letters = allLetters - calls.stream().mapToInt((call) -> call.merges() - 1).reduce(0, Math::max);
		List<Call> lastAttempts = calls.stream().filter((call) -> call.result() != Result.FAILED).toList();
		long merged = lastAttempts.stream().filter((call) -> call.merges() > 0).count();
		long fromSource = Math.max(lastAttempts.size() - merged, letters);
		return Math.max(0, fromSource - 1) + Math.max(0, merged - letters);
	}

	private Check onlyPoisonIsDeadLettered() {
		return new Check("No healthy record is dead-lettered", count(this.history.letters().size(), "dead letters"),
				this.history.letters()
					.stream()
					.filter((id) -> !Workload.isPoison(id.queue(), id.number()))
					.map((id) -> id + " was dead-lettered: " + this.history.callsOf(id))
					.toList());
	}

	private List<Sent> sentTo(String queue) {
		return this.history.sent().stream().filter((sent) -> sent.id().queue().equals(queue)).toList();
	}

	private long firstStart(Sent sent) {
		return this.history.callsOf(sent.id()).stream().mapToLong(Call::start).min().orElse(Long.MAX_VALUE);
	}

	private long firstSuccess(Sent sent) {
		return this.history.callsOf(sent.id())
			.stream()
			.filter((call) -> call.result() == Result.SUCCEEDED)
			.mapToLong(Call::end)
			.min()
			.orElse(Long.MAX_VALUE);
	}

	private String describe(Sent sent, String violation) {
		return "%s (partition %d, offset %d) %s: %s".formatted(sent.id(), sent.partition(), sent.offset(), violation,
				this.history.callsOf(sent.id()));
	}

	private static String count(int count, String things) {
		return String.format(Locale.ROOT, "%,d %s", count, things);
	}

}
