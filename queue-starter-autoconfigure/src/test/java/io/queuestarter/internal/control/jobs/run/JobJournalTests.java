package io.queuestarter.internal.control.jobs.run;

import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.model.Job;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.JobTotals;
import io.queuestarter.internal.control.jobs.move.MoveResult;
import io.queuestarter.internal.control.jobs.move.MoveResult.End;
import io.queuestarter.internal.engine.journal.RecordEvent;
import io.queuestarter.internal.engine.journal.RecordJournal;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.journal.JournalPage;
import io.queuestarter.internal.view.report.journal.JournalPages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

class JobJournalTests {

	private final AtomicLong seconds = new AtomicLong();

	private final RecordJournal events = new RecordJournal();

	private final JournalPages pages = new JournalPages();

	private final MergeResults results = mock();

	private final JobJournal journal = journal();

	@Test
	void letterBeginsOnlyWhenTheBrokerHasStoredItsReservation() {
		given(this.results.storeJournal(any())).willReturn(true);
		assertThat(this.journal.allows(letter(1))).isFalse();
		send();
		assertThat(this.journal.allows(letter(1))).isFalse();
		this.journal.reserve(letter(2));
		this.pages.add(this.events.take(), Instant.EPOCH);

		this.pages.written(0);

		assertThat(this.journal.allows(letter(1))).isTrue();
		assertThat(this.journal.allows(letter(2))).isFalse();
	}

	/** After a crash, a search doubts only letters without an event of the job. */
	@Test
	void reservationNamesItsJobOnlyByItsTime() {
		this.journal.reserve(letter(1));

		assertThat(send()).map(JournalPage.Entry::event)
			.containsExactly(new RecordEvent(RecordEvent.Kind.MERGE_RESERVED, Instant.EPOCH, null, null, null, null));
	}

	@Test
	void jobWithoutAReportTopicDoesNotWait() {
		assertThat(this.journal.allows(letter(1))).isTrue();
	}

	@Test
	void jobWhoseReportsBeginToFailWaitsForHalfAMinute() {
		given(this.results.storeJournal(any())).willReturn(true, false);
		assertThat(this.journal.allows(letter(1))).isFalse();
		send();
		this.pages.written(0);
		assertThat(this.journal.allows(letter(1))).isTrue();

		assertThat(this.journal.allows(letter(2))).isFalse();
		this.seconds.addAndGet(29);
		assertThat(this.journal.allows(letter(2))).isFalse();
		assertThat(this.journal.obstacle()).contains("report topic");
		this.seconds.addAndGet(1);
		assertThat(List.of(letter(2), letter(3))).allMatch(this.journal::allows);
	}

	@Test
	void onlyLettersThatCannotHaveRunAreWithdrawn() {
		List<MoveResult> ends = List.of(new MoveResult(End.NOT_BEGUN, null), new MoveResult(End.SUPERSEDED, null),
				new MoveResult(End.UNFIT, new RecordTooLargeException()),
				new MoveResult(End.FAILED, new TopicAuthorizationException("denied")),
				new MoveResult(End.FAILED, new TimeoutException()), new MoveResult(End.RELEASED, null),
				new MoveResult(End.PROCESSED, null));
		for (int offset = 0; offset < ends.size(); offset++) {
			this.journal.begins(letter(offset));
			this.journal.ended(letter(offset), ends.get(offset));
		}
		// A second letter of the record that was cancelled while it ran.
		this.journal.begins(letter(5));
		this.journal.ended(letter(5), ends.get(0));
		this.journal.reserve(letter(8));
		this.journal.skipped(letter(8));

		assertThat(send()).filteredOn((entry) -> entry.event().kind() == RecordEvent.Kind.MERGE_WITHDRAWN)
			.map(JournalPage.Entry::offsets)
			.as("0 to 3, and 8")
			.containsExactly("0 4 4 1");
	}

	private JobJournal journal() {
		TimeSource time = mock();
		given(time.nanoTime()).willAnswer((call) -> TimeUnit.SECONDS.toNanos(this.seconds.get()));
		given(time.now()).willReturn(Instant.EPOCH);
		Queue queue = mock();
		given(queue.journal()).willReturn(this.events);
		JobRequest request = new JobRequest(JobAction.MERGE, LetterFilter.NONE, JobTarget.HANDLER, 0, Long.MAX_VALUE,
				null, null, "ana", null);
		return new JobJournal(new Job("j1", "billing", "here", request, new JobTotals(), time), queue, this.results);
	}

	private List<JournalPage.Entry> send() {
		this.pages.add(this.events.take(), Instant.EPOCH);
		return this.pages.unwritten().get(0L).entries();
	}

	private static DeadLetter letter(long offset) {
		return DeadLetter.of(new ConsumerRecord<>("trips-dlq", 0, offset, null, new byte[0]));
	}

}
