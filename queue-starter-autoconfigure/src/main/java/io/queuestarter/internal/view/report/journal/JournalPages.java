package io.queuestarter.internal.view.report.journal;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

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
public final class JournalPages {

	private static final Duration MAX_PAGE_AGE = Duration.ofHours(1);

	/**
	 * A page is full with this many offset ranges, about 4 KB. The first range of each
	 * entry does not count.
	 */
	private static final int MAX_RANGES = 1_000;

	/**
	 * A page is also full with this much text in its entries, which is far below a
	 * broker's size limit.
	 */
	private static final int MAX_CHARACTERS = 300_000;

	/**
	 * Estimated length of an entry, without its topic name and the details of its event.
	 */
	private static final int ENTRY_CHARACTERS = 210;

	/** The memory of a block that a page keeps, in characters. */
	private static final int BLOCK_CHARACTERS = 80;

	/**
	 * Limit for all pages in memory; a character takes up to four bytes there. Beyond it,
	 * the oldest pages are dropped, although they are not written yet.
	 */
	private static final int MAX_KEPT_CHARACTERS = 4_000_000;

	/** The oldest first; only the last one grows. */
	@GuardedBy("this")
	private final Deque<Draft> drafts = new ArrayDeque<>();

	@GuardedBy("this")
	private long nextNumber;

	/**
	 * Adds events to the last page. If that page is full or an hour old, a new page
	 * begins. Written pages then leave memory, and so do the oldest unwritten pages
	 * beyond the limit.
	 */
	public synchronized void add(List<JournalBlock> blocks, Instant now) {
		for (JournalBlock block : blocks) {
			if (this.drafts.isEmpty() || this.drafts.getLast().isFull(now)) {
				this.drafts.removeIf((draft) -> !draft.isUnwritten());
				while (this.drafts.stream().mapToInt(Draft::size).sum() > MAX_KEPT_CHARACTERS) {
					this.drafts.remove();
				}
				this.drafts.add(new Draft(this.nextNumber++, now));
			}
			this.drafts.getLast().add(block);
		}
	}

	public synchronized boolean hasUnwritten() {
		return this.drafts.stream().anyMatch(Draft::isUnwritten);
	}

	/**
	 * The pages to write, by number. Each is returned again until it is
	 * {@linkplain #written written}.
	 */
	public synchronized Map<Long, JournalPage> unwritten() {
		Map<Long, JournalPage> pages = new LinkedHashMap<>();
		long open = this.nextNumber - 1;
		this.drafts.removeIf((draft) -> !draft.isUnwritten() && draft.number < open);
		this.drafts.stream().filter(Draft::isUnwritten).forEach((draft) -> {
			draft.sentVersion = draft.version;
			pages.put(draft.number, draft.page());
		});
		return pages;
	}

	/**
	 * Notes that the broker has stored a page, as {@link #unwritten()} last returned it.
	 */
	public synchronized void written(long number) {
		this.drafts.stream().filter((draft) -> draft.number == number).forEach(Draft::written);
	}

	public synchronized List<JournalPage> inMemory() {
		return this.drafts.stream().map(Draft::page).toList();
	}

	/**
	 * A page in memory. Its version rises with each change, so that a page which grows
	 * during a write is written again.
	 */
	private static final class Draft {

		private final long number;

		private final Instant opened;

		private final Map<EntryKey, Records> entries = new LinkedHashMap<>();

		/** The blocks that a merge waits for, by the version that has added them. */
		private final NavigableMap<Long, JournalBlock> awaited = new TreeMap<>();

		private int ranges;

		private int characters;

		private long version;

		private long sentVersion;

		private long writtenVersion;

		Draft(long number, Instant opened) {
			this.number = number;
			this.opened = opened;
		}

		void add(JournalBlock block) {
			EntryKey entryKey = new EntryKey(block.event(), block.key().source(), block.key().topicId(),
					block.key().assignment());
			Records before = this.entries.get(entryKey);
			Records after = this.entries.merge(entryKey, new Records(block.offsets(), block.earliest(), block.latest()),
					Records::plus);
			this.ranges += after.offsets().size() - ((before != null) ? before.offsets().size() : 1);
			this.characters += (before != null) ? 0 : entryKey.characters();
			this.version++;
			if (block.key().kind() == RecordEvent.Kind.MERGE_RESERVED) {
				this.awaited.put(this.version, block);
			}
		}

		void written() {
			this.writtenVersion = this.sentVersion;
			Map<Long, JournalBlock> stored = this.awaited.headMap(this.writtenVersion, true);
			stored.values().forEach(JournalBlock::markStored);
			stored.clear();
		}

		boolean isFull(Instant now) {
			return this.ranges > MAX_RANGES || this.characters > MAX_CHARACTERS
					|| now.isAfter(this.opened.plus(MAX_PAGE_AGE));
		}

		boolean isUnwritten() {
			return this.writtenVersion != this.version;
		}

		/**
		 * Estimated length of the page's text, with four characters for each offset
		 * range, and with the blocks that it keeps.
		 */
		int size() {
			return this.characters + 4 * this.ranges + BLOCK_CHARACTERS * this.awaited.size();
		}

		JournalPage page() {
			List<JournalPage.Entry> all = new ArrayList<>();
			this.entries.forEach((entryKey, records) -> all
				.add(new JournalPage.Entry(entryKey.event(), entryKey.source().toString(), records.earliest(),
						records.latest(), JournalPage.Entry.textOf(records.offsets()), entryKey.topicId())));
			return new JournalPage(all);
		}

	}

	/**
	 * What the records of one entry have in common. {@code assignment} differs after the
	 * topic was created again or truncated.
	 */
	private record EntryKey(RecordEvent event, TopicPartition source, String topicId, int assignment) {

		/**
		 * Estimated length of the entry. Only the actions of operators have a time, and
		 * they add details such as user and reason.
		 */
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
