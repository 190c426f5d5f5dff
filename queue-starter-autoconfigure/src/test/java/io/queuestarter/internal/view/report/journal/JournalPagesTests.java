package io.queuestarter.internal.view.report.journal;

import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.journal.JournalBlock;
import io.queuestarter.internal.engine.journal.OperatorAction;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.journal.RecordJournal;
import io.queuestarter.internal.view.report.transport.ReportText;

import static org.assertj.core.api.Assertions.assertThat;

class JournalPagesTests {

	private static final OperatorAction PURGE = new OperatorAction(Instant.EPOCH, "ops", "a=b\n", "j1", null);

	private final RecordJournal journal = new RecordJournal();

	private final JournalPages pages = new JournalPages();

	/** What compaction leaves of the topic. */
	private final Map<Long, JournalPage> stored = new HashMap<>();

	@Test
	void pagesHoldExactlyWhatThreadsHaveAddedMeanwhile() {
		Set<Long> offsets = new Random(1).longs(4_000, 0, 6_000).boxed().collect(Collectors.toSet());

		CompletableFuture<?> writers = CompletableFuture.runAsync(() -> offsets.parallelStream().forEach(this::add));
		while (!writers.isDone()) {
			write();
		}
		writers.join();
		write();

		assertThat(LongStream.range(0, 6_001)
			.filter((offset) -> covers(Origin.at(record(offset))))
			.boxed()
			.collect(Collectors.toSet())).isEqualTo(offsets);
	}

	@Test
	void contiguousRecordsNeedOnePageAndCoverNoOtherTopicOfThatName() {
		for (long offset = 0; offset < 100_000; offset += 1_000) {
			LongStream.range(offset, offset + 1_000).forEach(this::add);
			write();
		}

		assertThat(this.stored.values()).flatMap(JournalPage::entries)
			.map(JournalPage.Entry::offsets)
			.containsExactly("0 100000");
		assertThat(covers(new Origin("trips", 0, 7, 1_000))).isFalse();
	}

	@Test
	void pageThatGrowsDuringItsWriteIsWrittenAgain() {
		JournalBlock sent = this.journal.addJobEvent(record(1), RecordEvent.Kind.MERGE_RESERVED, PURGE);
		this.pages.add(this.journal.take(), Instant.EPOCH);
		this.pages.unwritten();
		JournalBlock later = this.journal.addJobEvent(record(2), RecordEvent.Kind.MERGE_RESERVED, PURGE);
		this.pages.add(this.journal.take(), Instant.EPOCH);

		this.pages.written(0);

		assertThat(this.pages.unwritten()).containsOnlyKeys(0L);
		assertThat(sent.isStored()).isTrue();
		assertThat(later.isStored()).isFalse();
	}

	private void add(long offset) {
		this.journal.addJobEvent(record(offset), RecordEvent.Kind.PURGED, PURGE);
	}

	private static ConsumerRecord<String, String> record(long offset) {
		return new ConsumerRecord<>("trips", 0, offset, null, "");
	}

	private void write() {
		this.pages.add(this.journal.take(), Instant.EPOCH);
		this.pages.unwritten().forEach((number, page) -> {
			this.stored.put(number, ReportText.read(ReportText.write(page), JournalPage.class));
			this.pages.written(number);
		});
	}

	private boolean covers(Origin record) {
		return this.stored.values()
			.stream()
			.flatMap((page) -> page.entries().stream())
			.anyMatch((entry) -> entry.covers(record));
	}

}
