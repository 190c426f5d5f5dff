package io.queuestarter.internal.engine.handler.decode.fields;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.names.Names;
import io.queuestarter.internal.engine.handler.decode.fields.JsonText.Field;

/**
 * Recognizes JSON whose payload is inside a field that the mapper drops: a structured
 * CloudEvent, or a record of Kafka Connect or Debezium.
 */
final class Envelopes {

	private static final List<String> CONTENT_FIELDS = List.of("data", "payload", "after", "before");

	/** Each envelope has a field with one of these names. */
	static final List<String> SIGNS = Stream.concat(Stream.of("specversion"), CONTENT_FIELDS.stream()).toList();

	private static final Set<String> CLOUD_EVENT_FIELDS = Set.of("specversion", "id", "source", "type", "subject",
			"time", "datacontenttype", "dataschema", "data", "database64");

	private Envelopes() {
	}

	/**
	 * Declares a parameter type that gets the content, or returns null if no content is
	 * dropped.
	 */
	static @Nullable String declarationFor(FieldMatch match) {
		return match.dropped().containsKey("specversion") ? ofCloudEvent(match)
				: ofContent("Envelope", match.dropped(), match, true);
	}

	/** Looks for content that has more properties of the class than the envelope has. */
	private static @Nullable String ofContent(String name, Map<String, Field> envelope, FieldMatch match,
			boolean mayNest) {
		for (String field : CONTENT_FIELDS) {
			FieldMatch content = contentOf(envelope.get(field), match);
			if (content != null) {
				if (content.unset().size() < match.unset().size()) {
					return declare(name, match.type().getSimpleName(), field);
				}
				String innerName = StringUtils.capitalize(field);
				String inner = mayNest ? ofContent(innerName, content.dropped(), match, false) : null;
				if (inner != null) {
					return declare(name, innerName, field) + " and " + inner;
				}
			}
		}
		return null;
	}

	/**
	 * Counting does not work here, because attributes such as {@code id} also fit many
	 * payloads.
	 */
	private static @Nullable String ofCloudEvent(FieldMatch match) {
		Field data = match.dropped().get("data");
		String type = match.type().getSimpleName();
		FieldMatch content = contentOf(data, match);
		if (content != null) {
			boolean fits = !content.unset().containsAll(match.unset())
					|| (content.unset().isEmpty() && !match.spellings().slots().isEmpty());
			return fits ? declare("Envelope", type, "data") : null;
		}
		if (match.unset().stream().map(Names::fold).allMatch(CLOUD_EVENT_FIELDS::contains)) {
			return null;
		}
		if (data != null && data.kind() != 'n') {
			return declare("Envelope", (data.kind() == '[') ? "List<" + type + ">" : "String", "data");
		}
		return (match.dropped().get("data_base64") != null) ? declare("Envelope", "byte[]", "data_base64") : null;
	}

	/** Matches the object in a field with the payload's class, or returns null. */
	private static @Nullable FieldMatch contentOf(@Nullable Field field, FieldMatch outer) {
		return (field != null && field.kind() == '{')
				? FieldMatch.of(field.json().fields(field.value()), outer.spellings(), null) : null;
	}

	private static String declare(String name, String type, String field) {
		return "record " + name + "(" + type + " " + field + ") {}";
	}

}
