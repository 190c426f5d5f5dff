package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.core.NestedExceptionUtils;

/**
 * The producers that write to one cluster for one {@link Purpose}. Each is created on
 * first use. <em>Thread-safe.</em>
 * <p>
 * An application may log in as one Kafka user for its consumers and as another for its
 * producers. A topic is written as the consumers' user, unless only the producers' user
 * may write it. If the cluster denies idempotent writes, or refuses gzip for reports, the
 * producers are replaced by ones without that feature.
 */
final class ClusterProducers implements CopyProducers {

	private static final Logger LOGGER = LoggerFactory.getLogger(ClusterProducers.class);

	/**
	 * Delivery timeout of copies. A write that times out may have been stored, so sending
	 * it anew could duplicate it. An idempotent producer therefore keeps trying for as
	 * long as brokers remember its id by default.
	 */
	private static final int COPY_TIMEOUT_MILLIS = (int) TimeUnit.DAYS.toMillis(1);

	/**
	 * Delivery timeout of jobs. It is longer than a quota delays a write, because a job
	 * does not repeat a write that has timed out.
	 */
	private static final int JOB_TIMEOUT_MILLIS = 120_000;

	/** Timeout of each request that only checks the cluster or a topic. */
	private static final Duration CHECK_TIMEOUT = Duration.ofSeconds(3);

	/**
	 * A request has one batch for each partition, and only one request is under way. So
	 * where a write is slow, the size of a batch decides the pace.
	 */
	private static final int LARGE_BATCH_BYTES = (int) Math.min(512 * 1024, Runtime.getRuntime().maxMemory() / 2048);

	/**
	 * So many partitions get large batches, because even a batch with one record takes
	 * its full size. With two batches each, that is under a twentieth of the heap, and
	 * leaves a quarter of the producer's buffer free.
	 */
	private static final int MAX_LARGE_BATCHES = 48;

	private final KafkaUsers users;

	private final Purpose purpose;

	/** The user that was chosen to write, by topic. */
	private final Map<String, Writer> writers = new ConcurrentHashMap<>();

	/** Whether the cluster has refused a compressed report. Volatile; set once. */
	private volatile boolean isGzipRefused;

	/** The user whose write was denied last, by topic. */
	private final Map<String, KafkaUser> deniedUsers = new ConcurrentHashMap<>();

	private final Map<Variant, Producer<byte[], byte[]>> producers = new ConcurrentHashMap<>();

	ClusterProducers(KafkaUsers users, Purpose purpose) {
		this.users = users;
		this.purpose = purpose;
	}

	@Override
	public Producer<byte[], byte[]> of(String topic, Compression compression) {
		Writer writer = this.writers.get(topic);
		if (writer == null) {
			writer = chooseWriter(topic);
			this.writers.put(topic, writer);
		}
		Variant wanted = variant(writer.user(), compression, writer.largeBatches() > 0);
		Producer<byte[], byte[]> producer = this.producers.get(wanted);
		if (producer != null) {
			return producer;
		}
		// Close the producers whose settings the cluster has rejected meanwhile. An
		// idempotent producer that was denied a producer id would ask for one again and
		// again.
		close((other) -> !other.equals(variant(other.user(), other.compression(), other.hasLargeBatches())));
		return this.producers.computeIfAbsent(wanted, this::create);
	}

	private Variant variant(KafkaUser user, Compression compression, boolean hasLargeBatches) {
		return new Variant(user, compression, user.isIdempotenceDenied(),
				this.purpose == Purpose.REPORTS && !this.isGzipRefused, hasLargeBatches);
	}

	/**
	 * Chooses the consumers' user, unless it lacks the permission or was just denied, and
	 * the producers' user may write.
	 */
	private Writer chooseWriter(String topic) {
		KafkaUser consumer = this.users.consumer();
		TopicState state = consumer.topics().withDenialBackoff().state(topic);
		int largeBatches = takesLargeBatches(state, consumer) ? state.partitions().size() : 0;
		Writer own = new Writer(consumer, state.allows(AclOperation.WRITE), largeBatches);
		if (own.isAllowed() && !consumer.equals(this.deniedUsers.remove(topic))) {
			return own;
		}
		return this.users.producer()
			.filter((other) -> mayWrite(other, state))
			.map((other) -> new Writer(other, true, largeBatches))
			.orElse(own);
	}

	/**
	 * Whether a topic is known to accept large batches, and their memory is left. Older
	 * clients would split a refused batch into batches of the same size for ever.
	 */
	private boolean takesLargeBatches(TopicState topic, KafkaUser user) {
		int partitions = this.writers.values().stream().mapToInt(Writer::largeBatches).sum();
		if (this.purpose == Purpose.REPORTS || partitions + topic.partitions().size() > MAX_LARGE_BATCHES
				|| ClientProperties.limitsBatches(user.properties())
				|| ClientProperties.limitsBatches(this.users.producerProperties())) {
			return false;
		}
		try {
			return setting(topic, user.topics().withDenialBackoff().withTimeout(CHECK_TIMEOUT),
					TopicConfig.MAX_MESSAGE_BYTES_CONFIG)
				.orElse(0) >= LARGE_BATCH_BYTES;
		}
		catch (ClusterException ex) {
			LOGGER.debug("'{}' gets small batches, because its settings are unknown", topic.name(), ex);
			return false;
		}
	}

	/** A number among the settings of a topic, unless it may not be read. */
	private static Optional<Integer> setting(TopicState topic, TopicAdmin admin, String name) {
		return Optional.ofNullable(admin.configs(List.of(topic)).get(topic.name()))
			.map((config) -> config.get(name))
			.map(ConfigEntry::value)
			.map(Integer::valueOf);
	}

	private static boolean mayWrite(KafkaUser other, TopicState topic) {
		try {
			TopicState seen = other.topics().state(topic.name());
			// Also compare the topic ids, because two clusters that were set up from one
			// template may have the same cluster id.
			return seen.allows(AclOperation.WRITE) && (topic.isDenied() || Objects.equals(topic.id(), seen.id()));
		}
		catch (ClusterException ex) {
			LOGGER.warn("The user of the application's producers cannot write copies; trying that of its consumers. {}",
					ex.getMessage());
			return false;
		}
	}

	private Producer<byte[], byte[]> create(Variant variant) {
		Map<String, Object> properties = ClientProperties.producer(variant.user().properties(),
				this.users.producerProperties(), this.purpose.clientIdPrefix);
		if (variant.prefersGzip()) {
			properties.putIfAbsent(ProducerConfig.COMPRESSION_TYPE_CONFIG, "gzip");
		}
		if (variant.hasLargeBatches()) {
			properties.put(ProducerConfig.BATCH_SIZE_CONFIG, LARGE_BATCH_BYTES);
		}
		if (variant.isIdempotenceDenied()) {
			properties.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, false);
		}
		if (this.purpose == Purpose.JOBS) {
			properties.merge(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, JOB_TIMEOUT_MILLIS,
					(usual, job) -> Math.max((Integer) usual, (Integer) job));
		}
		if (variant.compression() != Compression.CONFIGURED) {
			properties.put(ProducerConfig.COMPRESSION_TYPE_CONFIG,
					variant.compression().name().toLowerCase(Locale.ROOT));
		}
		boolean isIdempotent = Boolean
			.parseBoolean(String.valueOf(properties.get(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG)).trim());
		if (this.purpose == Purpose.COPIES && isIdempotent) {
			properties.merge(ProducerConfig.DELIVERY_TIMEOUT_MS_CONFIG, COPY_TIMEOUT_MILLIS,
					(usual, copy) -> Math.max((Integer) usual, (Integer) copy));
		}
		// In an ordered queue, the next record of a key waits for each copy. Copies that
		// arrive during a request still share the next one.
		if (this.purpose == Purpose.COPIES) {
			properties.put(ProducerConfig.LINGER_MS_CONFIG, 0);
		}
		return variant.user().clients().producer(properties);
	}

	@Override
	public boolean onWriteFailure(String topic, Throwable error) {
		Throwable cause = NestedExceptionUtils.getMostSpecificCause(error);
		Writer writer = this.writers.get(topic);
		// The user may write the topic, so a denial on the cluster concerns idempotence.
		if (writer != null && writer.isAllowed() && cause instanceof ClusterAuthorizationException) {
			return disableIdempotence(writer.user());
		}
		if (writer != null && cause instanceof AuthorizationException) {
			this.writers.remove(topic);
			this.deniedUsers.put(topic, writer.user());
		}
		return this.purpose == Purpose.REPORTS && Compression.mayBeRefused(cause) && disableGzip(cause);
	}

	/**
	 * Switches idempotence off for a user. Kafka allows it to every user that may write,
	 * but some managed services do not.
	 * @return whether idempotence may have caused the failure, so that a new write can
	 * succeed
	 */
	private static boolean disableIdempotence(KafkaUser user) {
		if (user.markIdempotenceDenied()) {
			LOGGER
				.warn("Cluster {} denies idempotent writes, so the queues write without them; after a lost connection, a copy may be written twice. "
						+ "To avoid that, grant IDEMPOTENT_WRITE on the cluster (kafka-cluster:WriteDataIdempotently on Amazon MSK), and restart",
						user.address());
		}
		return user.isIdempotenceDenialRecent();
	}

	/**
	 * Stops compressing reports by default.
	 * @return whether a producer that prefers gzip is still open, and so may have caused
	 * the failure
	 */
	private boolean disableGzip(Throwable cause) {
		if (!this.isGzipRefused) {
			this.isGzipRefused = true;
			LOGGER.info("Reports are no longer compressed by default, because the cluster has refused one: {}",
					cause.toString());
		}
		return this.producers.keySet().stream().anyMatch(Variant::prefersGzip);
	}

	/**
	 * A check that fails counts as an outage, too, unless the cluster has denied the
	 * request or the login, or does not offer the request. Those answers show that it is
	 * up.
	 */
	@Override
	public boolean hasOutage(String topic) {
		Writer writer = this.writers.get(topic);
		TopicAdmin admin = ((writer != null) ? writer.user() : this.users.consumer()).topics()
			.withDenialBackoff()
			.withTimeout(CHECK_TIMEOUT);
		try {
			TopicState state = admin.state(topic);
			return lacksReplicas(state, admin)
					|| admin.knownOffsets(state.partitions(), OffsetSpec.latest(), IsolationLevel.READ_UNCOMMITTED)
						.size() < state.partitions().size();
		}
		catch (ClusterException ex) {
			return !(ex.isDenied() || ex.isUnsupported() || ex.getCause() instanceof AuthenticationException);
		}
	}

	/**
	 * Whether a partition has fewer in-sync replicas than {@code min.insync.replicas}. If
	 * that setting cannot be read, every missing replica counts.
	 */
	private static boolean lacksReplicas(TopicState topic, TopicAdmin admin) {
		int needed = setting(topic, admin, TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG).orElse(Integer.MAX_VALUE);
		return topic.partitionInfos()
			.stream()
			.anyMatch((partition) -> partition.isr().size() < Math.min(needed, partition.replicas().size()));
	}

	/**
	 * Closes the producers at shutdown. It waits only a second for each, because records
	 * whose copy is not acknowledged run again anyway.
	 */
	void close() {
		this.producers.values().forEach((producer) -> producer.close(Duration.ofSeconds(1)));
		this.producers.clear();
	}

	@Override
	public void reset() {
		this.writers.clear();
		close((variant) -> true);
	}

	private void close(Predicate<Variant> which) {
		for (Variant variant : this.producers.keySet()) {
			Producer<byte[], byte[]> producer = which.test(variant) ? this.producers.remove(variant) : null;
			if (producer != null) {
				producer.close(Duration.ofSeconds(this.purpose.closeSeconds));
			}
		}
	}

	/** What the producers write. */
	enum Purpose {

		/** Dead letters and other copies. */
		COPIES("queue-dead-letters", 20),

		/** Merged dead letters, and the notes that mark letters as resolved. */
		JOBS("queue-jobs", 20),

		/** Reports, which must not delay a shutdown. */
		REPORTS("queue-reports", 1);

		private final String clientIdPrefix;

		/** Time in which a producer may finish its writes when it is closed. */
		private final int closeSeconds;

		Purpose(String clientIdPrefix, int closeSeconds) {
			this.clientIdPrefix = clientIdPrefix;
			this.closeSeconds = closeSeconds;
		}

	}

	/**
	 * The user that writes a topic.
	 *
	 * @param isAllowed whether it is known to have the permission
	 * @param largeBatches the number of partitions if they get large batches, otherwise 0
	 */
	private record Writer(KafkaUser user, boolean isAllowed, int largeBatches) {
	}

	/**
	 * The settings in which producers differ. There is one producer for each variant.
	 */
	private record Variant(KafkaUser user, Compression compression, boolean isIdempotenceDenied, boolean prefersGzip,
			boolean hasLargeBatches) {
	}

}
