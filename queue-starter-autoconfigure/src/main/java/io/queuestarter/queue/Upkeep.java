package io.queuestarter.queue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Consumer;

import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.cluster.KafkaCluster;

/**
 * The background work of one queue: it follows operators' commands, and checks topics and
 * permissions. Neither waits for the other, or for health checks. <em>Thread-safe.</em>
 */
final class Upkeep {

	private static final Logger LOGGER = LoggerFactory.getLogger(Upkeep.class);

	private static final Duration COMMANDS = Duration.ofSeconds(2);

	private static final Duration COMMANDS_AT_REST = Duration.ofSeconds(6);

	private static final Duration SURVEY = Duration.ofSeconds(30);

	/** Time between two surveys while something is wrong. */
	private static final Duration SURVEY_SOON = Duration.ofSeconds(10);

	private static final Duration SECOND_TRY = Duration.ofSeconds(1);

	private final Queue queue;

	private final QueueTopics topics;

	private final FormerTopics former;

	private final SidePlacement placement;

	/** Wakes the placement. */
	private final Runnable place;

	/** Wakes the survey. */
	private final Runnable wakeSurvey;

	private final NestedTopics nested;

	/** Empty in a simulation. */
	private final List<Runnable> chores;

	/** Confined to the survey; the last message about optional permissions. */
	private String hint = "";

	/** Confined to the survey. */
	private boolean hasFailed;

	Upkeep(Queue queue, QueueTopics topics, QueueRuntime runtime) {
		this.queue = queue;
		this.topics = topics;
		this.former = new FormerTopics(queue, topics, runtime.catalog());
		this.nested = new NestedTopics(queue, runtime.catalog());
		this.placement = new SidePlacement(queue, topics.sideTopics());
		if (!runtime.hasBroker()) {
			this.chores = List.of();
			this.place = () -> {
			};
			this.wakeSurvey = this.place;
			return;
		}
		Runnable commands = runtime.chores("commands").add(queue, this::readCommands);
		this.place = runtime.chores("placement").add(queue, this.placement::look);
		this.wakeSurvey = runtime.chores("survey").add(queue, this::survey);
		this.chores = List.of(commands, runtime.chores("pauses").add(queue, () -> endPauses(commands)), this.wakeSurvey,
				this.place);
		topics.sideTopics().onChange(() -> {
			this.place.run();
			commands.run();
		});
	}

	/** Does all work now, and from then on at intervals. Never blocks. */
	void starting() {
		wake(Commands::starting);
	}

	/** Does all work now, because there may be new topics. Never blocks. */
	void assigned(Collection<TopicPartition> partitions) {
		wake((commands) -> commands.assigned(partitions));
	}

	/** Creates the topics of a source that has had its first record. Never blocks. */
	void firstRecordOf(String source) {
		if (!this.topics.isPrepared(source)) {
			this.queue.rest().end();
			this.wakeSurvey.run();
		}
	}

	private void wake(Consumer<Commands> first) {
		if (!this.chores.isEmpty()) {
			this.queue.rest().end();
			this.former.searchSoon();
			first.accept(this.queue.commands());
			this.chores.forEach(Runnable::run);
		}
	}

	private Duration readCommands() {
		this.queue.commands().look();
		return this.queue.rest().isResting() ? COMMANDS_AT_REST : COMMANDS;
	}

	/** Apart from reading, so that a pause also ends in time without a broker. */
	private Duration endPauses(Runnable commands) {
		this.queue.commands().apply();
		if (this.queue.rest().look()) {
			commands.run();
		}
		return COMMANDS.dividedBy(2);
	}

	private Duration survey() {
		if (this.hint.isEmpty() && !this.former.isDraining() && this.queue.rest().skips("survey")) {
			return SURVEY;
		}
		KafkaCluster cluster = this.queue.cluster();
		TopicSurvey survey = new TopicSurvey(cluster, this.topics, this.former, this.queue.group());
		try {
			survey.run(() -> {
				if (this.placement.surveyed()) {
					this.place.run();
				}
			}, this.queue.commands().isReadable());
		}
		catch (QueueException ex) {
			return failed(ex);
		}
		this.hasFailed = false;
		List<Trouble> found = new ArrayList<>(survey.troubles());
		this.nested.look().ifPresent(found::add);
		String missing = survey.grants().text(cluster.scripts());
		if (survey.grants().isSerious()) {
			found.add(new Trouble(Trouble.Kind.PERMISSION_MISSING, null, missing));
		}
		else if (!missing.isEmpty() && !missing.equals(this.hint)) {
			LOGGER.info("Queue '{}': optional {}", this.queue.id(), missing);
		}
		this.hint = missing;
		this.queue.troubles().report("survey", List.of());
		this.queue.troubles().report("topics", found);
		boolean isCalm = !this.former.isDraining()
				&& found.stream().allMatch((trouble) -> trouble.kind() == Trouble.Kind.TOPIC_DRAINED);
		return isCalm ? SURVEY : SURVEY_SOON;
	}

	/** One failure is normal: a broker may not know yet what another has described. */
	private Duration failed(QueueException error) {
		if (!this.hasFailed) {
			this.hasFailed = true;
			LOGGER.debug("Queue '{}' could not check its topics", this.queue.id(), error);
			return SECOND_TRY;
		}
		this.queue.troubles()
			.unknown("survey", "the queue's topics could not be checked, so records may wait in them unnoticed", error);
		return SURVEY_SOON;
	}

}
