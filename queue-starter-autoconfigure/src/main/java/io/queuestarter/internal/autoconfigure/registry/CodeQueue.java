package io.queuestarter.internal.autoconfigure.registry;

import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.regex.Pattern;

import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.util.Assert;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRegistry;
import io.queuestarter.internal.autoconfigure.settings.ConfigurationReload;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.spring.listener.container.QueueListenerContainerFactory;
import io.queuestarter.internal.spring.listener.definition.DraftEndpoint;
import io.queuestarter.internal.spring.listener.definition.QueueDefinition;
import io.queuestarter.internal.spring.registry.QueueRecipe;
import io.queuestarter.internal.spring.registry.TypedMethod;

/**
 * A queue that the application has put into the {@link QueueRegistry}. It gets a
 * synthetic annotation, so that it can be built like any other queue.
 *
 * @param handler has the method of the definition
 */
record CodeQueue(QueueDefinition definition, Map<String, String> consumerProperties,
		Object handler) implements QueueRecipe {

	/** Web servers refuse or drop these characters in a path. */
	private static final Pattern NOT_IN_PATH = Pattern.compile("[/\\\\;%\\p{Cntrl}]");

	static CodeQueue of(String id, TypedMethod method, QueueRegistry.ContextHandler<?> handler,
			Consumer<QueueRegistry.Options> options) {
		Choices chosen = new Choices();
		options.accept(chosen);
		require(!chosen.topics.isEmpty(), "Queue '" + id + "' has no topic.",
				"Call topics(...) on the options of QueueRegistry.put.");
		// The annotation would split "trips-Acme Corp", and read another customer's
		// topic.
		chosen.topics.forEach(
				(topic) -> require(TopicState.isLegalName(topic), "Queue '" + id + "' has the topic '" + topic + "'.",
						"Use 1 to 249 ASCII letters, digits, '.', '_' and '-' in the name of a topic."));
		require(!NOT_IN_PATH.matcher(id).find(),
				"The endpoints could not be asked about a queue with the id '" + id + "'.",
				"Use an id without '/', '\\', ';', '%' and control characters.");
		QueueListener annotation = MergedAnnotation
			.of(QueueListener.class, Map.of("id", id, "topics", chosen.topics.toArray(new String[0]), "groupId",
					chosen.groupId, "batch", "false"))
			.synthesize();
		return new CodeQueue(
				new QueueDefinition(id, annotation, List.of(method.method()), null, null, null, null,
						ConfigurationReload.bindQueue(id, chosen.settings)),
				chosen.consumerProperties, method.implementWith(handler));
	}

	private static void require(boolean isValid, String problem, String cure) {
		if (!isValid) {
			throw new QueueConfigurationException(problem, cure);
		}
	}

	@Override
	public DraftEndpoint draft(QueueListenerContainerFactory factory, Collection<Queue> others) {
		try {
			QueueSettings resolved = factory.builder().settingsOf(this.definition);
			return factory.draft(this.definition, resolved, this.consumerProperties, others);
		}
		catch (QueueConfigurationException ex) {
			throw new QueueConfigurationException(withoutAnnotation(ex.getDescription()),
					withoutAnnotation(ex.getAction()));
		}
	}

	/** The messages are written for annotated methods. */
	private String withoutAnnotation(String text) {
		return text.replace(" (method " + this.definition.methodName() + ")", "")
			.replace(" of @QueueListener on ", " of ")
			.replace(" on @QueueListener", " in " + this.definition.methodName());
	}

	@Override
	public Object newHandler(Queue queue) {
		return this.handler;
	}

	private static final class Choices implements QueueRegistry.Options {

		private final List<String> topics = new ArrayList<>();

		private final Map<String, Object> settings = new LinkedHashMap<>();

		private final Map<String, String> consumerProperties = new LinkedHashMap<>();

		private String groupId = "";

		@Override
		public QueueRegistry.Options topics(String... names) {
			Assert.noNullElements(names, "'topics' must not contain null");
			this.topics.clear();
			this.topics.addAll(List.of(names));
			return this;
		}

		@Override
		public QueueRegistry.Options groupId(String name) {
			Assert.hasText(name, "'groupId' must not be empty");
			this.groupId = name;
			return this;
		}

		@Override
		public QueueRegistry.Options set(String key, Object value) {
			Assert.hasText(key, "'key' must not be empty");
			Assert.notNull(value, () -> "The value of '" + key + "' must not be null");
			this.settings.put(key, value);
			return this;
		}

		@Override
		public QueueRegistry.Options consumerProperty(String name, String value) {
			Assert.hasText(name, "'name' must not be empty");
			Assert.notNull(value, () -> "The value of '" + name + "' must not be null");
			this.consumerProperties.put(name, value);
			return this;
		}

	}

}
