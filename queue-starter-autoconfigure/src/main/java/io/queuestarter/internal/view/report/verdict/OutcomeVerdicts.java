package io.queuestarter.internal.view.report.verdict;

import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.view.observe.OutcomeCounts;
import io.queuestarter.internal.view.observe.RecentOutcomes;
import io.queuestarter.internal.view.report.status.Report;
import io.queuestarter.internal.view.report.status.Status;

/**
 * The parts of a queue's {@link Verdict} that depend on how its latest records have
 * ended. A queue can keep up and still be unwell, for example if it dead-letters every
 * record.
 *
 * @param recent the latest outcomes, on all instances
 * @param deadLetters number of unresolved dead letters, or {@code null} without a count
 */
record OutcomeVerdicts(RecentOutcomes recent, @Nullable Long deadLetters) {

	/**
	 * Share of failed records from which the verdict mentions the failures as advice.
	 */
	private static final double NOTABLE_SHARE = 0.05;

	/**
	 * The first verdict that needs action: records are lost, or many fail in the whole
	 * queue or in one topic, lane or instance.
	 */
	Optional<Verdict> bad(Group group) {
		if (this.recent.expired() > 0) {
			long sure = this.recent.expired() - this.recent.expiredInDoubt();
			String range = (sure > 0) ? String.format(Locale.ROOT, "%,d to ", sure) : "up to ";
			return Optional.of(new Verdict(Verdict.Level.BAD,
					"The broker has deleted " + ((this.recent.expiredInDoubt() > 0) ? range : "")
							+ Verdict.count(this.recent.expired(), "record") + " that had not run.",
					null));
		}
		if (this.recent.counts().fails(OutcomeCounts.BAD_SHARE)) {
			return Optional.of(failures(Verdict.Level.BAD));
		}
		for (Report report : group.fresh()) {
			for (Finding finding : report.status().findings()) {
				if (finding.kind() == Finding.Kind.RECORDS_FAILING) {
					return Optional
						.of(new Verdict(Verdict.Level.BAD, "On " + group.nameOf(report) + ", " + finding.text() + ".",
								null, report.status().recent().counts().leadingException()));
				}
			}
		}
		return Optional.empty();
	}

	/**
	 * At most one verdict that is not urgent, but says that records are not processed as
	 * usual. The first case that applies is used:
	 * <ol>
	 * <li>More than ten records and at least 5% have failed, or more have failed than
	 * succeeded.</li>
	 * <li>A listener has not acknowledged a record.</li>
	 * <li>Most attempts end in a retry. While other records are processed, that counts
	 * only with more than ten unfinished records.</li>
	 * <li>No record was processed, and more than ten were passed over on purpose, for
	 * example by a filter. Records of other lanes do not count.</li>
	 * <li>More than ten records and at least 5% were too old, or more than were
	 * processed.</li>
	 * <li>No record was processed, and there are unresolved dead letters.</li>
	 * </ol>
	 */
	Optional<Verdict> advice(Status.Load load) {
		OutcomeCounts counts = this.recent.counts();
		if (counts.fails(NOTABLE_SHARE) || counts.failed() > counts.processed()) {
			return Optional.of(failures(Verdict.Level.WAITING));
		}
		if (this.recent.unacknowledged() != null) {
			return waiting("The listener has not acknowledged " + this.recent.unacknowledged()
					+ " for over a minute, so it is not committed.");
		}
		long waiting = load.backlog() + load.scheduled();
		if (this.recent.retriedInVain() > OutcomeCounts.FEW
				&& waiting > ((load.perSecond() > 0) ? OutcomeCounts.FEW : 0)) {
			return waiting("Most of the latest attempts have ended in a retry. Unfinished: "
					+ Verdict.count(waiting, "record") + ".");
		}
		for (OutcomeCounts latest : List.of(this.recent.lastMinute().withoutOtherLanes(), counts.withoutOtherLanes())) {
			if (latest.processed() == 0 && latest.total() - latest.failed() > OutcomeCounts.FEW) {
				return waiting("None of the latest records was processed. Most were " + latest.passedText() + ".");
			}
		}
		long own = Math.round(counts.withoutOtherLanes().total());
		if (counts.tooOld() > counts.processed()
				|| (counts.tooOld() > OutcomeCounts.FEW && counts.tooOld() >= NOTABLE_SHARE * own)) {
			return waiting(String.format(Locale.ROOT,
					"%,d of the latest %s had expired (max-age), and did not run. They were %s.", counts.tooOld(),
					Verdict.count(own, "record"), counts.skipsTooOld() ? "skipped" : "dead-lettered"));
		}
		return (counts.processed() == 0 && hasLetters()) ? waiting("No record was processed lately.")
				: Optional.empty();
	}

	private static Optional<Verdict> waiting(String text) {
		return Optional.of(new Verdict(Verdict.Level.WAITING, text, null));
	}

	private Verdict failures(Verdict.Level level) {
		return new Verdict(level, this.recent.counts().failureText("") + ".", null,
				this.recent.counts().leadingException());
	}

	/**
	 * The verdict if no problem was found. It says "All is well" only if there is nothing
	 * to add, such as dead letters, retries or records that wait for their time.
	 * @param delayedRetries records of the backlog that wait for a retry delay which the
	 * handler has requested or their copy stores, and so are not due
	 * @param neverWritten the source topics that have never had a record. They do not
	 * lower the level, because a new service looks the same as one with a misspelt topic.
	 */
	Verdict good(Status.Load load, long delayedRetries, List<String> neverWritten, StallVerdicts stalls) {
		Optional<Verdict> longCall = stalls.longCall();
		long later = load.scheduled() + delayedRetries;
		String text = (load.backlog() > delayedRetries) ? "the queue keeps up." : "no record is due.";
		OutcomeCounts counts = this.recent.counts();
		// Retries and scheduled records are counted together, because a long retry looks
		// like a schedule after a restart.
		String remarks = (counts.dropped().isEmpty() ? "" : " " + counts.failureText("") + ".")
				+ ((later > 0) ? " Waiting for a schedule, delay or retry: " + Verdict.count(later, "record") + "."
						: "")
				+ (stalls.hasRetries() ? " At least one record has failed, and is retried." : "")
				+ longCall.map((call) -> " " + call.text()).orElse("") + remarkOnOtherLanes() + remarkOn(neverWritten);
		return new Verdict(Verdict.Level.GOOD, (remarks.isEmpty() && !hasLetters() && !lacksCount())
				? "All is well: " + text : StringUtils.capitalize(text) + remarks,
				longCall.map(Verdict::partition).orElse(null));
	}

	/** A quiet zone is healthy, but looks the same as one whose header is set wrongly. */
	private String remarkOnOtherLanes() {
		return Stream.of(this.recent.lastMinute(), this.recent.counts())
			.anyMatch((latest) -> latest.total() > OutcomeCounts.FEW && latest.withoutOtherLanes().total() == 0)
					? " The latest records were meant for another lane." : "";
	}

	private static String remarkOn(List<String> neverWritten) {
		if (neverWritten.isEmpty()) {
			return "";
		}
		return " Topic '" + neverWritten.get(0) + "' has never had a record"
				+ ((neverWritten.size() > 1) ? ", like " + Verdict.count(neverWritten.size() - 1L, "other topic") : "")
				+ ". If you expect records, check its name.";
	}

	/**
	 * Appends the number of unresolved dead letters to a verdict, or a remark that they
	 * are not counted.
	 */
	Verdict withLetters(Verdict verdict) {
		long count = Objects.requireNonNullElse(this.deadLetters, 0L);
		String unresolved = " " + Verdict.count(count, "dead letter") + ((count > 1) ? " are" : " is") + " unresolved.";
		String remark = lacksCount() ? " Dead letters are not counted." : hasLetters() ? unresolved : "";
		return new Verdict(verdict.level(), verdict.text() + remark, verdict.partition(), verdict.exception());
	}

	private boolean hasLetters() {
		return this.deadLetters != null && this.deadLetters > 0;
	}

	private boolean lacksCount() {
		return this.deadLetters == null && this.recent.lacksLetterCount();
	}

}
