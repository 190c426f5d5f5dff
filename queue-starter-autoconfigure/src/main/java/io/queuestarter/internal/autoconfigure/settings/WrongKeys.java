package io.queuestarter.internal.autoconfigure.settings;

import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.util.function.SingletonSupplier;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.autoconfigure.KafkaQueueProperties;
import io.queuestarter.internal.autoconfigure.settings.VariableNames.Entry;
import io.queuestarter.internal.autoconfigure.settings.VariableNames.Match;
import io.queuestarter.internal.base.names.Names;
import io.queuestarter.setting.QueueProperties;

/**
 * Refuses keys that are meant for us, but that binding ignores without a word: a mistyped
 * environment variable, or a block with a wrong indentation. Whether a variable is ours
 * depends on the ids of the queues, so the check runs when these are known.
 * <em>Thread-safe.</em>
 */
public final class WrongKeys {

	private static final Logger LOGGER = LoggerFactory.getLogger(WrongKeys.class);

	private static final String LISTENERS = "listeners";

	/** Matches the variables that Kubernetes sets for a service. */
	private static final Pattern OF_KUBERNETES = Pattern
		.compile(".*_(SERVICE_HOST|SERVICE_PORT_.+|PORT|PORT_\\d+_(TCP|UDP|SCTP)(_PROTO|_ADDR)?)");

	/**
	 * Matches joined words that name roles for the endpoints, also without their section,
	 * or with letters missing or swapped.
	 */
	private static final Pattern ROLES = Pattern.compile("(defaults)?(security(.*roles|(read|write)(e?rs|r.les)?)"
			+ "|((security|dlq)?([read]{3,6}|[write]{4,7}|keylookup)|security|dlq)[ro][roles]{2,6})\\d*");

	private static final Pattern ENDS_WITH_ROLES = Pattern.compile(".*(read|write|keylookup|dlq)roles\\d*");

	private final ConfigurableEnvironment environment;

	private final EnvironmentVariables variables;

	/** Searched for only if a key looks wrong. */
	private final SingletonSupplier<ApplicationKeys> ownKeys;

	/** Volatile; empty until the first check. */
	private volatile List<Suspect> suspects = List.of();

	public WrongKeys(ConfigurableApplicationContext context, EnvironmentVariables variables) {
		this(context.getEnvironment(), variables, () -> new ApplicationKeys(context));
	}

	WrongKeys(ConfigurableEnvironment environment, EnvironmentVariables variables, Supplier<ApplicationKeys> ownKeys) {
		this.environment = environment;
		this.variables = variables;
		this.ownKeys = SingletonSupplier.of(ownKeys);
	}

	/**
	 * Searches all sources that can list their keys. It only logs a key that may as well
	 * belong to the application.
	 * @param ids the ids of all queues
	 */
	public void refuse(Collection<String> ids) {
		InvisibleCharacters.afterOurKeys(this.environment).ifPresent((problem) -> {
			throw new QueueConfigurationException(problem, InvisibleCharacters.FIX);
		});
		this.suspects = this.environment.getPropertySources()
			.stream()
			.flatMap((source) -> suspectsIn(source, ids).stream())
			.toList();
		refuseAgain(ids);
		this.suspects.stream()
			.filter((suspect) -> suspect.mayBeOurs() && isIgnored(suspect))
			.forEach((suspect) -> LOGGER.warn("{} has no effect on queues.{}", suspect.written().key(),
					suspect.correction()));
	}

	/**
	 * Checks the variables of a queue that is added later. It does nothing before
	 * {@link #refuse}, which will know that queue.
	 * @param ids the ids of all queues, including the new one
	 */
	public void refuseAgain(Collection<String> ids) {
		for (Suspect suspect : this.suspects) {
			if (suspect.isOurs(ids) && isIgnored(suspect)) {
				throw suspect.refusal();
			}
		}
	}

	private List<Suspect> suspectsIn(PropertySource<?> source, Collection<String> ids) {
		List<String> keys = EnvironmentVariables.namesIn(source);
		List<String> emptyBlocks = keys.stream()
			.filter((key) -> VariableNames.hasPrefix(key) && "".equals(source.getProperty(key)))
			.toList();
		List<Suspect> found = new ArrayList<>();
		for (String key : keys) {
			String name = EnvironmentVariables.nameOf(key, source);
			// Binding checks the keys with our prefix, and 'x-' marks a template for YAML
			// anchors.
			if (name == null || VariableNames.hasPrefix(key) || key.startsWith("x-")
					|| OF_KUBERNETES.matcher(key).matches()) {
				continue;
			}
			WrittenKey written = WrittenKey.of(source, key, name);
			if (written != null) {
				found.add(suspect(written));
			}
			else if (!(source instanceof SystemEnvironmentPropertySource)) {
				unindented(source, key, emptyBlocks, ids).limit(1).forEach(found::add);
			}
		}
		return found;
	}

	/**
	 * Finds a key that has lost our prefix with its indentation. It then fits under a
	 * block that was left empty, or it names a queue.
	 */
	private Stream<Suspect> unindented(PropertySource<?> source, String key, List<String> emptyBlocks,
			Collection<String> ids) {
		boolean namesQueue = key.startsWith(LISTENERS + ".")
				&& ids.stream().anyMatch((id) -> VariableNames.after(LISTENERS + id, WrittenKey.wordsOf(key)) != null);
		return (namesQueue ? Stream.of(VariableNames.PREFIX) : emptyBlocks.stream())
			.map((block) -> WrittenKey.under(block, source, key))
			.filter((written) -> !written.words().isEmpty())
			.map(this::suspect)
			.filter((suspect) -> suspect.match() != null
					|| ENDS_WITH_ROLES.matcher(String.join("", suspect.words())).matches());
	}

	private Suspect suspect(WrittenKey written) {
		Match applied = written.isVariable() ? this.variables.matchOf(written.key()) : null;
		List<String> words = VariableNames.corrected(written.words(), KafkaQueueProperties.class);
		return new Suspect(written, words, (applied != null) ? applied : this.variables.match(words), applied != null);
	}

	/** A value can also reach its setting in another way, such as by a YAML anchor. */
	private boolean isIgnored(Suspect suspect) {
		WrittenKey written = suspect.written();
		Match match = suspect.match();
		boolean hasArrived = match != null && !suspect.isApplied()
				&& this.environment.resolvePlaceholders(written.value())
					.equals(Binder.get(this.environment)
						.bind(ConfigurationPropertyName.adapt(match.key(), '.'), Bindable.of(Object.class))
						.map(String::valueOf)
						.orElse(null));
		String name = Objects.requireNonNull(EnvironmentVariables.nameOf(written.key(), written.source()));
		return !hasArrived && Stream.of(written.key(), name).noneMatch(this.ownKeys.obtain()::contains);
	}

	/**
	 * A key that resembles ours.
	 *
	 * @param words those after the prefix, with a typo in the first one corrected
	 * @param match the setting that they spell, if any
	 * @param isApplied whether it is a variable that was translated to that setting
	 */
	private record Suspect(WrittenKey written, List<String> words, @Nullable Match match, boolean isApplied) {

		boolean isOurs(Collection<String> ids) {
			String joined = String.join("", this.words);
			if (this.isApplied) {
				return this.words.get(0).equals(LISTENERS) && !namesQueueAmong(ids) && isForQueueAmong(ids);
			}
			// A role of AWS is for the brokers.
			if (this.written.prefix().isEmpty()
					|| (ROLES.matcher(joined).matches() && !this.written.value().matches("(arn:.*)?"))) {
				return true;
			}
			if (this.written.looksLikeVariable() && this.words.get(0).equals(LISTENERS) && !isForQueueAmong(ids)) {
				return false;
			}
			if (this.match == null) {
				return isInOurPlace() && VariableNames.isSection(this.written.words().get(0));
			}
			// A health indicator or a feature may have our name, and a switch.
			if (isSwitch()) {
				return this.written.hasExactPrefix() && isAtRootOrSpring();
			}
			return isAtRootOrSpring() || (this.written.parent().endsWith(".") && !this.written.prefix().contains("."));
		}

		/** Whether a key that is not certain to be ours resembles a setting. */
		boolean mayBeOurs() {
			if (this.match == null) {
				return isInOurPlace() && !correction().isEmpty();
			}
			return !this.isApplied && (!isSwitch() || isAtRootOrSpring());
		}

		private boolean isSwitch() {
			return this.words.equals(List.of("enabled"));
		}

		private boolean isAtRootOrSpring() {
			return this.written.parent().matches("|spring[._]+");
		}

		private boolean isInOurPlace() {
			return this.written.hasExactPrefix()
					&& (this.written.parent().isEmpty() || this.written.parent().equals("spring."));
		}

		private boolean namesQueueAmong(Collection<String> ids) {
			Entry queue = Objects.requireNonNull(this.match).entries().get(0);
			return queue.isSetElsewhere() || ids.stream().map(Names::fold).anyMatch(Names.fold(queueName())::equals);
		}

		private String queueName() {
			return Objects.requireNonNull(this.match).entries().get(0).spellings().get(0);
		}

		/**
		 * Whether a variable under {@code listeners} is meant for one of these queues.
		 * With a queue {@code billing}, {@code BILLING_DISPATCH_TIMEOUT} is, although it
		 * spells a setting of {@code billing-dispatch}. {@code BILLING_EU_TIMEOUT} is
		 * not.
		 */
		private boolean isForQueueAmong(Collection<String> ids) {
			List<String> rest = this.words.subList(1, this.words.size());
			if (this.match != null && namesQueueAmong(ids)) {
				return true;
			}
			for (String id : ids) {
				List<String> tail = VariableNames.after(id, rest);
				if (tail != null && (this.match == null || isSettingAfter(id, tail))) {
					return true;
				}
			}
			return this.match == null && (rest.isEmpty() || VariableNames.isSettingOfQueue(rest));
		}

		private boolean isSettingAfter(String id, List<String> tail) {
			return !tail.isEmpty()
					&& (VariableNames.isSettingOfQueue(VariableNames.corrected(tail, QueueProperties.class))
							|| (Names.fold(id).length() < Names.fold(queueName()).length()
									&& VariableNames.isWordOf(QueueProperties.class, tail.get(0))));
		}

		QueueConfigurationException refusal() {
			if (this.isApplied) {
				return new QueueConfigurationException(
						this.written.describe() + ", but there is no such setting, and no queue '" + queueName() + "'.",
						KeySuggestion.ADVICE + correction()
								+ " If the id of its queue has several words, write them without '_', as in LISTENERS_TRIPBILLING_.");
			}
			String joined = String.join("", this.words);
			String roles = (ROLES.matcher(joined).matches() || ENDS_WITH_ROLES.matcher(joined).matches())
					? " Roles belong under kafka-queue, in security.read-roles, security.write-roles, dlq.roles or dlq.key-lookup-roles."
					: "";
			String fix = (this.written.looksLikeVariable() && !this.written.isVariable())
					? "Only a real environment variable may have this form."
					: this.written.isVariable() ? "Correct its name." : "Correct the indentation or the spelling.";
			return new QueueConfigurationException(this.written.describe() + ", but there is no such setting.",
					((this.match != null) ? fix + correction() : KeySuggestion.ADVICE + correction() + roles)
							+ " If it is the application's own, rename it, or read it with a placeholder.");
		}

		/** A sentence with a leading space, or an empty string if no setting is close. */
		String correction() {
			boolean isVariable = this.written.isVariable() && this.written.looksLikeVariable();
			if (this.match != null && !this.isApplied) {
				return " The key is " + (isVariable ? asVariable(this.match.key()) : this.match.key()) + ".";
			}
			String question = KeySuggestion.forWords(this.words, isVariable);
			return question.contains("'" + this.written.key() + "'") ? "" : question;
		}

		private static String asVariable(String key) {
			return String.join("_", WrittenKey.wordsOf(key)).toUpperCase(Locale.ROOT);
		}

	}

}
