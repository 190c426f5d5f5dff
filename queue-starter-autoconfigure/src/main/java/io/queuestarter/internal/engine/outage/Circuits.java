package io.queuestarter.internal.engine.outage;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.stream.Stream;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig.SlidingWindowType;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.Errors;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.ledger.Digests;

/**
 * The circuit breakers of one lane of a queue: a common breaker, and one for each circuit
 * key if keys are configured. A circuit key names the service that a record calls, so
 * that an outage pauses only the records of that service. <em>Thread-safe.</em>
 * <p>
 * Each circuit breaker uses the configuration of the Resilience4j instance with its name.
 * The breaker of a key, {@code <name>.<key>}, uses that of the common breaker. If the key
 * is a tenant, the registry has a hash in its place, because meters show that name.
 * Without such an instance, a breaker opens after 50 records have timed out or met an
 * outage, without a success in between.
 */
public final class Circuits {

	private static final Logger LOGGER = LoggerFactory.getLogger(Circuits.class);

	/**
	 * Limits the memory for the breakers of keys. Further keys replace idle ones, or
	 * share one circuit breaker.
	 */
	private static final int MAX_BREAKERS = 100;

	/** A key or tenant without an attempt for this time may lose its breaker. */
	static final long IDLE_NANOS = TimeUnit.MINUTES.toNanos(10);

	private static final int HASH_BYTES = 6;

	private static final String OTHERS = "others";

	static final CircuitBreakerConfig DEFAULT = CircuitBreakerConfig.custom()
		.slidingWindowType(SlidingWindowType.COUNT_BASED)
		.slidingWindowSize(50)
		.minimumNumberOfCalls(50)
		.failureRateThreshold(100)
		// Slow calls are not counted, because the timeout already fails them.
		.slowCallDurationThreshold(Duration.ofDays(2))
		.build();

	private final OutageSettings settings;

	private final CircuitBreakerRegistry registry;

	private final @Nullable Function<ConsumerRecord<byte[], byte[]>, @Nullable String> key;

	private final Map<String, Circuit> keyed = new ConcurrentHashMap<>();

	/**
	 * For the circuit breakers that the application has not configured, their names in
	 * the registry.
	 */
	private final Map<String, String> created = new ConcurrentHashMap<>();

	private final Circuit common;

	/** Volatile; whether records without a key use the common breaker. */
	private volatile boolean commonUsed;

	private final TimeSource time;

	/** Volatile; a clock that stops while an operator pauses the lane. */
	private volatile Stopwatch laneTime;

	private final LogLimit keyFaultLogLimit;

	private final PauseContext context;

	/** Set once, before the first record. */
	private volatile Runnable listener = () -> {
	};

	/**
	 * Creates the circuit breakers of a lane.
	 * @param key returns the circuit key of a record; {@code null} to use the header in
	 * the settings
	 */
	public Circuits(OutageSettings settings, CircuitBreakerRegistry registry,
			@Nullable Function<ConsumerRecord<byte[], byte[]>, @Nullable String> key, TimeSource time) {
		this.settings = settings;
		this.registry = registry;
		this.key = (key != null) ? key : (settings.keyHeader() != null) ? header(settings.keyHeader()) : null;
		this.time = time;
		this.laneTime = new Stopwatch(false, time.nanoTime(), 0);
		this.keyFaultLogLimit = new LogLimit(time::nanoTime);
		this.context = new PauseContext(settings, time, new LogLimit(time::nanoTime), new LogLimit(time::nanoTime),
				this::changed, () -> this.laneTime, new AtomicInteger(), new FailingKeys());
		this.common = create(null, false);
	}

	private static Function<ConsumerRecord<byte[], byte[]>, @Nullable String> header(String name) {
		return (record) -> LenientHeaders.text(record.headers(), name);
	}

	private Circuit create(@Nullable String key, boolean isTenant) {
		String name = (key != null) ? this.settings.name() + "." + key : this.settings.name();
		return new Circuit(name, breaker(name, isTenant), key, this.context, this::hasNoKeys);
	}

	/** Whether the circuit key in the name of a breaker is also a tenant. */
	public boolean namesTenant(String breaker) {
		return !breaker.equals(this.created.getOrDefault(breaker, breaker));
	}

	/**
	 * Whether all records use the common breaker. A {@code QueueCircuitKey} bean serves
	 * all queues, and may give no keys to this one.
	 */
	public boolean hasNoKeys() {
		return this.settings.keyHeader() == null && this.keyed.isEmpty();
	}

	/** Whether a bean has given keys to records. */
	public boolean hasKeysWithoutHeader() {
		return this.settings.keyHeader() == null && !this.keyed.isEmpty();
	}

	private CircuitBreaker breaker(String name, boolean isOfTenant) {
		if (!this.settings.pauses()) {
			// This breaker is not taken from the registry, because the application may
			// use the same name there.
			CircuitBreaker disabled = CircuitBreaker.of(name, DEFAULT);
			disabled.transitionToDisabledState();
			return disabled;
		}
		return this.registry.find(name).orElseGet(() -> {
			String registered = isOfTenant
					? this.settings.name() + "." + HexFormat.of()
						.formatHex(Digests.sha256().digest(name.getBytes(StandardCharsets.UTF_8)), 0, HASH_BYTES)
					: name;
			this.created.put(name, registered);
			return this.registry.circuitBreaker(registered, config());
		});
	}

	private CircuitBreakerConfig config() {
		return this.registry.find(this.settings.name())
			.map(CircuitBreaker::getCircuitBreakerConfig)
			.or(() -> this.registry.getConfiguration(this.settings.name()))
			.orElse(DEFAULT);
	}

	/**
	 * Sets the listener for outage pauses that outlast their first trial attempt. It runs
	 * when such a pause leaves all records paused, and when a service recovers from one.
	 * The lane then begins a slow start, so that its backlog does not overload the
	 * recovering service.
	 * @param action runs on the thread that notices the change
	 */
	public void onChange(Runnable action) {
		this.listener = action;
	}

	private void changed(boolean isPause) {
		if (!isPause || (isPaused() && !(hasNoKeys() && this.common.pauseOfAll().maySpareTenants()))) {
			this.listener.run();
		}
	}

	/**
	 * An operator's pause starts or ends. It does not count as time in which records
	 * fail. Must not be called concurrently.
	 */
	public void pausedByOperator(boolean isPaused) {
		Stopwatch before = this.laneTime;
		this.laneTime = before.stopped(isPaused, this.time.nanoTime());
	}

	/**
	 * Returns the circuit breaker of a record.
	 * @param record the record, or {@code null} if it is no longer available
	 * @return its circuit breaker; the common one if the record has no key
	 */
	public Circuit of(@Nullable ConsumerRecord<byte[], byte[]> record) {
		if (record == null || this.key == null) {
			return this.common;
		}
		try {
			String name = this.key.apply(record);
			if (name != null) {
				return keyed(name, record);
			}
			this.commonUsed = true;
			return this.common;
		}
		catch (Throwable ex) {
			// User code; Kotlin code may also throw checked exceptions.
			OutagePause.rethrowIfFatal(ex);
			this.keyFaultLogLimit.warn(LOGGER, "No circuit breaker key for {}-{}@{}, using circuit breaker '{}': {}",
					record.topic(), record.partition(), record.offset(), this.settings.name(), Errors.describe(ex));
			return this.common;
		}
	}

	/** The circuit of a record that was given its scope by {@link #of}. */
	public Circuit ofScope(Scope scope) {
		String name = scope.key();
		if (name == null) {
			return this.common;
		}
		// The key may have lost its breaker while the record waited.
		Circuit known = this.keyed.get(name);
		return (known != null) ? known : this.keyed.computeIfAbsent(name,
				(same) -> create(name, this.settings.tenantHeader() != null && name.equalsIgnoreCase(scope.tenant())));
	}

	/**
	 * The pause that decides about a scope, whether or not it is in effect; null if its
	 * key has lost its breaker. Takes no lock.
	 */
	public @Nullable OutagePause pauseOf(Scope scope) {
		Circuit circuit = (scope.key() != null) ? this.keyed.get(scope.key()) : this.common;
		return (circuit != null) ? circuit.pauseOf(scope.tenant()) : null;
	}

	/** Whether an outage pause is in effect for a scope. Takes no lock. */
	public boolean isPaused(Scope scope) {
		OutagePause pause = pauseOf(scope);
		return pause != null && pause.isPaused();
	}

	/** Whether the lane runs a dead-letter listener. */
	public boolean readsLetters() {
		return this.settings.readsLetters();
	}

	private Circuit keyed(String key, ConsumerRecord<byte[], byte[]> record) {
		String name = Text.printable(key);
		Circuit circuit = this.keyed.get(name);
		if (circuit != null) {
			return circuit;
		}
		if (this.keyed.size() >= MAX_BREAKERS) {
			evictIdle();
		}
		if (this.keyed.size() >= MAX_BREAKERS) {
			return this.keyed.computeIfAbsent(OTHERS, (same) -> create(OTHERS, false));
		}
		String header = this.settings.tenantHeader();
		return this.keyed.computeIfAbsent(name, (same) -> create(name,
				header != null && key.equalsIgnoreCase(LenientHeaders.text(record.headers(), header))));
	}

	private void evictIdle() {
		this.keyed.values().removeIf((circuit) -> {
			boolean idle = !circuit.isPaused() && circuit.pauseOfAll().idleNanos(this.time.nanoTime()) >= IDLE_NANOS;
			String registered = idle ? this.created.remove(circuit.state().name()) : null;
			if (registered != null) {
				this.registry.remove(registered);
			}
			return idle;
		});
	}

	/**
	 * Whether every circuit breaker in use is paused. The common breaker is not in use if
	 * all records so far had a circuit key.
	 */
	public boolean isPaused() {
		return (this.common.isPaused() || (!this.keyed.isEmpty() && !this.commonUsed))
				&& this.keyed.values().stream().allMatch(Circuit::isPaused);
	}

	/**
	 * Whether records that are not read yet are paused, too.
	 * @return {@code false} if there are circuit keys, because an unread record may have
	 * a new key; likewise if at most 100 tenants have failed; and for a dead-letter
	 * listener, whose first attempts run during a pause
	 */
	public boolean isPausedForAll() {
		OutagePause pause = this.common.pauseOfAll();
		return this.key == null && pause.isPaused() && !pause.permitsFirstAttempts() && !pause.maySpareTenants();
	}

	/**
	 * Ends the pauses of idle tenants. Call it regularly. While the whole lane is paused,
	 * no tenant counts as idle.
	 */
	public void endIdlePauses() {
		long now = this.time.nanoTime();
		if (this.common.withoutPauses(null, IDLE_NANOS, now) >= IDLE_NANOS) {
			this.common.pausesOfTenants().endIdle(now);
		}
	}

	/**
	 * Current states, for endpoints and meters. A tenant is listed while it pauses alone.
	 */
	public List<CircuitState> states() {
		return Stream
			.concat(all().map(Circuit::state),
					this.common.isPaused() ? Stream.empty() : this.common.pausesOfTenants().states())
			.toList();
	}

	/**
	 * For each circuit that is not paused, the records that have failed since its last
	 * success.
	 */
	public Stream<FailedInARow> failedInARow() {
		return all().flatMap((circuit) -> Stream.ofNullable(circuit.pauseOfAll().failedInARow()));
	}

	/**
	 * The state of each circuit that is paused after many keys have failed in a row,
	 * however few records wait behind them.
	 */
	public Stream<CircuitState> pausedByFailingKeys() {
		return all().filter((circuit) -> circuit.keysFailingFor(Integer.MAX_VALUE, this.time.nanoTime()) != null)
			.map(Circuit::state)
			.filter(CircuitState::paused);
	}

	private Stream<Circuit> all() {
		return Stream.concat(Stream.of(this.common), this.keyed.values().stream());
	}

	/**
	 * Removes the circuit breakers of a removed queue from the registry, unless the
	 * application has configured them.
	 * @param used names of the breakers that other queues use
	 */
	public void release(Set<String> used) {
		all().map((circuit) -> circuit.state().name())
			.filter((name) -> !used.contains(name))
			.filter((name) -> this.created.containsKey(name) || this.registry.find(name)
				.filter((breaker) -> DEFAULT.equals(breaker.getCircuitBreakerConfig()))
				.isPresent())
			.map((name) -> this.created.getOrDefault(name, name))
			.forEach(this.registry::remove);
	}

	/**
	 * Notices that an operator has opened or closed a circuit breaker. Call it regularly.
	 */
	public void followBreakers() {
		all().forEach((circuit) -> circuit.pauseOfAll().followBreaker());
	}

}
