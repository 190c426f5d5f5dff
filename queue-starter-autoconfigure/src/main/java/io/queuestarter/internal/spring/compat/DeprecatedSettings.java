package io.queuestarter.internal.spring.compat;

import java.time.Duration;
import java.util.Collection;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.util.ClassUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.names.Names;
import io.queuestarter.internal.engine.failure.FailureRule;
import io.queuestarter.internal.engine.queue.settings.LaneSettings;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.listener.definition.QueueSettingsSource;

/**
 * Applies the deprecated settings that no current key can express, on top of the resolved
 * settings of a queue and its lanes. For example, each entry of {@code retry.topics} adds
 * its attempts and delays to the back-off. A key is searched in a list of
 * <em>scopes</em>: the property prefixes of the lane, the queue and the defaults, in that
 * order. <em>Thread-safe.</em>
 */
public final class DeprecatedSettings implements QueueSettingsSource {

	private static final String TIERS = "retry.topics";

	private static final String RETRY_FOR = "retry.retry-for";

	private static final String ACTION = "blocking.action";

	private static final String INSTANCE = "circuit-breaker.instance";

	private static final Bindable<String> TEXT = Bindable.of(String.class);

	private static final int MAX_ATTEMPTS = 1000;

	private final QueueSettingsSource current;

	private final DeprecatedKeys keys;

	private final Supplier<Collection<String>> ids;

	/**
	 * Creates a source.
	 * @param current resolves all other settings
	 * @param ids returns the ids of all queues
	 */
	public DeprecatedSettings(QueueSettingsSource current, DeprecatedKeys keys, Supplier<Collection<String>> ids) {
		this.ids = ids;
		this.current = current;
		this.keys = keys;
	}

	/**
	 * Applies the deprecated keys to the queue and each lane; a dead-letter listener is
	 * left unchanged. If {@code circuit-breaker.instance} renames the queue's circuit
	 * breaker, that name also replaces the queue's id at the start of the lanes' breaker
	 * names, unless a lane sets the key itself.
	 */
	@Override
	public QueueSettings settingsOf(QueueDefinition definition) {
		QueueSettings queue = this.current.settingsOf(definition);
		if (queue.readsLetters()) {
			return queue;
		}
		// Skip this without deprecated keys, because it reads the keys of all queues.
		Map<String, String> queues = this.keys.areUsed() ? this.keys.queues() : Map.of();
		List<String> scopes = prepend(
				Names.keyOf(queue.id(), queues.keySet(), this.ids.get()).map(queues::get).orElse(null),
				List.of(DeprecatedKeys.DEFAULTS));
		Map<String, String> named = scopes.stream()
			.filter((scope) -> this.keys.areUsed())
			.map(this.keys::lanes)
			.filter((own) -> !own.isEmpty())
			.findFirst()
			.orElse(Map.of());
		String breaker = breakerName(scopes, queue).orElse(queue.id());
		LaneSettings lanes = queue.lanes();
		Map<String, QueueSettings> served = new LinkedHashMap<>();
		lanes.served()
			.forEach((name, lane) -> served.put(name,
					apply(lane, definition, prepend(named.get(name), scopes),
							breakerName(prepend(named.get(name), List.of()), queue)
								.orElse(breaker + lane.outage().name().substring(queue.id().length())))));
		QueueSettings changed = apply(queue, definition, scopes, breaker);
		addOrigins(changed, scopes);
		return served.isEmpty() ? changed : changed
			.with(new LaneSettings(lanes.rules(), lanes.defaultLane(), served, lanes.foreign(), lanes.forwardTopic()));
	}

	private static List<String> prepend(@Nullable String scope, List<String> others) {
		return Stream.concat(Stream.ofNullable(scope), others.stream()).toList();
	}

	private Optional<String> breakerName(List<String> scopes, QueueSettings queue) {
		return this.keys.value(scopes, INSTANCE, TEXT).map((name) -> name.replace("{id}", queue.id()));
	}

	private boolean isOn(List<String> scopes, String key) {
		return this.keys.value(scopes, key, Bindable.of(Boolean.class)).orElse(true);
	}

	/**
	 * Applies the deprecated keys of one queue or lane. With {@code max-attempts: 3} and
	 * one entry of {@code retry.topics} with 2 attempts and a delay of a minute, a record
	 * gets 5 attempts, and waits a minute before the fourth and the fifth. The former
	 * retry and park topics are only drained.
	 * @param breaker name of the circuit breaker
	 */
	private QueueSettings apply(QueueSettings settings, QueueDefinition definition, List<String> scopes,
			String breaker) {
		List<Tier> tiers = this.keys.value(scopes, TIERS, Bindable.listOf(Tier.class)).orElse(List.of());
		List<Duration> delays = tiers.stream().flatMap((tier) -> delays(tier, scopes)).toList();
		List<String> formerTopics = Stream
			.concat(tiers.stream().flatMap((tier) -> Stream.ofNullable(tier.topic())),
					this.keys.value(scopes, "blocking.park-topic", TEXT).stream())
			.map((name) -> QueueSettings.topicName(name, settings.id()))
			.toList();
		FailureRule rule = settings.retry().rule();
		Backoff first = settings.retry().backoff();
		Backoff backoff = delays.isEmpty() ? first : first.with((failed) -> (failed < rule.maxAttempts())
				? first.after(failed) : delays.get(Math.min(failed - rule.maxAttempts(), delays.size() - 1)));
		FailureRule longer = new FailureRule(rule.maxAttempts() + delays.size(), rule.giveUpAfter(),
				rule.exceptions().retryingOnly(retryFor(definition, scopes)));
		return settings.with(
				settings.outage().with(breaker, settings.outage().pauses() && isOn(scopes, "circuit-breaker.enabled")),
				new QueueSettings.Retry(longer, backoff,
						deadLettersBlocking(settings, scopes) ? null : settings.retry().sideTopic(), formerTopics));
	}

	private Stream<Duration> delays(Tier tier, List<String> scopes) {
		int attempts = Objects.requireNonNullElse(tier.attempts(), 1);
		Duration delay = tier.delay();
		if (delay == null || delay.isNegative() || attempts < 1 || attempts > MAX_ATTEMPTS) {
			throw refusal(scopes, TIERS, "the delay " + delay + " with " + attempts + " attempts",
					"Set a delay of 0 or more, and 1 to " + MAX_ATTEMPTS + " attempts.");
		}
		return Collections.nCopies(attempts, delay).stream();
	}

	/**
	 * The only exceptions to retry. The annotation's {@code retryFor} overrides the
	 * defaults, but not the key of a queue or lane.
	 */
	@SuppressWarnings("deprecation")
	private List<String> retryFor(QueueDefinition definition, List<String> scopes) {
		List<String> annotated = Stream.of(definition.annotation().retryFor()).map(Class::getName).toList();
		List<String> stronger = annotated.isEmpty() ? scopes : scopes.subList(0, scopes.size() - 1);
		ClassLoader loader = definition.methods().get(0).getDeclaringClass().getClassLoader();
		return this.keys.value(stronger, RETRY_FOR, Bindable.listOf(String.class))
			.orElse(annotated)
			.stream()
			.map((name) -> {
				Class<?> type = ClassUtils.isPresent(name, loader) ? ClassUtils.resolveClassName(name, loader)
						: Object.class;
				if (!Throwable.class.isAssignableFrom(type)) {
					throw refusal(scopes, RETRY_FOR, "'" + name + "'", "List the full names of exception classes.");
				}
				return type.getName();
			})
			.toList();
	}

	/**
	 * Whether {@code blocking.action: dlq} applies, which switches the side topic off. It
	 * does not apply with {@code blocking.enabled: false}, or if another setting needs
	 * that topic: {@code retry.topics}, a tenant header, or an explicit {@code
	 * retry.side-topic}.
	 */
	private boolean deadLettersBlocking(QueueSettings settings, List<String> scopes) {
		return this.keys.value(scopes, ACTION, Bindable.of(Action.class)).orElse(Action.PARK) == Action.DLQ
				&& isOn(scopes, "blocking.enabled") && this.keys.find(scopes, TIERS).isEmpty()
				&& settings.properties().dispatch().tenantHeader() == null
				&& !Objects.requireNonNull(settings.origins().get("retry.side-topic"))
					.source()
					.startsWith("kafka-queue");
	}

	/** Shows the keys in use among the settings of the endpoint {@code queues}. */
	private void addOrigins(QueueSettings settings, List<String> scopes) {
		Map<String, QueueSettings.Origin> origins = settings.origins();
		if (deadLettersBlocking(settings, scopes)) {
			origins.put("retry.side-topic",
					new QueueSettings.Origin("none", this.keys.source(this.keys.find(scopes, ACTION).orElseThrow())));
		}
		for (DeprecatedKey key : DeprecatedKey.ALL) {
			this.keys.find(scopes, key.name())
				.ifPresent((full) -> origins.put(key.name(),
						(key.replacement() != null) ? Objects.requireNonNull(origins.get(key.replacement()))
								: new QueueSettings.Origin(this.keys.value(scopes, key.name(), TEXT).orElse("a list"),
										this.keys.source(full) + ". " + key.advice())));
		}
	}

	private QueueConfigurationException refusal(List<String> scopes, String key, String value, String action) {
		return new QueueConfigurationException(
				this.keys.find(scopes, key).map(this.keys::source).orElse(key) + " contains " + value + ".", action);
	}

	enum Action {

		DLQ, RETRY, PARK

	}

	/** An entry of {@code retry.topics}. */
	record Tier(@Nullable String topic, @Nullable Duration delay, @Nullable Integer attempts) {
	}

}
