package io.queuestarter.internal.engine.copies;

import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.common.config.TopicConfig;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.ClusterException;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.cluster.KafkaScripts;
import io.queuestarter.internal.base.cluster.TopicChoices;
import io.queuestarter.internal.base.cluster.TopicRetention;
import io.queuestarter.internal.base.cluster.TopicSafety;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.cluster.WrittenTopics;
import io.queuestarter.internal.engine.delivery.headers.Schedule;

/**
 * A topic that a queue writes copies to, such as its dead-letter topic. This record
 * checks that the topic is usable, and creates it if it is missing. A new topic is
 * modelled on the source topics, and has as many partitions as the largest of them; a
 * schedule topic has a fixed number.
 *
 * @param sources source topics whose records go there
 */
public record TargetTopic(String name, Destination.Kind kind, List<String> sources) {

	/**
	 * Checks that the topic can be used, and creates it if it is missing. May block.
	 * @param creator creates the topic; {@code null} if it must not be created
	 * @return its state afterwards
	 * @throws QueueException if it cannot be used; the message contains the cause and the
	 * fix
	 */
	public TopicState ensure(TopicState state, KafkaCluster cluster, @Nullable WrittenTopics creator) {
		requireLegalName();
		TopicState present = state.exists() ? state : create(cluster, creator);
		if (this.kind == Destination.Kind.SCHEDULED && present.partitions().size() < Schedule.PARTITIONS) {
			throw new QueueException(this + " has too few partitions. Add some:\n"
					+ cluster.scripts().addPartitions(this.name, Schedule.PARTITIONS), null);
		}
		return present;
	}

	/**
	 * Checks the length of the name.
	 * @throws QueueConfigurationException if Kafka does not allow it
	 */
	public void requireLegalName() {
		if (this.name.length() > TopicState.MAX_NAME_LENGTH) {
			throw new QueueConfigurationException(
					this + " cannot exist: its name has " + this.name.length() + " characters, and Kafka allows "
							+ TopicState.MAX_NAME_LENGTH + ".",
					"Set a shorter name with " + this.kind.alternative
							+ (this.kind.isRead ? ", or set that to none." : "."));
		}
	}

	private TopicState create(KafkaCluster cluster, @Nullable WrittenTopics creator) {
		List<TopicState> models = cluster.topics()
			.states(this.sources)
			.values()
			.stream()
			.filter(TopicState::exists)
			.toList();
		if (models.isEmpty()) {
			throw new QueueException(this + " does not exist, and neither does its source " + this.sources, null);
		}
		int partitions = switch (this.kind) {
			case SCHEDULED -> Schedule.PARTITIONS;
			case DEAD_LETTER, SIDE, FORWARD ->
				models.stream().mapToInt((source) -> source.partitions().size()).max().orElseThrow();
		};
		TopicChoices choices = safety(models, cluster.topics().configs(models)).choices();
		String advice = "Set another topic with " + this.kind.alternative + ". Or create it:\n"
				+ cluster.scripts().create(this.name, partitions, choices.best());
		if (creator == null) {
			throw new QueueException(this + " does not exist, and dlq.create is false. " + advice, null);
		}
		try {
			return creator.create(this.name, partitions, choices);
		}
		catch (ClusterException ex) {
			throw new QueueException(this + " does not exist and could not be created: "
					+ (ex.isDenied() ? "grant this application CREATE on the topic"
							: StringUtils.trimTrailingCharacter(String.valueOf(ex.getCause()), '.'))
					+ ". " + advice, ex);
		}
	}

	/**
	 * What the topic needs to be as safe as its sources.
	 * @param models those sources that exist
	 * @param configs settings by topic, as far as they are known
	 */
	public TopicSafety safety(List<TopicState> models, Map<String, Config> configs) {
		return new TopicSafety(switch (this.kind) {
			case DEAD_LETTER -> TopicSafety.Content.LETTERS;
			case SIDE -> TopicSafety.Content.RETRIES;
			case SCHEDULED -> TopicSafety.Content.SCHEDULED;
			case FORWARD -> TopicSafety.Content.FORWARDED;
		}, models, configs);
	}

	/** Says why the topic gets no copy while it is compacted, and names the cure. */
	public String describeCompaction(KafkaScripts scripts) {
		// With the new policy, a retention would apply to the letters that the topic has.
		Map<String, String> cure = new TreeMap<>(
				(this.kind == Destination.Kind.DEAD_LETTER) ? TopicRetention.UNLIMITED : Map.of());
		cure.put(TopicConfig.CLEANUP_POLICY_CONFIG, TopicConfig.CLEANUP_POLICY_DELETE);
		return this + " is compacted, so it would keep only the last record of each key. Set another topic with "
				+ this.kind.alternative + ". Or change its cleanup.policy, which needs no restart:\n"
				+ scripts.configure(this.name, cure);
	}

	/** Describes for operators what happens while the topic cannot be written. */
	public String consequence() {
		return this.kind.records + " stay in memory";
	}

	@Override
	public String toString() {
		return StringUtils.capitalize(this.kind.text) + " '" + this.name + "'";
	}

}
