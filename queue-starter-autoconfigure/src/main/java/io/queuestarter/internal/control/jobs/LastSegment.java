package io.queuestarter.internal.control.jobs;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicAdmin;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.control.browse.resolved.LetterLog;
import io.queuestarter.internal.control.browse.resolved.Resolved;
import io.queuestarter.internal.control.browse.resolved.ResolvedNotes;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.StoppedBy;
import io.queuestarter.internal.control.jobs.resolved.NoteStore;

/**
 * Gets the deleted letters of a partition off the brokers' disks. Without a time limit,
 * Kafka keeps the last segment until a record arrives that is {@code segment.ms} newer
 * than its first. So a partition whose letters are all deleted gets two notes: one that
 * starts this wait, and one that ends it. <em>Not thread-safe.</em>
 */
final class LastSegment {

	private static final String STARTS_WAIT = "waits for a new segment";

	private static final String ENDS_WAIT = "begins a new segment";

	/** Kafka's default, for a topic whose settings cannot be read. */
	private static final Duration USUAL_SEGMENT = Duration.ofDays(7);

	/** The first note waits this long, because a new letter makes it unnecessary. */
	private static final Duration FIRST_WAIT = Duration.ofMinutes(1);

	/** After this time, the settings of the topic are read again. */
	private static final Duration LONGEST_PAUSE = Duration.ofMinutes(10);

	private static final Duration TIMEOUT = Duration.ofSeconds(5);

	private final TopicPartition partition;

	/** The topic and the start of its log at the last look. */
	private List<?> state = List.of();

	private Instant changed = Instant.MIN;

	/** The time of the next look, unless the start of the log changes. */
	private Instant due = Instant.MAX;

	LastSegment(TopicPartition partition) {
		this.partition = partition;
	}

	/** Writes a note if one is due. May wait for the broker. */
	void proceed(LetterSource source, LetterLog log) {
		Instant now = source.cluster().time().brokerNow();
		List<?> current = List.of(log.topicId(), log.span().start());
		if (!current.equals(this.state)) {
			this.state = current;
			this.changed = now;
			this.due = now;
		}
		if (log.span().start() == 0 || now.isBefore(this.due)) {
			return;
		}
		// This pause also applies after a failure.
		this.due = now.plus(LONGEST_PAUSE);
		Duration segment = segmentTime(source);
		if (segment == null) {
			return;
		}
		List<DeadLetter> last = new ArrayList<>(1);
		if (!readUntilLetter(source, log.span(), last)) {
			return;
		}
		if (!last.isEmpty() && (!last.getFirst().isNote() || endsWait(last.getFirst()))) {
			this.due = Instant.MAX;
			return;
		}
		Instant wanted = last.isEmpty() ? this.changed.plus(Collections.min(List.of(segment, FIRST_WAIT)))
				: last.getFirst().timestamp().plus(segment).plusSeconds(1);
		if (now.isBefore(wanted)) {
			this.due = Collections.min(List.of(this.due, wanted));
		}
		else if (last.isEmpty() || delete(source, log)) {
			write(source, last.isEmpty() ? STARTS_WAIT : ENDS_WAIT, now);
			this.due = now;
		}
	}

	/** Null if no queue deletes letters here, or if Kafka's time limit does the job. */
	private @Nullable Duration segmentTime(LetterSource source) {
		TopicAdmin admin = source.cluster().topics().withDenialBackoff();
		TopicState topic = admin.state(this.partition.topic());
		if (!topic.allows(AclOperation.DELETE)) {
			return null;
		}
		Config config = admin.configs(List.of(topic)).get(topic.name());
		long millis = (config != null) ? TopicRetention.number(config, TopicConfig.SEGMENT_MS_CONFIG) : -1;
		if (config != null && TopicRetention.of(config).time() != null) {
			return null;
		}
		return (millis >= 0) ? Duration.ofMillis(millis) : USUAL_SEGMENT;
	}

	/** Finds the first letter, or else the last note. Returns false if time runs out. */
	private boolean readUntilLetter(LetterSource source, LogSpan span, List<DeadLetter> found) {
		try (LetterScanner scanner = LetterScanner.openRecurring(source.cluster())) {
			return scanner.scan(Map.of(this.partition, span), TIMEOUT, (record) -> {
				found.clear();
				found.add(record);
				return record.isNote();
			}).stoppedBy() != StoppedBy.TIMEOUT;
		}
	}

	private static boolean endsWait(DeadLetter note) {
		return ENDS_WAIT.equals(LenientHeaders.text(note.record().headers(), DeadLetter.NOTE_HEADER));
	}

	/** Deletes the notes, which lie in the old segment. */
	private boolean delete(LetterSource source, LetterLog log) {
		return LetterCleanup.deleteBefore(source.cluster().topics(), this.partition, log.topicId(), log.span().end());
	}

	private void write(LetterSource source, String statement, Instant now) {
		byte[] text = statement.getBytes(StandardCharsets.UTF_8);
		try (NoteStore notes = new NoteStore(source)) {
			notes.send(this.partition, List.of(ResolvedNotes.note(source.group(),
					Resolved.group(source.group()) + ".segment", this.partition, now.toEpochMilli(), text, text)));
		}
	}

}
