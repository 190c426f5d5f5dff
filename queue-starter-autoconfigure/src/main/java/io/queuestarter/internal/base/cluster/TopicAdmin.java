package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.DeleteRecordsOptions;
import org.apache.kafka.clients.admin.DescribeClusterOptions;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeLogDirsOptions;
import org.apache.kafka.clients.admin.DescribeTopicsOptions;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.ListTopicsOptions;
import org.apache.kafka.clients.admin.LogDirDescription;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.admin.ReplicaInfo;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.TopicExistsException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends admin requests about topics, as one Kafka user. A request that fails or times
 * out, by default after ten seconds, throws a {@link ClusterException}.
 * <em>Thread-safe.</em>
 */
public final class TopicAdmin {

	private static final Logger LOGGER = LoggerFactory.getLogger(TopicAdmin.class);

	private final AdminRequests requests;

	TopicAdmin(AdminRequests requests) {
		this.requests = requests;
	}

	/**
	 * Returns a view for background checks. It answers with a recent denial instead of
	 * repeating the request, because brokers log each denied request. It also combines
	 * the descriptions of many callers into one request.
	 */
	public TopicAdmin withDenialBackoff() {
		return new TopicAdmin(this.requests.withDenialBackoff());
	}

	/** Returns a view whose requests have another timeout. */
	public TopicAdmin withTimeout(Duration timeout) {
		return new TopicAdmin(this.requests.withTimeout(timeout));
	}

	/** Returns the names of all topics that the user may see. */
	public Set<String> names() {
		return this.requests.sendAndAwait("list the topics",
				(admin) -> admin.listTopics(new ListTopicsOptions().timeoutMs(this.requests.timeoutMillis())).names());
	}

	public TopicState state(String topic) {
		return Objects.requireNonNull(states(List.of(topic)).get(topic));
	}

	/**
	 * Describes topics. A topic that is absent or denied causes no exception; its state
	 * says so.
	 */
	public Map<String, TopicState> states(Collection<String> topics) {
		Map<String, TopicState> states = new HashMap<>();
		Set<String> asked = new HashSet<>();
		for (String topic : topics) {
			if (topic.length() > TopicState.MAX_NAME_LENGTH) {
				states.put(topic, TopicState.absent(topic));
			}
			else if (this.requests.activeDenial("topic", topic, this::names) != null) {
				states.put(topic, TopicState.denied(topic));
			}
			else {
				asked.add(topic);
			}
		}
		describe(asked).forEach((topic, answer) -> states.put(topic, state(topic, answer)));
		return states;
	}

	/** Describes those topics that exist and may be read. */
	public List<TopicState> readable(Collection<String> topics) {
		return states(topics).values().stream().filter((topic) -> topic.allows(AclOperation.READ)).toList();
	}

	private Map<String, KafkaFuture<TopicDescription>> describe(Collection<String> topics) {
		return topics.isEmpty() ? Map.of()
				: this.requests.send((admin) -> this.requests.hasDenialBackoff()
						? this.requests.descriptions().describe(admin, topics, options())
						: admin.describeTopics(topics, options()).topicNameValues());
	}

	private DescribeTopicsOptions options() {
		return new DescribeTopicsOptions().includeAuthorizedOperations(true).timeoutMs(this.requests.timeoutMillis());
	}

	private TopicState state(String topic, KafkaFuture<TopicDescription> answer) {
		try {
			return this.requests.find("describe", "topic", topic, answer)
				.map(TopicState::of)
				.orElseGet(() -> TopicState.absent(topic));
		}
		catch (ClusterException ex) {
			if (ex.isDenied()) {
				return TopicState.denied(topic);
			}
			throw ex;
		}
	}

	/**
	 * Requests the descriptions of topics and the id of their cluster, without waiting.
	 */
	public PendingDescriptions requestDescriptions(Collection<String> topics) {
		TopicDescriber descriptions = this.requests.descriptions();
		return this.requests.send((admin) -> {
			Map<String, KafkaFuture<TopicDescription>> answers = descriptions.describe(admin, topics, options());
			return new PendingDescriptions(descriptions.clusterId(answers.values(), () -> clusterId(admin)), answers);
		});
	}

	String clusterId() {
		return this.requests.sendAndAwait("describe the cluster", this::clusterId);
	}

	private KafkaFuture<String> clusterId(Admin admin) {
		return admin.describeCluster(new DescribeClusterOptions().timeoutMs(this.requests.timeoutMillis())).clusterId();
	}

	/** Returns the partitions of those topics that exist. */
	public List<TopicPartition> partitions(Collection<String> topics) {
		return states(topics).values().stream().flatMap((topic) -> topic.partitions().stream()).toList();
	}

	/**
	 * Reads the settings of topics. The result leaves out topics whose settings the
	 * cluster does not reveal.
	 */
	public Map<String, Config> configs(Collection<TopicState> topics) {
		List<ConfigResource> resources = topics.stream()
			.filter((topic) -> topic.allows(AclOperation.DESCRIBE_CONFIGS))
			.map((topic) -> new ConfigResource(ConfigResource.Type.TOPIC, topic.name()))
			.toList();
		Map<String, Config> configs = new HashMap<>();
		this.requests
			.send((admin) -> admin
				.describeConfigs(resources, new DescribeConfigsOptions().timeoutMs(this.requests.timeoutMillis()))
				.values())
			.forEach((topic, answer) -> {
				try {
					configs.put(topic.name(),
							this.requests.await("read the settings of topic '" + topic.name() + "'", answer));
				}
				catch (ClusterException ex) {
					if (!ex.isDenied() && !ex.isUnsupported()) {
						throw ex;
					}
				}
			});
		return configs;
	}

	/**
	 * Reads the bytes that a partition takes on its leader's disk. The result is empty if
	 * the cluster does not reveal them, which needs {@code DESCRIBE} on the cluster.
	 */
	public OptionalLong size(TopicPartition partition) {
		try {
			return state(partition.topic()).partitionInfos()
				.stream()
				.filter((info) -> info.partition() == partition.partition() && info.leader() != null)
				.flatMap((info) -> directories(info.leader().id()).values().stream())
				.flatMap((directory) -> Stream.ofNullable(directory.replicaInfos().get(partition)))
				.mapToLong(ReplicaInfo::size)
				.max();
		}
		catch (ClusterException ex) {
			LOGGER.debug("The size of '{}' stays unknown", partition, ex);
			return OptionalLong.empty();
		}
	}

	private Map<String, LogDirDescription> directories(int broker) {
		DescribeLogDirsOptions options = new DescribeLogDirsOptions().timeoutMs(this.requests.timeoutMillis());
		return this.requests.unlessDenied("sizes", "cluster",
				() -> this.requests.sendAndAwait("read the sizes of partitions", (admin) -> Objects
					.requireNonNull(admin.describeLogDirs(List.of(broker), options).descriptions().get(broker))));
	}

	/** Reads the start or end offsets of partitions. */
	public Map<TopicPartition, Long> offsets(Collection<TopicPartition> partitions, OffsetSpec which) {
		return offsets(partitions, which, IsolationLevel.READ_UNCOMMITTED, (error) -> {
			throw error;
		});
	}

	/**
	 * Reads the offsets of those partitions whose leader answers.
	 * @param isolation with {@code READ_COMMITTED}, the end of a partition is before its
	 * first open transaction
	 */
	public Map<TopicPartition, Long> knownOffsets(Collection<TopicPartition> partitions, OffsetSpec which,
			IsolationLevel isolation) {
		return offsets(partitions, which, isolation, (error) -> LOGGER.debug("An offset stays unknown", error));
	}

	/** Reads the start and end offsets of partitions. */
	public Map<TopicPartition, LogSpan> spans(Collection<TopicPartition> partitions) {
		return spans(partitions, this::offsets);
	}

	/**
	 * Reads the start and end offsets of those partitions whose leader answers.
	 * @param isolation with {@code READ_COMMITTED}, the end of a partition is before its
	 * first open transaction
	 */
	public Map<TopicPartition, LogSpan> knownSpans(Collection<TopicPartition> partitions, IsolationLevel isolation) {
		return spans(partitions, (asked, which) -> knownOffsets(asked, which, isolation));
	}

	/**
	 * The ends are read first, because a log that ends at 0 needs no second request, and
	 * most side and dead-letter topics do.
	 */
	private static Map<TopicPartition, LogSpan> spans(Collection<TopicPartition> partitions,
			BiFunction<Collection<TopicPartition>, OffsetSpec, Map<TopicPartition, Long>> offsets) {
		Map<TopicPartition, Long> ends = offsets.apply(partitions, OffsetSpec.latest());
		List<TopicPartition> written = partitions.stream().filter((each) -> ends.getOrDefault(each, 0L) > 0).toList();
		Map<TopicPartition, Long> starts = written.isEmpty() ? Map.of() : offsets.apply(written, OffsetSpec.earliest());
		Map<TopicPartition, LogSpan> spans = new HashMap<>();
		ends.forEach((partition, end) -> {
			Long start = (end > 0) ? starts.get(partition) : end;
			if (start != null) {
				// Records may have been written and deleted between the two requests.
				spans.put(partition, new LogSpan(start, Math.max(start, end)));
			}
		});
		return spans;
	}

	/**
	 * Returns the highest timestamp in some partitions; empty if the cluster does not
	 * offer that request, or no partition is given. If the partitions have no records,
	 * the result is Kafka's -1, a time before the epoch.
	 */
	public Optional<Instant> latestTimestamp(Collection<TopicPartition> partitions) {
		try {
			return this.requests
				.await("read the latest timestamps",
						listOffsets(partitions, OffsetSpec.maxTimestamp(), IsolationLevel.READ_UNCOMMITTED).all())
				.values()
				.stream()
				.map((found) -> Instant.ofEpochMilli(found.timestamp()))
				.max(Comparator.naturalOrder());
		}
		catch (ClusterException ex) {
			if (ex.isUnsupported()) {
				return Optional.empty();
			}
			throw ex;
		}
	}

	/** The timestamp of the first record of each partition that has one. */
	public Map<TopicPartition, Instant> firstTimestamps(Collection<TopicPartition> partitions) {
		Map<TopicPartition, Instant> timestamps = new HashMap<>();
		this.requests
			.await("read the first timestamps",
					listOffsets(partitions, OffsetSpec.forTimestamp(0), IsolationLevel.READ_UNCOMMITTED).all())
			.forEach((partition, first) -> {
				if (first.offset() >= 0) {
					timestamps.put(partition, Instant.ofEpochMilli(first.timestamp()));
				}
			});
		return timestamps;
	}

	private Map<TopicPartition, Long> offsets(Collection<TopicPartition> partitions, OffsetSpec which,
			IsolationLevel isolation, Consumer<ClusterException> failed) {
		ListOffsetsResult answers = listOffsets(partitions, which, isolation);
		Map<TopicPartition, Long> offsets = new HashMap<>();
		for (TopicPartition partition : partitions) {
			try {
				offsets.put(partition,
						this.requests
							.await("read the offsets of '" + partition + "'", answers.partitionResult(partition))
							.offset());
			}
			catch (ClusterException ex) {
				failed.accept(ex);
			}
		}
		return offsets;
	}

	private ListOffsetsResult listOffsets(Collection<TopicPartition> partitions, OffsetSpec which,
			IsolationLevel isolation) {
		Map<TopicPartition, OffsetSpec> specs = new HashMap<>();
		partitions.forEach((partition) -> specs.put(partition, which));
		return this.requests.send((admin) -> admin.listOffsets(specs,
				new ListOffsetsOptions(isolation).timeoutMs(this.requests.timeoutMillis())));
	}

	/** Whether the cluster would create a topic with its defaults. Creates nothing. */
	public boolean mayCreate(String topic) {
		try {
			requestCreation(new NewTopic(topic, Optional.empty(), Optional.empty()), true);
			return true;
		}
		catch (ClusterException ex) {
			if (ex.isUnanswered()) {
				throw ex;
			}
			LOGGER.debug("Topic '{}' could not be created", topic, ex);
			return false;
		}
	}

	/** Creates a topic. Returns false if it exists already. */
	boolean create(NewTopic topic) {

		try {
			requestCreation(topic, false);
			return true;
		}
		catch (ClusterException ex) {
			if (ex.getCause() instanceof TopicExistsException) {
				return false;
			}
			throw ex;
		}
	}

	private void requestCreation(NewTopic topic, boolean validateOnly) {
		CreateTopicsOptions options = new CreateTopicsOptions().validateOnly(validateOnly)
			.timeoutMs(this.requests.timeoutMillis());
		this.requests.sendAndAwait((validateOnly ? "validate" : "create") + " topic '" + topic.name() + "'",
				(admin) -> admin.createTopics(List.of(topic), options).all());
	}

	/**
	 * Runs the attempts to create a topic. With denial backoff, a recent refusal is
	 * thrown instead.
	 */
	TopicState unlessRefused(String topic, Supplier<TopicState> attempts) {
		return this.requests.unlessDenied("create", topic, attempts);
	}

	/**
	 * Deletes records.
	 * @return the failures; after a timeout, the records may have been deleted
	 * nevertheless
	 */
	public Map<TopicPartition, ClusterException> delete(Map<TopicPartition, RecordsToDelete> deletions) {
		Map<TopicPartition, ClusterException> failures = new HashMap<>();
		this.requests
			.send((admin) -> admin
				.deleteRecords(deletions, new DeleteRecordsOptions().timeoutMs(this.requests.timeoutMillis()))
				.lowWatermarks())
			.forEach((partition, answer) -> {
				try {
					this.requests.await("delete records", answer);
				}
				catch (ClusterException ex) {
					failures.put(partition, ex);
				}
			});
		return failures;
	}

}
