package io.queuestarter.internal.spring.listener.consumer;

import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.config.ConfigDef;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.core.ConsumerFactory;
import org.springframework.util.StringUtils;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.handler.decode.type.TypeSettings;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.reread.Readers;
import io.queuestarter.internal.engine.spread.GroupMembership;
import io.queuestarter.internal.engine.spread.SpreadAssignor;

/**
 * Creates the consumers of one queue with the application's consumer factory, and sets
 * the properties that a queue needs. The queue wraps each consumer, to intercept the
 * container's calls.
 * <p>
 * The consumers fetch bytes, and the application's deserializers run on the worker
 * threads. So an undecodable record does not stop the consumer, and its bytes go to the
 * dead letter.
 */
public final class QueueConsumerFactory implements ConsumerFactory<byte[], byte[]> {

	private static final Pattern ILLEGAL = Pattern.compile("[^a-zA-Z0-9._-]");

	private final ConsumerFactory<?, ?> application;

	private final Queue queue;

	private final QueueRuntime runtime;

	private final String isolationLevel;

	private final ConsumerSettings consumerSettings;

	private final Decoders decoders;

	/** Read on first use, because only the built-in converter needs them. */
	private final SingletonSupplier<TypeSettings> typeSettings;

	private final ByteConsumers byteConsumers;

	private final Interceptors interceptors;

	private final AtomicBoolean isSessionRefused = new AtomicBoolean();

	private final AtomicBoolean hasChosenSession = new AtomicBoolean();

	private final BrokerSession brokerSession;

	/** Volatile; set before the queue starts. */
	private volatile UnaryOperator<Consumer<byte[], byte[]>> wrapper = UnaryOperator.identity();

	public QueueConsumerFactory(ApplicationBeans beans, Queue queue, QueueRuntime runtime,
			@Nullable Properties listener) {
		this.runtime = runtime;
		this.isolationLevel = beans.isolationLevel();
		this.application = beans.consumers();
		this.queue = queue;
		Map<String, Object> properties = new HashMap<>(this.application.getConfigurationProperties());
		properties.put(ConsumerConfig.GROUP_ID_CONFIG, queue.group());
		properties.putIfAbsent(ConsumerConfig.CLIENT_ID_CONFIG, "consumer-" + queue.group() + "-" + escape(queue.id()));
		this.consumerSettings = new ConsumerSettings(properties, (listener != null) ? listener : new Properties());
		this.decoders = new Decoders(this.application, this.consumerSettings, queue.settings().adopted() != null,
				beans.allowsTrailingText());
		this.typeSettings = SingletonSupplier
			.of(() -> TypeSettings.of(queue.id(), this.consumerSettings.all(), beans.producerProperties().get()));
		this.brokerSession = new BrokerSession(queue.settings(), this.consumerSettings,
				() -> queue.cluster().groups().requestConfiguration(queue.group()), queue.time()::nanoTime);
		this.byteConsumers = new ByteConsumers(this.application, queue, this.decoders::hasInstances);
		this.interceptors = new Interceptors(this.consumerSettings, queue);
		queue.setIsolation(isolationOf(this.consumerSettings));
		queue.setConfiguredSession(this.consumerSettings.sessionTimes().timeout());
	}

	private IsolationLevel isolationOf(ConsumerSettings settings) {
		Object level = isAdopted() ? settings.get(ConsumerConfig.ISOLATION_LEVEL_CONFIG)
				: settings.listener().getProperty(ConsumerConfig.ISOLATION_LEVEL_CONFIG, this.isolationLevel);
		return String.valueOf(level).strip().equalsIgnoreCase("read_committed") ? IsolationLevel.READ_COMMITTED
				: IsolationLevel.READ_UNCOMMITTED;
	}

	public Queue queue() {
		return this.queue;
	}

	/**
	 * Whether this is a plain {@code @KafkaListener} that runs as a queue. Such a
	 * listener keeps Kafka's defaults, its assignor and its {@code group.instance.id}.
	 */
	private boolean isAdopted() {
		return this.queue.settings().adopted() != null;
	}

	/**
	 * Whether the queue sets the assignors itself. It leaves a configured assignor alone,
	 * and with the {@code consumer} group protocol, the broker assigns the partitions.
	 */
	private boolean choosesAssignor(ConsumerSettings settings) {
		return !isAdopted() && settings.get(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG) == null
				&& settings.usesClassicProtocol();
	}

	/**
	 * Whether the queue may use {@code SpreadAssignor}, which balances the partitions of
	 * all queues between instances. A dead-letter listener has too little work to count.
	 * With a rack or zone, Kafka's assignor stays, because only it prefers the partitions
	 * of a consumer's rack.
	 */
	public boolean maySpread() {
		return choosesAssignor(this.consumerSettings) && !this.queue.settings().readsLetters()
				&& this.consumerSettings.get(ConsumerConfig.CLIENT_RACK_CONFIG) == null
				&& this.queue.settings().properties().zone().own() == null;
	}

	public void wrapWith(UnaryOperator<Consumer<byte[], byte[]>> other) {
		this.wrapper = other;
	}

	public Decoders decoders() {
		return this.decoders;
	}

	public TypeSettings typeSettings() {
		return this.typeSettings.obtain();
	}

	public Interceptors interceptors() {
		return this.interceptors;
	}

	@Override
	public Consumer<byte[], byte[]> createConsumer(@Nullable String groupId, @Nullable String clientIdPrefix,
			@Nullable String clientIdSuffix) {
		return createConsumer(groupId, clientIdPrefix, clientIdSuffix, null);
	}

	@Override
	public Consumer<byte[], byte[]> createConsumer(@Nullable String groupId, @Nullable String clientIdPrefix,
			@Nullable String clientIdSuffix, @Nullable Properties listenerProperties) {
		Properties properties = new Properties();
		if (listenerProperties != null) {
			listenerProperties.stringPropertyNames()
				.forEach((name) -> properties.setProperty(name, listenerProperties.getProperty(name)));
		}
		ConsumerSettings settings = new ConsumerSettings(this.application.getConfigurationProperties(), properties);
		properties.setProperty(ConsumerConfig.KEY_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class.getName());
		properties.setProperty(ConsumerConfig.VALUE_DESERIALIZER_CLASS_CONFIG, ByteArrayDeserializer.class.getName());
		properties.setProperty(ConsumerConfig.ENABLE_AUTO_COMMIT_CONFIG, "false");
		OffsetReset reset = offsetReset(settings, properties);
		if (choosesAssignor(settings)) {
			setAssignors(properties);
		}
		if (!isAdopted()) {
			properties.putIfAbsent(ConsumerConfig.ISOLATION_LEVEL_CONFIG, this.isolationLevel);
		}
		this.queue.setIsolation(isolationOf(settings));
		FetchSizes.setDefaults(settings, this.queue.settings().limits().bytes(),
				this.queue.lanes().heapShare().fetch());
		slowHeartbeatThread(settings);
		String zone = this.queue.settings().properties().zone().own();
		if (zone != null && settings.get(ConsumerConfig.CLIENT_RACK_CONFIG) == null) {
			properties.setProperty(ConsumerConfig.CLIENT_RACK_CONFIG, zone);
		}
		this.interceptors.configure(properties);
		UnaryOperator<Properties> withSession = chooseSession(settings);
		Readers readers = readers(groupId, clientIdPrefix, clientIdSuffix, properties,
				settings.get(ConsumerConfig.FETCH_MAX_WAIT_MS_CONFIG));
		String instanceId = instanceId(settings, clientIdSuffix);
		Supplier<Consumer<byte[], byte[]>> members = () -> this.wrapper
			.apply(this.byteConsumers.create(groupId, clientIdPrefix, clientIdSuffix, withSession.apply(properties)));
		if (instanceId == null) {
			return this.queue.createConsumer(members, readers, reset);
		}
		properties.setProperty(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG, instanceId);
		return this.queue.createConsumer(() -> this.queue.staticMembers().member(instanceId, members), readers, reset);
	}

	/**
	 * Gives the queue its session policy, and returns what adds its times to the
	 * properties of a member.
	 */
	private UnaryOperator<Properties> chooseSession(ConsumerSettings declared) {
		ConsumerSettings settings = (this.queue.settings().properties().takeoverTime() != null)
				? this.byteConsumers.withPropertiesOfCode(declared) : declared;
		this.queue.setConfiguredSession(settings.sessionTimes().timeout());
		if (settings.usesClassicProtocol()) {
			ClassicSession session = new ClassicSession(this.queue.settings(), settings,
					this.runtime.shares().consumerCount(), this.isSessionRefused);
			if (!this.hasChosenSession.getAndSet(true)) {
				session.warnIfOverruled(settings);
			}
			this.queue.consumers().sessionPolicy(session);
			return session::applyTo;
		}
		this.queue.consumers().sessionPolicy(this.brokerSession);
		return UnaryOperator.identity();
	}

	/**
	 * With the classic protocol, each consumer has a heartbeat thread that wakes after
	 * each {@code retry.backoff.ms}. For 200 push queues, Kafka's 100 ms would mean 2,000
	 * times a second. The interval of the heartbeats stays the same.
	 */
	private void slowHeartbeatThread(ConsumerSettings settings) {
		if (this.runtime.shares().isOneOfManyPushQueues(this.queue.settings()) && settings.usesClassicProtocol()
				&& settings.get(ConsumerConfig.RETRY_BACKOFF_MS_CONFIG) == null) {
			settings.listener().setProperty(ConsumerConfig.RETRY_BACKOFF_MS_CONFIG, "500");
		}
	}

	/**
	 * Sets {@code auto.offset.reset} to {@code earliest} if it is missing, {@code latest}
	 * or {@code by_duration}, and returns what the queue must apply itself. With these
	 * two, Kafka's client would also skip the rest of a log after retention has deleted
	 * its position. A missing value means {@code latest} only for an adopted listener.
	 */
	private OffsetReset offsetReset(ConsumerSettings settings, Properties properties) {
		// These settings include what the code of an adopted listener's factory sets.
		String annotatedReset = this.consumerSettings.listener().getProperty(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG);
		if (isAdopted() && annotatedReset != null) {
			properties.putIfAbsent(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, annotatedReset);
		}
		Object configured = settings.get(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG);
		OffsetReset reset = (configured != null) ? OffsetReset.of(configured.toString().trim())
				: isAdopted() ? OffsetReset.DEFAULT_LATEST : OffsetReset.BY_CLIENT;
		if (configured == null || reset.skipsOldRecords()) {
			properties.setProperty(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
		}
		return reset;
	}

	/**
	 * Sets the assignors. Kafka's assignor is always listed, because a group uses the
	 * first assignor that all members have, and another member may not spread its queues.
	 */
	private void setAssignors(Properties properties) {
		String assignors = CooperativeStickyAssignor.class.getName();
		GroupMembership membership = this.runtime.spread().membership(this.queue.id());
		// Spreading is needless if the application has just one queue, with an annotated
		// method.
		if (membership != null && !this.runtime.spread().isNeedless()) {
			assignors = SpreadAssignor.class.getName() + "," + assignors;
			properties.put(GroupMembership.PROPERTY, membership);
		}
		properties.setProperty(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG, assignors);
	}

	/**
	 * The factory of the queue's additional consumers, for example for side topics. They
	 * never subscribe, so they do not join the group.
	 */
	private Readers readers(@Nullable String groupId, @Nullable String prefix, @Nullable String suffix,
			Properties member, @Nullable Object fetchWait) {
		return (purpose) -> {
			Properties properties = new Properties();
			properties.putAll(member);
			properties.putAll(purpose.properties(fetchWait));
			return this.byteConsumers.create(groupId, prefix,
					Objects.toString(suffix, "") + "-" + purpose.name().toLowerCase(Locale.ROOT), properties);
		};
	}

	/**
	 * The {@code group.instance.id} of one consumer, or null if it has none. Queues may
	 * share a group, so it includes the queue's id, before the number that the container
	 * appends.
	 */
	private @Nullable String instanceId(ConsumerSettings settings, @Nullable String suffix) {
		Object configured = settings.get(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG);
		if (configured == null || !StringUtils.hasText(configured.toString())) {
			return null;
		}
		if (isAdopted()) {
			return configured.toString();
		}
		String number = (suffix != null) ? suffix : "";
		String base = configured.toString();
		if (base.endsWith(number)) {
			base = base.substring(0, base.length() - number.length());
		}
		return base + "-" + escape(this.queue.id()) + number;
	}

	/**
	 * Escapes the characters that Kafka forbids in a {@code group.instance.id}, which
	 * follows the rules of topic names.
	 */
	private static String escape(String id) {
		return ILLEGAL.matcher(id).replaceAll((match) -> "_" + Integer.toHexString(match.group().codePointAt(0)));
	}

	/** The {@code fetch.min.bytes} of the consumers. */
	public int fetchMinBytes() {
		String name = ConsumerConfig.FETCH_MIN_BYTES_CONFIG;
		return (Integer) ConfigDef.parseType(name, this.consumerSettings.getOrDefault(name), ConfigDef.Type.INT);
	}

	@Override
	public boolean isAutoCommit() {
		return false;
	}

	@Override
	public Map<String, Object> getConfigurationProperties() {
		return this.application.getConfigurationProperties();
	}

}
