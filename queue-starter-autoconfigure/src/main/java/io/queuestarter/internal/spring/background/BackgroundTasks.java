package io.queuestarter.internal.spring.background;

import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.ClockWatch;
import io.queuestarter.internal.base.thread.BackgroundScheduler;
import io.queuestarter.internal.base.thread.RecurringTask;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.renewal.CommitRenewal;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.spring.inbox.Inbox;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.internal.view.observe.PoolCheck;
import io.queuestarter.internal.view.report.IdleInstanceCheck;
import io.queuestarter.internal.view.report.Reports;

/**
 * Schedules all recurring work outside the engine, so that names and intervals are listed
 * in one class. A task runs on threads named {@code queue-<name>}. A task that is not
 * scheduled with {@code every} returns the time until its next run. Frequent work that
 * never waits is a step of the {@link QueuePass}. <em>Thread-safe.</em>
 */
public final class BackgroundTasks implements AutoCloseable {

	private static final Logger LOGGER = LoggerFactory.getLogger(BackgroundTasks.class);

	private static final Duration UNTIL_WOKEN = Duration.ofDays(36_500);

	private final QueueRuntime runtime;

	private final QueuePass pass;

	private final BackgroundScheduler scheduler;

	private final AtomicBoolean isSpreading = new AtomicBoolean();

	public BackgroundTasks(QueueRuntime runtime) {
		this.runtime = runtime;
		this.pass = new QueuePass(runtime.time());
		this.scheduler = runtime.newScheduler();
	}

	/**
	 * Starts the tasks that keep queues running and apply operators' commands, also for
	 * queues that are added later.
	 */
	public void startControl(Queues queues, CommitRenewal renewal) {
		ClockWatch clock = new ClockWatch(this.runtime.time());
		RecurringTask replaceClients = onDemand("clock", () -> {
			LOGGER.warn(
					"The clock of this host was set back. Kafka's clients would do nothing until it has caught up, so the queues replace their clients");
			queues.all().forEach((queue) -> queue.consumers().retireAll());
			this.runtime.clusters().replaceClients();
		});
		this.pass.every(1, "clock", (visited) -> {
			if (clock.wasSetBack()) {
				replaceClients.wake();
			}
		});
		this.scheduler.every("logins", Duration.ofSeconds(2), this.runtime.clusters()::followLogins);
		this.pass.every(1, "pauses", (visited) -> visited.forEach((queue) -> QueueControl.of(queue).expireCommands()));
		this.pass.every(1, "retention",
				(visited) -> visited.forEach((queue) -> QueueControl.of(queue).retention().check()));
		this.scheduler.start("pass", Duration.ZERO,
				new RecurringTask(() -> this.pass.run(queues.all(), BackgroundTasks::needsEachPass), () -> false));
		queues.onRemoval(renewal::remove);
		queues.onRemoval((queue) -> this.scheduler.removeEnded());
		queues.forEachPresentAndFuture((queue) -> {
			QueueControl control = QueueControl.of(queue);
			this.scheduler.add("commands", control.readCommands());

			this.scheduler.add("commands", control.commands().keyCommands().task());
			this.scheduler.add("retention", control.retention().task());
			this.scheduler.add("merged-letters", control.checkMergedLetters());
			this.scheduler.add("survey", control.surveyTopics());
			this.scheduler.add("placement", control.placeSidePartitions());
			this.scheduler.every("renewal", CommitRenewal.INTERVAL, renewal.add(queue), queue::isClosed);
			if (this.runtime.spread().membership(queue.id()) != null && !this.isSpreading.getAndSet(true)) {
				this.scheduler.every("spread", Duration.ofSeconds(10), this.runtime.spread()::moveExcessQueues);
			}
		});
	}

	/**
	 * Passes follow the host's clock, and samples that of the brokers. If these differ,
	 * any pass may be the one in which a sample is due.
	 */
	private static boolean needsEachPass(Queue queue) {
		return QueueControl.of(queue).checkActivity() || !queue.time().skew().isZero();
	}

	/**
	 * Starts the tasks that detect findings, count dead letters, and exchange reports
	 * with other instances.
	 */
	public void startView(Doctor doctor, DeadLetterWatch deadLetters, Reports reports) {
		this.scheduler.every("doctor", doctor.interval(), doctor::check);
		besidePass(1, "doctor", doctor::checkNewGaps);
		this.pass.every(2, "demand", (visited) -> doctor.sampleDemand());
		this.pass.every(2, "doctor", (visited) -> visited.forEach(doctor::checkClockAndHeaders));
		this.scheduler.start("dead-letter-watch", deadLetters.interval(), deadLetters.countingTask());
		reports.forEachCluster((cluster, writeReports) -> {
			this.scheduler.add("reports", writeReports);
			besidePass(2, "reports", () -> reports.readPausedEnds(cluster));
		});
		this.pass.every(1, "reports", reports::sample);
		this.scheduler.every("doctor", Duration.ofSeconds(10), new IdleInstanceCheck(reports)::check);
		reports.forEachHandoverTask((exchange) -> this.scheduler.add("handover", exchange));
	}

	/**
	 * Starts the removal of old ids. The first run comes soon, because an instance may
	 * not live long. The task is never interrupted, because that could close an embedded
	 * database.
	 */
	public void startInbox(Inbox inbox) {
		this.scheduler.startUninterrupted("inbox", Duration.ofSeconds(2), inbox.cleanupTask());
	}

	/** Starts the removal of queues whose container the application has unregistered. */
	public void startRemoval(Runnable removeUnregistered) {
		this.scheduler.every("removal", Duration.ofSeconds(4), removeUnregistered);
	}

	public void startPoolCheck(PoolCheck check) {
		besidePass(1, "doctor", check::check);
	}

	public void startOutbox(RecurringTask relay) {
		this.scheduler.startUninterrupted("outbox", Duration.ofSeconds(1), relay);
	}

	public void startOutboxWatch(RecurringTask count) {
		this.scheduler.startUninterrupted("outbox-watch", Duration.ofSeconds(1), count);
	}

	/**
	 * Lets the pass start work that may wait, on a thread of its own, if any queue takes
	 * part.
	 */
	private void besidePass(int seconds, String name, Runnable work) {
		RecurringTask task = onDemand(name, () -> this.pass.runLogged(name, work));
		this.pass.every(seconds, name, (visited) -> {
			if (!visited.isEmpty()) {
				task.wake();
			}
		});
	}

	private RecurringTask onDemand(String name, Runnable work) {
		RecurringTask task = new RecurringTask(() -> {
			work.run();
			return UNTIL_WOKEN;
		}, () -> false);
		this.scheduler.add(name, task);
		return task;
	}

	@Override
	public void close() {
		this.scheduler.close();
	}

}
