package io.queuestarter.internal.view.report.verdict;

import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.dispatch.limit.LimitReason;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.internal.view.observe.RecentOutcomes;
import io.queuestarter.internal.view.report.status.KeyStatus;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.Status;
import io.queuestarter.internal.view.report.status.TenantState;

/**
 * A short text for operators on whether a queue is well, derived from the reports of all
 * instances. Lost or failing records are named first. Then comes the most serious fact
 * about the current state, such as an error, an outage, a stuck partition, a pause or a
 * backlog. The number of unresolved dead letters is appended.
 *
 * @param level how serious it is
 * @param partition the partition that the verdict is about, or {@code null}
 * @param exception class of the exception whose dead letters it is about, or {@code null}
 */
public record Verdict(Level level, String text, @Nullable String partition, @Nullable String exception) {

	/**
	 * A partition that is stuck this long is mentioned, and so is a backlog that takes
	 * longer to process.
	 */
	static final Duration SLOW = KeyStatus.BUSY_FROM;

	/** Findings that stop or endanger records, and that no other fact explains. */
	private static final Set<Finding.Kind> SERIOUS = EnumSet.of(Finding.Kind.BROKER, Finding.Kind.TOPIC_MISSING,
			Finding.Kind.NO_PARTITIONS, Finding.Kind.RETENTION, Finding.Kind.COMMITS_FAILING,
			Finding.Kind.TOPIC_UNUSABLE, Finding.Kind.STATE_UNKNOWN, Finding.Kind.STATE_UNREADABLE,
			Finding.Kind.CRASH_SEARCH, Finding.Kind.HANDLERS_STUCK, Finding.Kind.SOURCE_REMOVED, Finding.Kind.CUT_OFF,
			Finding.Kind.OUTBOX_BEHIND, Finding.Kind.COPIES_MISSING, Finding.Kind.LETTERS_EXPIRING);

	Verdict(Level level, String text, @Nullable String partition) {
		this(level, text, partition, null);
	}

	/** Finds the exceptions with which a record fails before it reaches its handler. */
	private static final Pattern UNREADABLE = Pattern.compile(
			"\\.(UndecodableRecord|UnreadableElement|(Message)?Conversion|MessageHandling|MethodArgument\\w+)Exception$");

	/**
	 * Combines the reports into one verdict. Of the facts about the current state, the
	 * most serious counts, and among equals the first in the list below. Advice on the
	 * latest outcomes is given only if there are neither such facts nor serious failures.
	 * The finding {@code RECORDS_FAILING} is not among the facts, because the verdict on
	 * failures already names it.
	 * @param namedTopics the source topics whose names may be misspelt
	 * @param hasRate whether the queue or one of its lanes has a rate limit
	 */
	static Verdict of(Group group, Status.Load load, List<Command> pauses, TenantVerdict tenants,
			@Nullable Long deadLetters, Collection<String> namedTopics, boolean hasRate, boolean isOrdered) {
		List<Status> all = group.fresh().stream().map(Report::status).toList();
		OutcomeVerdicts outcomes = new OutcomeVerdicts(
				all.stream().map(Status::recent).reduce(RecentOutcomes.NONE, RecentOutcomes::plus), deadLetters);
		StallVerdicts stalls = new StallVerdicts(group);
		List<Verdict> ofTenants = tenants.verdict().toList();
		Optional<Verdict> state = Stream
			.of(errors(group), findings(all, SERIOUS::contains, Level.BAD), failingKeys(all), outage(all, load),
					stalls.causes(), findings(all, Finding.Kind.PARTIAL_OUTAGE::equals, Level.BAD),
					stalls.stuckPartition(), stalls.failingKey(), stalls.failingHead(isOrdered), unreported(group, all),
					paused(pauses),
					findings(all, (kind) -> kind != Finding.Kind.TOPIC_DRAINED && kind != Finding.Kind.RECORDS_FAILING,
							Level.WAITING),
					backlog(all, load, causeOfBacklog(all, load, tenants.tenants(), hasRate)), ofTenants.stream())
			.flatMap(Function.identity())
			.min(Comparator.comparing(Verdict::level))
			.map((worst) -> worst.with(Stream.concat(paused(pauses), ofTenants.stream())));
		Verdict verdict = outcomes.bad(group)
			.map((failures) -> state.or(stalls::longCall).map(failures::followedBy).orElse(failures))
			.or(() -> state)
			.or(() -> outcomes.advice(load))
			.orElseGet(() -> outcomes.good(load, delayedRetries(all), group.neverWritten(namedTopics), stalls));
		return outcomes.withLetters(verdict);
	}

	/**
	 * Appends the current state to a verdict on failures. Failures can be shown for an
	 * hour, so they must not hide what blocks the queue now.
	 */
	private Verdict followedBy(Verdict state) {
		return new Verdict(this.level, this.text + " " + state.text, state.partition, this.exception);
	}

	/**
	 * Appends the pauses of operators and tenants, because they may outlast the trouble.
	 * For example, a paused queue tries no record, and so cannot notice that a service is
	 * back.
	 */
	private Verdict with(Stream<Verdict> pauses) {
		String appended = pauses.filter((pause) -> !pause.equals(this))
			.map((pause) -> " " + pause.text)
			.collect(Collectors.joining());
		return new Verdict(this.level, this.text + appended, this.partition, this.exception);
	}

	static String count(long number, String noun) {
		return String.format(Locale.ROOT, "%,d %s%s", number, noun, (number != 1) ? "s" : "");
	}

	/**
	 * The errors of the instances, except failed commits. Commits can fail in any
	 * rebalance, and a finding reports it if they keep failing.
	 */
	private static Stream<Verdict> errors(Group group) {
		return group.fresh()
			.stream()
			.flatMap((report) -> report.status()
				.errors()
				.stream()
				.filter((error) -> !error.startsWith(Status.COMMITS_FAIL))
				.map((error) -> new Verdict(Level.BAD, error.split(": ", 2)[0] + " on " + group.nameOf(report) + ".",
						null)));
	}

	private static Stream<Verdict> findings(List<Status> all, Predicate<Finding.Kind> which, Level level) {
		return all.stream()
			.flatMap((status) -> status.findings().stream())
			.filter((finding) -> which.test(finding.kind()))
			.map((finding) -> new Verdict(level, switch (finding.kind()) {
				case PERMISSION_MISSING -> "Permissions are missing, so some functions are off.";
				case TOPIC_MISSING -> "Topic '" + finding.topic() + "' does not exist.";
				default -> sentence(((finding.topic() != null) ? "For " + finding.topic() + ", " : "")
						+ finding.text().split("\n|\\. ", 2)[0]);
			}, null));
	}

	/**
	 * The queue only guesses that the handler is broken, so the verdict offers both
	 * cures.
	 */
	private static Stream<Verdict> failingKeys(List<Status> all) {
		return all.stream()
			.filter((status) -> status.findings()
				.stream()
				.anyMatch((finding) -> finding.kind() == Finding.Kind.KEYS_FAILING))
			.limit(1)
			.map((status) -> new Verdict(Level.BAD, "Ten or more keys have failed in a row"
					+ Optional.ofNullable(status.recent().outageCause())
						.map((cause) -> " with " + ClassUtils.getShortName(cause))
						.orElse("")
					+ ", so their records are paused. If the handler is broken, fix it. If the records are bad, "
					+ "dead-letter them now (action give-up).", null));
	}

	/**
	 * The verdict while a circuit breaker is open. Without a backlog it is not bad,
	 * because no record waits, and none can show whether the service is back.
	 */
	private static Stream<Verdict> outage(List<Status> all, Status.Load load) {
		return all.stream()
			.filter((status) -> !status.outages().isEmpty())
			.limit(1)
			.map((status) -> (load.backlog() > 0) ? failing(status.recent()) : new Verdict(Level.WAITING,
					"Many records have failed; the next one will show whether that is over.", null));
	}

	/**
	 * The verdict for an outage. It names the exception, because a changed field that
	 * makes all records fail also looks like an outage.
	 */
	private static Verdict failing(RecentOutcomes recent) {
		String cause = recent.outageCause();
		String failWith = (cause != null) ? " They fail with " + ClassUtils.getShortName(cause) + "." : "";
		return new Verdict(Level.BAD,
				(cause != null && UNREADABLE.matcher(cause).find())
						? "The records cannot be read, so they are paused." + failWith
								+ " If the deserializer or the handler's parameter is wrong, fix it. "
								+ "If the records are bad, dead-letter them now (action give-up)."
						: "A service fails, so its records are paused until it is back." + failWith,
				null, (cause != null && recent.counts().deadLettered().containsKey(cause)) ? cause : null);
	}

	private static Stream<Verdict> paused(List<Command> pauses) {
		String parts = "An operator has paused "
				+ pauses.stream().map(Command::target).sorted().collect(Collectors.joining(", "));
		String text = pauses.stream()
			.filter((pause) -> pause.target().isEmpty())
			.findAny()
			.map(Command::toString)
			.orElse(parts);
		return pauses.isEmpty() ? Stream.empty() : Stream.of(new Verdict(Level.WAITING, sentence(text), null));
	}

	/**
	 * The verdict if the reports do not cover all source partitions, or if no source
	 * partition is known at all.
	 */
	private static Stream<Verdict> unreported(Group group, List<Status> all) {
		if (group.isComplete()) {
			return Stream.empty();
		}
		if (!all.isEmpty() && all.stream().allMatch((status) -> status.state() == QueueState.STARTING)) {
			return Stream.of(new Verdict(Level.UNKNOWN,
					"The queue is starting on each instance that reports, and may wait until the application is ready.",
					null));
		}
		int missing = group.unreported().size();
		if (missing == 0) {
			boolean isStopped = all.stream().allMatch((status) -> status.state() == QueueState.STOPPED);
			return Stream
				.of(new Verdict(Level.UNKNOWN, isStopped ? "The queue is stopped on each instance that reports."
						: "No instance that reports has a partition.", null));
		}
		String part = missing + " of " + group.sources().size() + " partitions";
		return Stream
			.of(new Verdict(Level.UNKNOWN, (group.problem() != null) ? "This instance knows nothing of " + part + "."
					: "No instance reports on " + part + ": one has died or is starting.", null));
	}

	private static Stream<Verdict> backlog(List<Status> all, Status.Load load, String cause) {
		long later = delayedRetries(all);
		// A busy key always has a record that waits for its running call, even if the
		// ordering keeps only the latest.
		long next = Math.min(load.inFlight(), waiting(all, WaitReason.KEY::equals));
		// Between two calls, that record waits for its slot.
		next += all.stream()
			.filter((status) -> status.load().inFlight() == 0)
			.mapToLong((status) -> Math.min(status.load().limit(), status.waiting().getOrDefault(WaitReason.SLOT, 0)))
			.sum();
		boolean othersWait = waiting(all, (reason) -> reason != WaitReason.RETRY_AFTER && reason != WaitReason.SCHEDULE
				&& reason != WaitReason.HANDOVER) > next;
		// If no others do, the rest of a small backlog has just arrived or ended.
		long inTime = next + (othersWait ? load.inFlight() : (long) load.inFlight() + load.limit());
		// The queue is behind if more records are due than these, and more than it
		// processes in ten seconds.
		boolean isBehind = load.backlog() - later > Math.max((double) inTime, load.perSecond() * SLOW.toSeconds());
		String records = count(load.backlog(), "record");
		return isBehind ? Stream.of(new Verdict(Level.WAITING, "The queue is " + records + " behind" + cause, null))
				: Stream.empty();
	}

	private static String causeOfBacklog(List<Status> all, Status.Load load, GroupTenants tenants, boolean hasRate) {
		if (2 * tenants.backlogIn(TenantState.PAUSED, TenantState.ZERO_RATE, TenantState.DOWN) > load.backlog()) {
			return ", mostly because of paused tenants.";
		}
		if (2 * tenants.backlogIn(TenantState.BUSY) > load.backlog()) {
			return ", mostly because busy services have asked for a delay.";
		}
		long limited = tenants.backlogIn(TenantState.BUSY, TenantState.UNKNOWN_RATE, TenantState.LIMITED);
		if (2 * limited > load.backlog()) {
			return ", mostly because of the limits of tenants.";
		}
		if (all.stream().anyMatch((status) -> status.limitReason() == LimitReason.CONNECTION_POOL)) {
			return ", because its calls wait for the connection pool.";
		}
		// This includes the records that wait for the rate of their tenant.
		long forRate = waiting(all, WaitReason.RATE::equals);
		return (hasRate && forRate > limited) ? ", because of its rate limit." : ".";
	}

	/**
	 * Number of records that wait for a retry delay which the handler has requested or
	 * their copy stores. They are part of the backlog, but do not mean that the queue is
	 * behind.
	 */
	private static long delayedRetries(List<Status> all) {
		return waiting(all, WaitReason.RETRY_AFTER::equals);
	}

	private static long waiting(List<Status> all, Predicate<WaitReason> reasons) {
		return all.stream()
			.flatMap((status) -> status.waiting().entrySet().stream())
			.filter((count) -> reasons.test(count.getKey()))
			.mapToLong(Map.Entry::getValue)
			.sum();
	}

	private static String sentence(String text) {
		return StringUtils.capitalize(text) + (text.endsWith(".") ? "" : ".");
	}

	/**
	 * How serious a verdict is, the worst first.
	 */
	public enum Level {

		/** Somebody should act. */
		BAD,

		/** A part of the queue cannot be seen. */
		UNKNOWN,

		/** Records wait, or there is advice. */
		WAITING,

		/** Nothing is wrong. */
		GOOD

	}

}
