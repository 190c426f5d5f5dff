package io.queuestarter.internal.control.jobs;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

import org.junit.jupiter.api.Test;
import org.mockito.Answers;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.control.jobs.model.MergeRules;
import io.queuestarter.internal.control.jobs.run.JobClients;
import io.queuestarter.internal.engine.queue.Queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.mockito.BDDMockito.given;
import static org.mockito.BDDMockito.then;
import static org.mockito.Mockito.mock;

class DeadLetterJobsTests {

	/** What is listed is reported, and a report stays for a week. */
	@Test
	void jobThatIsRefusedWhileTheBrokerStallsIsNeverListed() {
		JobListener listener = mock();
		JobClients clients = mock();
		DeadLetterJobs jobs = new DeadLetterJobs(clients, "here", new MergeRules(3, Duration.ofDays(1)),
				List.of(listener), TimeSource.SYSTEM);
		List<JobView> listedMeanwhile = new ArrayList<>();
		Queue queue = mock(Answers.RETURNS_DEEP_STUBS);
		given(queue.id()).willReturn("billing");
		given(queue.group()).willReturn("billing");
		given(queue.cluster().groups().members("billing.dlq")).willAnswer((call) -> {
			listedMeanwhile.addAll(jobs.all());
			throw new QueueException("No answer", null);
		});
		jobs.start();

		assertThatThrownBy(() -> jobs.start(queue, new JobRequest(JobAction.MERGE, LetterFilter.NONE, JobTarget.HANDLER,
				0, Long.MAX_VALUE, null, null, "ana", null)))
			.hasMessage("No answer");

		assertThat(listedMeanwhile).isEmpty();
		assertThat(jobs.all()).isEmpty();
		then(listener).shouldHaveNoInteractions();
		then(clients).shouldHaveNoInteractions();
	}

}
