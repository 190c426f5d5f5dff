package io.queuestarter.internal.control.commands;

import java.time.Instant;
import java.util.Collection;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/**
 * The partitions in which an action on a tenant has no unfinished record left. Their
 * owners add them to one stored note. If they overwrite each other, the owner of a
 * missing partition adds it again. The note is not part of the action's own command, so a
 * late write cannot revive an action that was cancelled.
 * <p>
 * An instance that has not read the action yet may move a covered record into a partition
 * that is done. After the first round, all owners know the action, and move no such
 * record. So a second round for the side and schedule topics finds the rest.
 *
 * @param sinceMillis the time of the action that it belongs to
 * @param done the partitions that are done in this round
 */
record TenantProgress(long sinceMillis, int round, Set<TopicPartition> done) {

	static final int FIRST_ROUND = 1;

	/** The round of an action that is done. */
	static final int OVER = 3;

	private static final Pattern TEXT = Pattern.compile("(\\d{1,18})_([1-3])_([\\w.*-]*)");

	/** Returns null unless the text is that of a note. */
	static @Nullable TenantProgress parse(String text) {
		Matcher parts = TEXT.matcher(text);
		return parts.matches() ? new TenantProgress(Long.parseLong(parts.group(1)), Integer.parseInt(parts.group(2)),
				EndOffsetsText.read(parts.group(3)).keySet()) : null;
	}

	TenantProgress with(Collection<TopicPartition> more) {
		return new TenantProgress(this.sinceMillis, this.round,
				Stream.concat(this.done.stream(), more.stream()).collect(Collectors.toSet()));
	}

	TenantProgress nextRound() {
		return new TenantProgress(this.sinceMillis, this.round + 1, Set.of());
	}

	Command note(String tenant, Instant now) {
		String text = this.sinceMillis + "_" + this.round + "_"
				+ EndOffsetsText.write(this.done.stream().collect(Collectors.toMap(Function.identity(), (each) -> 1L)));
		return new TenantCommand(Command.Action.TENANT_PROGRESS, tenant, text).command(now, null, "", "");
	}

}
