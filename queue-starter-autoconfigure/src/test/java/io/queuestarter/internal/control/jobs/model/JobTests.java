package io.queuestarter.internal.control.jobs.model;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.browse.search.LetterFilter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

class JobTests {

	private static final TopicPartition LETTERS = new TopicPartition("trips-dlq", 0);

	private final AtomicLong millis = new AtomicLong();

	@Test
	void estimateRestsOnFinishedLettersAndNotOnOffsetsOrPauses() {
		Job job = running(0, 200L);
		this.millis.addAndGet(3_000);
		job.progress(Map.of(LETTERS, 600L), 0, null, null);
		assertThat(job.view().eta()).isNull();

		finish(job, 14, 500);
		assertThat(job.view().eta()).isEqualTo(Duration.ofSeconds(93));
		assertThat(job.summary()).contains("14 of 200 finished");

		job.pause(true);
		this.millis.addAndGet(600_000);
		assertThat(job.view().eta()).isNull();
		job.pause(false);
		assertThat(job.view().eta()).isEqualTo(Duration.ofSeconds(93));
		job.progress(Map.of(LETTERS, 614L), 0, "queue is PAUSED", null);
		assertThat(job.view().eta()).isNull();
	}

	@Test
	void estimateWaitsForTheCountAndRespectsTheRate() {
		Job job = running(100, null);
		finish(job, 10, 1);
		assertThat(job.view().planned()).isNull();
		assertThat(job.view().eta()).isNull();

		job.planned(1_010);
		JobView view = job.view();
		assertThat(view.eta()).isEqualTo(Duration.ofSeconds(10));
		assertThat(view.with(view.filter(), JobStatus.FAILED, Instant.EPOCH, "has died").eta()).isNull();
	}

	private Job running(int rate, @Nullable Long planned) {
		TimeSource time = mock();
		given(time.nanoTime()).willAnswer((call) -> this.millis.get() * 1_000_000);
		given(time.now()).willAnswer((call) -> Instant.ofEpochMilli(this.millis.get()));
		Map<TopicPartition, Long> ends = Map.of(LETTERS, 800L);
		Job job = new Job(
				"j1", "billing", "here", new JobRequest(JobAction.MERGE, LetterFilter.NONE, JobTarget.HANDLER, rate,
						Long.MAX_VALUE, null, new PlanEnds(ends, Map.of(), null, planned), "ana", null),
				new JobTotals(), time);
		job.running(Map.of(LETTERS, 0L), ends);
		return job;
	}

	private void finish(Job job, int letters, long millisEach) {
		for (int letter = 0; letter < letters; letter++) {
			job.began();
			this.millis.addAndGet(millisEach);
			job.finished();
		}
	}

}
