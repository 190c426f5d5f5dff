package io.queuestarter.internal.control.topics;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.finding.Finding;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Runs the recurring checks of one queue's topics, and reports their findings. The main
 * check is the {@link TopicSurvey}, which creates side and dead-letter topics in advance,
 * and checks permissions. The others search for topics and copies that an earlier
 * version, configuration or group has left. <em>Confined to its task</em>, except
 * {@link #searchSoon()} and {@link #startsFrom}.
 */
public final class TopicMonitor {

	private static final Logger LOGGER = LoggerFactory.getLogger(TopicMonitor.class);

	private static final Duration INTERVAL = Duration.ofSeconds(30);

	/**
	 * Time between two surveys while something is wrong, or a former topic is being
	 * drained.
	 */
	private static final Duration SHORT_INTERVAL = Duration.ofSeconds(10);

	private static final Duration RETRY_DELAY = Duration.ofSeconds(1);

	private final Queue queue;

	private final FormerTopics formerTopics;

	private final StrandedCopies strandedCopies;

	private final MissingCopies missingCopies;

	/**
	 * Runs in each survey, once it is known which topics the queue can use.
	 * {@link SidePlacement} assigns no reader to a side partition before the first call.
	 */
	private final Runnable onPrepared;

	/**
	 * The last message about missing permissions, so that it is logged only once; empty
	 * if none is missing.
	 */
	private String lastPermissionText = "";

	private boolean hasFailed;

	/** Whether the last survey has left out its advice, because queues were starting. */
	private boolean isPostponed;

	public TopicMonitor(Queue queue, TopicCatalog catalog, Commands commands, Runnable onPrepared) {
		this.queue = queue;
		this.formerTopics = new FormerTopics(queue, catalog);
		this.strandedCopies = new StrandedCopies(queue, catalog);
		this.missingCopies = new MissingCopies(queue, commands);
		this.onPrepared = onPrepared;
	}

	/**
	 * Notes the commits of newly assigned partitions, before the queue changes them.
	 * Returns whether a survey should run at once.
	 * @param resets the partitions whose offsets are known to be reset or lost
	 */
	public boolean startsFrom(Map<TopicPartition, OffsetAndMetadata> commits, Set<TopicPartition> resets) {
		boolean lacksCopies = this.missingCopies.startsFrom(commits);
		return this.strandedCopies.startsFrom(commits, resets) || lacksCopies;
	}

	/**
	 * Makes the next surveys search for topics that the queue wrote to under an earlier
	 * version, id or name.
	 */
	public void searchSoon() {
		this.formerTopics.searchSoon();
	}

	/**
	 * Runs the checks, and returns the time until the next survey. Waits for the broker.
	 * @param maySkip whether the queue is idle enough to skip this survey
	 * @param readsCommands whether the queue can read its commands, so that this
	 * permission needs no check
	 */
	public Duration survey(BooleanSupplier maySkip, boolean readsCommands) {
		if (this.lastPermissionText.isEmpty() && !isUrgent() && maySkip.getAsBoolean()) {
			return INTERVAL;
		}
		KafkaCluster cluster = this.queue.cluster();
		TopicSurvey survey = new TopicSurvey(cluster, this.queue.topics(), this.formerTopics, this.queue.group());
		try {
			survey.prepare();
			this.onPrepared.run();
			survey.findRecords();
			survey.commits().ifPresent(this.missingCopies::check);
			// While many queues start, one without a known problem gets its advice later.
			Duration untilFirstRecords = this.queue.untilFirstRecords();
			this.isPostponed = !untilFirstRecords.isZero() && !survey.hasFoundProblems() && !this.hasFailed
					&& !this.missingCopies.isUrgent();
			if (this.isPostponed) {
				return untilFirstRecords;
			}
			survey.advise(readsCommands);
		}
		catch (QueueException ex) {
			return failed(ex);
		}
		this.hasFailed = false;
		List<Finding> found = new ArrayList<>(survey.findings());
		String missing = survey.grants().text(cluster.scripts());
		if (survey.grants().isSerious()) {
			found.add(Finding.of(Finding.Kind.PERMISSION_MISSING, null, this.queue.time().now(), missing));
		}
		else if (!missing.isEmpty() && !missing.equals(this.lastPermissionText)) {
			LOGGER.info("Queue '{}': optional {}", this.queue.id(), missing);
		}
		this.lastPermissionText = missing;
		this.queue.findings().report("survey", List.of());
		this.queue.findings().report("topics", found);
		survey.commits().ifPresent((commits) -> this.strandedCopies.check(commits, this.formerTopics.listed()));
		if (this.strandedCopies.hasFailed()) {
			searchSoon();
		}
		boolean isHealthy = !isUrgent()
				&& found.stream().allMatch((finding) -> finding.kind() == Finding.Kind.TOPIC_DRAINED);
		return isHealthy ? INTERVAL : SHORT_INTERVAL;
	}

	private boolean isUrgent() {
		return this.isPostponed || this.formerTopics.isDraining() || this.strandedCopies.isUrgent()
				|| this.missingCopies.isUrgent() || this.missingCopies.needsSecondLook();
	}

	/**
	 * Reports a failure only if it repeats. One failure is normal, because a broker may
	 * not know a topic yet that another broker has described.
	 */
	private Duration failed(QueueException error) {
		if (!this.hasFailed) {
			this.hasFailed = true;
			LOGGER.debug("Queue '{}' could not check its topics", this.queue.id(), error);
			return RETRY_DELAY;
		}
		this.queue.findings()
			.reportFailedCheck("survey",
					"the queue's topics could not be checked, so records may wait in them unnoticed", error);
		return SHORT_INTERVAL;
	}

}
