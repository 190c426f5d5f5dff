package io.queuestarter.internal.engine.handler.decode.fields;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;

import org.junit.jupiter.api.Test;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.json.JsonReadFeature;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.internal.engine.handler.decode.fields.JsonText.Field;
import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;

class JsonTextTests {

	private static final JsonMapper LENIENT = JsonMapper.builder()
		.enable(JsonReadFeature.ALLOW_JAVA_COMMENTS, JsonReadFeature.ALLOW_YAML_COMMENTS,
				JsonReadFeature.ALLOW_SINGLE_QUOTES, JsonReadFeature.ALLOW_UNQUOTED_PROPERTY_NAMES)
		.build();

	private static final List<String> SPACES = List.of("", "", "", "", " ", "\r\n\t", "/**/", "/*/ \"} **/",
			"// it's [\n", " # \"{\r");

	@Test
	void findsTheTokensThatJacksonFinds() {
		Fuzz.check("JSON text", (fuzz) -> {
			String json = fuzz.oneOf(List.of("", "\uFEFF")) + fuzz.oneOf(SPACES) + container(fuzz, 3);
			JsonText text = new JsonText(json.getBytes(StandardCharsets.UTF_8));
			List<String> tokens = new ArrayList<>();
			collect(text, text.first(), tokens);

			assertThat(tokens).as(json).isEqualTo(tokensOfJackson(text.bytes()));
			assertThat(text.end(text.first())).as(json).isEqualTo(text.bytes().length);
		});
	}

	@Test
	void staysWithinDamagedJson() {
		Fuzz.check("damaged JSON text", (fuzz) -> {
			String json = fuzz.damage(container(fuzz, 3));
			JsonText text = new JsonText(json.getBytes(StandardCharsets.UTF_8));
			collect(text, text.first(), new ArrayList<>());

			assertThat(text.end(text.first())).as(json).isLessThanOrEqualTo(text.bytes().length);
		});
	}

	private static String container(Fuzz fuzz, int depth) {
		boolean isObject = fuzz.random().nextBoolean();
		StringJoiner items = new StringJoiner(",", isObject ? "{" : "[", isObject ? "}" : "]");
		for (int left = fuzz.random().nextInt(4); left > 0; left--) {
			String name = fuzz.oneOf(List.of(string(fuzz), string(fuzz), "trip_id", "@type")) + fuzz.oneOf(SPACES)
					+ ":";
			String value = (depth > 0 && fuzz.random().nextBoolean()) ? container(fuzz, depth - 1)
					: fuzz.oneOf(List.of(string(fuzz), string(fuzz), "true", "null", "-1.5e+3", "" + fuzz.number()));
			items.add(fuzz.oneOf(SPACES) + (isObject ? name : "") + fuzz.oneOf(SPACES) + value + fuzz.oneOf(SPACES));
		}
		return items.toString();
	}

	private static String string(Fuzz fuzz) {
		String json = LENIENT.writeValueAsString(fuzz.text() + fuzz.oneOf(List.of("", "}]", "/*", "#", "\t\b\f")));
		return fuzz.oneOf(List.of(json, json.replace("/", "\\/").replace("ü", "\\u00FC"),
				"'" + json.substring(1, json.length() - 1) + "\\''"));
	}

	private static void collect(JsonText json, int start, List<String> tokens) {
		if (json.at(start) == '{') {
			tokens.add("{");
			for (Field field : json.fields(start)) {
				tokens.add(field.name());
				collect(json, field.value(), tokens);
			}
			tokens.add("}");
		}
		else if (json.at(start) == '[') {
			tokens.add("[");
			for (int item = json.next(start + 1); json.hasItem(item); item = json.next(json.end(item))) {
				collect(json, item, tokens);
			}
			tokens.add("]");
		}
		else {
			tokens.add(json.text(start, json.end(start)));
		}
	}

	private static List<String> tokensOfJackson(byte[] json) {
		List<String> tokens = new ArrayList<>();
		try (JsonParser parser = LENIENT.createParser(new String(json, StandardCharsets.UTF_8).replace("\uFEFF", ""))) {
			for (JsonToken token = parser.nextToken(); token != null; token = parser.nextToken()) {
				tokens.add(parser.getString());
			}
		}
		return tokens;
	}

}
