package io.queuestarter.testkit;

import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.Stream;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.commands.Command;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobOptions;
import io.queuestarter.internal.control.jobs.model.JobRequest;
import io.queuestarter.internal.control.jobs.model.JobStatus;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.control.jobs.model.JobView;
import io.queuestarter.internal.view.observe.Doctor;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A queue that rejects values that begin with "bad", and fails once for those that begin
 * with "flaky". Its topic and group are the property {@code topic}.
 */
public class Charges {

	/** Id of the queue. */
	public static final String ID = "charges";

	private final Collection<String> handled = new ConcurrentLinkedQueue<>();

	private final Set<String> failed = ConcurrentHashMap.newKeySet();

	private volatile boolean isRepaired;

	@QueueListener(id = ID, topics = "${topic}", groupId = "${topic}", properties = "${listener-properties:}")
	void charge(String value) {
		if (value.startsWith("bad") && !this.isRepaired) {
			throw new QueueRejectException("Declined");
		}
		if (value.startsWith("flaky") && this.failed.add(value)) {
			throw new IllegalStateException("Not now");
		}
		this.handled.add(value);
	}

	/** Accepts bad values from now on. */
	public static void repair(QueueApp... apps) {
		Stream.of(apps).forEach((app) -> app.bean(Charges.class).isRepaired = true);
	}

	/** Values that instances have processed. */
	public static List<String> handled(QueueApp... apps) {
		return Stream.of(apps).flatMap((app) -> app.bean(Charges.class).handled.stream()).toList();
	}

	/** Waits until instances have processed this many records. */
	public static void awaitHandled(int count, QueueApp... apps) {
		RigService.patiently().untilAsserted(() -> assertThat(handled(apps).size()).as("processed").isEqualTo(count));
	}

	/** Current findings, each with its kind in front. */
	public static List<String> findings(QueueApp app) {
		return app.bean(Doctor.class)
			.findings(app.queue(ID))
			.stream()
			.map((finding) -> finding.kind() + " " + finding)
			.toList();
	}

	/** Waits for a finding that contains these texts. */
	public static void awaitFinding(QueueApp app, String... texts) {
		RigService.patiently()
			.untilAsserted(
					() -> assertThat(findings(app)).anySatisfy((finding) -> assertThat(finding).contains(texts)));
	}

	/** Pauses the queue, or one of its partitions, without an end. */
	public static void pause(QueueApp app, String target) {
		QueueControl.of(app.queue(ID))
			.commands()
			.give(new Command(Command.Action.PAUSE, target, Instant.now(), null, "ops", "INC-7"));
	}

	/** Merges or purges all dead letters. Returns their number. */
	public static long runJob(QueueApp app, JobAction action, JobTarget target) {
		return runJob(app,
				new JobRequest(action, LetterFilter.NONE, target, 0, Long.MAX_VALUE, null, null, "ops", "INC-7"));
	}

	/**
	 * Merges all letters, even those whose keys have gone on, and returns their number.
	 */
	public static long mergeSuperseded(QueueApp app) {
		return runJob(app, new JobRequest(JobAction.MERGE, LetterFilter.NONE, JobTarget.HANDLER, 0, Long.MAX_VALUE,
				null, null, "ops", "INC-7", new JobOptions(false, false, 0, false, true)));
	}

	private static long runJob(QueueApp app, JobRequest request) {
		DeadLetterJobs jobs = app.bean(DeadLetterJobs.class);
		String id = jobs.start(app.queue(ID), request).id();
		JobView job = RigService.patiently()
			.until(() -> jobs.find(id).orElseThrow(), (view) -> view.status().isEnded());
		assertThat(job.status()).as(job.lastError()).isEqualTo(JobStatus.COMPLETED);
		return job.moved();
	}

}
