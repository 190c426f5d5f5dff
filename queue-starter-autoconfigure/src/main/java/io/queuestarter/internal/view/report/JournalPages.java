package io.queuestarter.internal.view.report;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.common.TopicPartition;

import io.queuestarter.internal.engine.journal.JournalBlock;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.ledger.OffsetRanges;

/**
 * Collects the journal of one queue on this instance in pages, and keeps them until they
 * are written to the report topic. The journal says what has happened to each record, as
 * ranges of offsets for each event. A page becomes one Kafka record.
 * <em>Thread-safe.</em>
 */
/*
 * A page is written again whenever it has grown, under the same key. So compaction keeps
 * one record for each page, and a healthy queue needs one page an hour.
 */
final class JournalPages {

	private static final Duration LONGEST_OPEN = Duration.ofHours(1);

	/**
	 * A page is full with this many offset ranges, about 4 KB. The first range of each
	 * entry does not count.
	 */
	private static final int MOST_RANGES = 1_000;

	/**
	 * A page is also full with this much text in its entries, which is far below a
	 * broker's size limit.
	 */
	private static final int MOST_CHARACTERS = 300_000;

	/**
	 * Estimated length of an entry, without its topic name and the details of its event.
	 */
	private static final int ENTRY_CHARACTERS = 210;

	/**
	 * Limit for all pages in memory; a character takes up to four bytes there. Beyond it,
	 * the oldest pages are dropped, although they are not written yet.
	 */
	private static final int MOST_KEPT_CHARACTERS = 4_000_000;

	/** The oldest first; only the last one grows. */
	@GuardedBy("this")
	private final Deque<Draft> drafts = new ArrayDeque<>();

	@GuardedBy("this")
	private long count;

	synchronized void add(List<JournalBlock> blocks, Instant now) {
		for (JournalBlock block : blocks) {
			if (this.drafts.isEmpty() || this.drafts.getLast().isFull(now)) {
				this.drafts.removeIf((draft) -> !draft.isUnwritten());
				while (this.drafts.stream().mapToInt(Draft::size).sum() > MOST_KEPT_CHARACTERS) {
					this.drafts.remove();
				}
				this.drafts.add(new Draft(this.count++, now));
			}
			this.drafts.getLast().add(block);
		}
	}

	synchronized boolean hasUnwritten() {
		return this.drafts.stream().anyMatch(Draft::isUnwritten);
	}

	/**
	 * The pages to write, by number. Each is returned again until it is
	 * {@linkplain #written written}.
	 */
	synchronized Map<Long, JournalPage> unwritten() {
		Map<Long, JournalPage> pages = new LinkedHashMap<>();
		long open = this.count - 1;
		this.drafts.removeIf((draft) -> !draft.isUnwritten() && draft.number < open);
		this.drafts.stream().filter(Draft::isUnwritten).forEach((draft) -> {
			draft.sent = draft.changes;
			pages.put(draft.number, draft.page());
		});
		return pages;
	}

	/**
	 * Notes that the broker has stored a page, as {@link #unwritten()} last returned it.
	 */
	synchronized void written(long number) {
		this.drafts.stream().filter((draft) -> draft.number == number).forEach((draft) -> draft.written = draft.sent);
	}

	synchronized List<JournalPage> inMemory() {
		return this.drafts.stream().map(Draft::page).toList();
	}

	/**
	 * A page in memory. Its version rises with each change, so that a page which grows
	 * during a write is written again.
	 */
	private static final class Draft {

		private final long number;

		private final Instant opened;

		private final Map<Subject, Records> entries = new LinkedHashMap<>();

		private int ranges;

		private int characters;

		private long changes;

		private long sent;

		private long written;

		Draft(long number, Instant opened) {
			this.number = number;
			this.opened = opened;
		}

		void add(JournalBlock block) {
			Subject subject = new Subject(block.event(), block.key().source(), block.key().topicId(),
					block.key().assignment());
			Records before = this.entries.get(subject);
			Records after = this.entries.merge(subject, new Records(block.offsets(), block.earliest(), block.latest()),
					Records::plus);
			this.ranges += after.offsets().size() - ((before != null) ? before.offsets().size() : 1);
			this.characters += (before != null) ? 0 : subject.characters();
			this.changes++;
		}

		boolean isFull(Instant now) {
			return this.ranges > MOST_RANGES || this.characters > MOST_CHARACTERS
					|| now.isAfter(this.opened.plus(LONGEST_OPEN));
		}

		boolean isUnwritten() {
			return this.written != this.changes;
		}

		int size() {
			return this.characters + 4 * this.ranges;
		}

		JournalPage page() {
			List<JournalPage.Entry> all = new ArrayList<>();
			this.entries.forEach((subject, records) -> all
				.add(new JournalPage.Entry(subject.event(), subject.source().toString(), records.earliest(),
						records.latest(), JournalPage.Entry.textOf(records.offsets()), subject.topicId())));
			return new JournalPage(all);
		}

	}

	/**
	 * What the records of one entry have in common. {@code assignment} differs after the
	 * topic was created again or truncated.
	 */
	private record Subject(RecordEvent event, TopicPartition source, String topicId, int assignment) {

		int characters() {
			return ENTRY_CHARACTERS + this.source.topic().length()
					+ ((this.event.at() != null) ? 2 * this.event.toString().length() : 0);
		}

	}

	private record Records(OffsetRanges offsets, long earliest, long latest) {

		Records plus(Records other) {
			return new Records(OffsetRanges.union(List.of(this.offsets, other.offsets)),
					Math.min(this.earliest, other.earliest), Math.max(this.latest, other.latest));
		}

	}

}
