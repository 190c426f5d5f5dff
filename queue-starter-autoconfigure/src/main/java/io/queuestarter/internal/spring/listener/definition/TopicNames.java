package io.queuestarter.internal.spring.listener.definition;

import java.util.Collection;
import java.util.stream.Stream;

import org.springframework.util.StringUtils;

import io.queuestarter.QueueConfigurationException;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.context.LenientHeaders;

/**
 * Splits and checks the attribute {@code topics} of a queue. One placeholder may resolve
 * to several topics, such as {@code a, b} or {@code [a, b]}.
 */
public final class TopicNames {

	private TopicNames() {
	}

	public static String[] of(Collection<String> values, QueueDefinition definition) {
		String[] topics = values.stream()
			.flatMap((text) -> Stream
				.of(StringUtils.tokenizeToStringArray(text.strip().replaceAll("^\\[(.*)]$", "$1"), ",; \t\r\n")))
			.map(LenientHeaders::bare)
			.distinct()
			.toArray(String[]::new);
		String messageStart = "'topics' of queue '" + definition.id() + "' (method " + definition.methodName() + ") is "
				+ values;
		if (topics.length == 0) {
			throw new QueueConfigurationException(messageStart + ", which names no topic.",
					"Set a topic, or several with commas between them.");
		}
		for (String topic : topics) {
			if (!TopicState.isLegalName(topic)) {
				throw new QueueConfigurationException(
						messageStart + ", but '" + topic + "' is not the name of a topic.", adviceFor(topic));
			}
		}
		return topics;
	}

	private static String adviceFor(String topic) {
		return topic.contains("${")
				? "Set the property. Write several topics as one text with commas: a placeholder cannot read a YAML list."
				: "Use up to 249 letters, digits, '.', '_' and '-'. For a regular expression, use 'topicPattern'.";
	}

}
