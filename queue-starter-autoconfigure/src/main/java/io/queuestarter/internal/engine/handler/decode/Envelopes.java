package io.queuestarter.internal.engine.handler.decode;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

import io.queuestarter.internal.base.names.Names;

/**
 * Recognizes JSON whose payload is inside a field that the mapper drops: a structured
 * CloudEvent, or a record of Kafka Connect or Debezium.
 */
final class Envelopes {

	private static final List<String> CONTENT_FIELDS = List.of("data", "payload", "after", "before");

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
	private static @Nullable String ofContent(String name, Map<?, ?> envelope, FieldMatch match, boolean mayNest) {
		for (String field : CONTENT_FIELDS) {
			if (envelope.get(field) instanceof Map<?, ?> content) {
				if (missingIn(content, match).size() < match.unset().size()) {
					return declare(name, match.bean().type().getSimpleName(), field);
				}
				String innerName = StringUtils.capitalize(field);
				String inner = mayNest ? ofContent(innerName, content, match, false) : null;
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
		Object data = match.dropped().get("data");
		String type = match.bean().type().getSimpleName();
		if (data instanceof Map<?, ?> content) {
			List<String> missing = missingIn(content, match);
			boolean fits = !missing.containsAll(match.unset()) || (missing.isEmpty() && !match.assigned().isEmpty());
			return fits ? declare("Envelope", type, "data") : null;
		}
		if (match.unset().stream().map(Names::fold).allMatch(CLOUD_EVENT_FIELDS::contains)) {
			return null;
		}
		if (data != null) {
			return declare("Envelope", (data instanceof List) ? "List<" + type + ">" : "String", "data");
		}
		return (match.dropped().get("data_base64") != null) ? declare("Envelope", "byte[]", "data_base64") : null;
	}

	/** The properties for which the content has no field, not even a similar one. */
	private static List<String> missingIn(Map<?, ?> content, FieldMatch outer) {
		FieldMatch inner = FieldMatch.of(content, outer.bean(), null);
		List<String> missing = new ArrayList<>(inner.unset());
		missing.removeAll(inner.misnamed().keySet());
		return missing;
	}

	private static String declare(String name, String type, String field) {
		return "record " + name + "(" + type + " " + field + ") {}";
	}

}
