package io.queuestarter.actuate;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.Comparator;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SchemaRegistryConfig;
import com.networknt.schema.SpecificationVersion;
import org.springframework.core.io.ClassPathResource;
import org.springframework.web.util.UriComponents;
import org.springframework.web.util.UriComponentsBuilder;
import org.springframework.web.util.UriTemplate;
import org.yaml.snakeyaml.Yaml;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

import io.queuestarter.testkit.Http;

import static org.assertj.core.api.Assertions.assertThat;

/** Sends requests, and fails unless they and their answers fit {@code openapi.yaml}. */
public final class OpenApi {

	static final JsonNode FILE = read();

	private static final SchemaRegistry SCHEMAS = SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12,
			(registry) -> registry
				.schemaRegistryConfig(SchemaRegistryConfig.builder().formatAssertionsEnabled(true).build()));

	/** Ids of the operations that have answered with a success. */
	final Set<String> succeeded = new TreeSet<>();

	private static JsonNode read() {
		try (InputStream file = new ClassPathResource("openapi.yaml", QueuesEndpoint.class).getInputStream()) {
			return JsonMapper.shared().valueToTree(new Yaml().load(file));
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	static JsonNode resolve(JsonNode node) {
		return node.has("$ref") ? FILE.at(node.get("$ref").asString().substring(1)) : node;
	}

	/** The parameters of an operation that are in the query. */
	static Stream<String> queryOf(JsonNode operation) {
		return operation.path("parameters")
			.valueStream()
			.map(OpenApi::resolve)
			.filter((parameter) -> parameter.get("in").asString().equals("query"))
			.map((parameter) -> parameter.get("name").asString());
	}

	static JsonNode bodyOf(JsonNode operation) {
		return resolve(operation.at("/requestBody/content/application~1json/schema"));
	}

	public Http.Answer get(Http http, String path) {
		return check(operation("get", path), json(http).get(path));
	}

	Http.Answer delete(Http http, String path) {
		return check(operation("delete", path), json(http).delete(path));
	}

	public Http.Answer post(Http http, String path, Map<String, ?> body) {
		JsonNode operation = operation("post", path);
		validate(bodyOf(operation), JsonMapper.shared().valueToTree(body));
		return check(operation, json(http).post(path, body));
	}

	private static Http json(Http http) {
		return http.with("Accept", "application/json");
	}

	/** Of the paths that match, the one with the fewest variables counts. */
	private static JsonNode operation(String method, String address) {
		UriComponents parts = UriComponentsBuilder.fromUriString("/" + address).build();
		JsonNode operation = FILE.get("paths")
			.propertyStream()
			.filter((path) -> path.getValue().has(method) && new UriTemplate(path.getKey()).matches(parts.getPath())
					&& path.getKey().split("/").length == parts.getPath().split("/").length)
			.min(Comparator.comparingInt((path) -> new UriTemplate(path.getKey()).getVariableNames().size()))
			.orElseThrow(() -> new AssertionError("No operation for " + method + " " + address))
			.getValue()
			.get(method);
		assertThat(queryOf(operation)).as(address).containsAll(parts.getQueryParams().keySet());
		return operation;
	}

	private Http.Answer check(JsonNode operation, Http.Answer answer) {
		JsonNode responses = operation.get("responses");
		String status = Integer.toString(answer.status());
		JsonNode response = resolve(responses.get(responses.has(status) ? status : "default"));
		if (response.has("content")) {
			JsonNode content = response.get("content").get(answer.contentType().split(";")[0]);
			assertThat(content).as("content of %s", answer).isNotNull();
			validate(content.get("schema"), answer.json());
			if (response.has("x-schemas")) {
				assertThat(response.get("x-schemas").valueStream())
					.anySatisfy((name) -> validate(FILE.at("/components/schemas/" + name.asString()), answer.json()));
			}
		}
		if (answer.status() < 300) {
			this.succeeded.add(operation.get("operationId").asString());
		}
		return answer;
	}

	private static void validate(JsonNode schema, JsonNode value) {
		ObjectNode root = (ObjectNode) schema.deepCopy();
		root.set("components", FILE.get("components"));
		assertThat(SCHEMAS.getSchema(root).validate(value)).as("%s", value).isEmpty();
	}

}
