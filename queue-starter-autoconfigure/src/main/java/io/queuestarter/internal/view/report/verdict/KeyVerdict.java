package io.queuestarter.internal.view.report.verdict;

import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.view.report.status.KeyStatus;
import io.queuestarter.internal.view.report.status.RecordDetail;
import io.queuestarter.internal.view.report.status.Report;

/**
 * Adds the key that causes the most trouble to a {@link Verdict}, for users who may see
 * keys. The level and the other sentences stay, so that all users agree on them.
 *
 * @param group the reports of all instances
 * @param contents reads keys and messages
 */
public record KeyVerdict(Group group, Contents contents) {

	/** A busy key is named if it has this share of the backlog. */
	private static final double BUSY_SHARE = 0.1;

	public Verdict addTo(Verdict verdict, long backlog) {
		List<Group.OwnedKey> keys = this.group.keys();
		Group.Owned held = (verdict.partition() != null) ? this.group.partitions().get(verdict.partition())
				: new StallVerdicts(this.group).longestStuck().orElse(null);
		RecordDetail head = (held != null && !held.status().records().isEmpty()) ? held.status().records().get(0)
				: null;
		Optional<Group.OwnedKey> atHead = keys.stream()
			.filter((key) -> held != null && head != null
					&& key.status().position().equals(held.status().name() + "@" + head.offset()))
			.findAny();
		Optional<Group.OwnedKey> failing = atHead.filter((key) -> key.failingFor() != null)
			.or(() -> keys.stream()
				.filter(Group.OwnedKey::keepsFailing)
				.max(Comparator.comparing((key) -> Objects.requireNonNull(key.failingFor()))));
		Optional<Group.OwnedKey> busy = keys.stream()
			.filter((key) -> key.status().isBusy() && key.status().records() >= BUSY_SHARE * backlog)
			.max(Comparator.comparingLong((key) -> key.status().records()));
		// The partition of a verdict may only have a long call, which is no trouble.
		boolean isStuck = held != null && held.status().stuck().isPositive();
		Optional<String> trouble = failing.flatMap(this::fails)
			.or(() -> atHead.filter((key) -> isStuck).flatMap(this::waits))
			.or(() -> (isStuck && held != null && head != null) ? holds(held, head) : Optional.empty());
		// Another cause, such as an outage, goes first.
		Stream<Optional<String>> sentences = (verdict.partition() != null)
				? Stream.of(trouble, Optional.of(verdict.text()), busy.flatMap(this::isBusy))
				: Stream.of(Optional.of(verdict.text()), trouble, busy.flatMap(this::isBusy));
		return new Verdict(verdict.level(), sentences.flatMap(Optional::stream).collect(Collectors.joining(" ")),
				verdict.partition(), verdict.exception());
	}

	/**
	 * For a record that is not listed by its key, as with {@code ordering: partition}.
	 */
	private Optional<String> holds(Group.Owned held, RecordDetail head) {
		String position = held.status().name() + "@" + head.offset();
		return Optional.ofNullable(this.contents.keyOf(held, head.offset()))
			.map((key) -> "The record " + position + " has key '" + key + "'"
					+ ((head.error() != null) ? ", and has failed" + cause(held.report(), position, head) : "") + ".");
	}

	private String cause(Report owner, String position, RecordDetail record) {
		String error = record.error();
		String message = this.contents.messageOf(owner, position);
		return StallVerdicts.with((error != null) ? error.split("[ ,:]", 2)[0] : null)
				+ (StringUtils.hasText(message) ? " (" + message + ")" : "");
	}

	private Optional<String> fails(Group.OwnedKey key) {

		int others = this.group.fresh().stream().mapToInt((report) -> report.status().keys().failing()).sum() - 1;
		return named(key)
			.map((name) -> name + " has failed for " + StallVerdicts.format(Objects.requireNonNull(key.failingFor()))
					+ cause(key.report(), key.status().position(), key.status().first()) + behind(key.status()) + "."
					+ ((others > 0)
							? " " + Verdict.count(others, "other key") + ((others > 1) ? " fail" : " fails") + ", too."
							: ""));
	}

	private Optional<String> waits(Group.OwnedKey key) {
		WaitReason reason = key.status().first().waitsFor();
		return named(key).map((name) -> name
				+ ((reason != null) ? " waits for " + reason.text() : " is in a call that has not returned")
				+ behind(key.status()) + ".");
	}

	private Optional<String> isBusy(Group.OwnedKey key) {
		double rate = key.status().perSecond();
		return named(key).map((name) -> name + " is busy: it finishes "
				+ String.format(Locale.ROOT, (rate < 10) ? "%.1f" : "%,.0f", rate) + " records a second, and has "
				+ count(key.status(), key.status().records()) + " left.");
	}

	private Optional<String> named(Group.OwnedKey key) {
		return Optional.ofNullable(this.contents.keyOf(key))
			.map((text) -> "Key '" + text + "'")
			.or(() -> this.contents.isNullKey(key) ? Optional.of("The null key of " + key.status().source())
					: Optional.empty());
	}

	private static String behind(KeyStatus key) {
		long followers = key.records() - 1;
		return (followers > 0)
				? ", and " + count(key, followers) + ((followers > 1) ? " wait" : " waits") + " behind it" : "";
	}

	private static String count(KeyStatus key, long records) {
		return (!key.isEstimate() ? "" : key.first().deferred() ? "about " : "at least ")
				+ Verdict.count(records, "record");
	}

	/**
	 * Reads what the user may see. Each method returns null or false if that is hidden or
	 * unknown.
	 */
	public interface Contents {

		@Nullable String keyOf(Group.OwnedKey key);

		/** Whether it stands for the records without a key. */
		boolean isNullKey(Group.OwnedKey key);

		@Nullable String keyOf(Group.Owned partition, long offset);

		@Nullable String messageOf(Report owner, String position);

	}

}
