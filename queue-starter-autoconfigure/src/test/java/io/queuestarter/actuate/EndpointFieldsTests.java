package io.queuestarter.actuate;

import java.io.IOException;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.SecurityContext;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;
import org.springframework.boot.actuate.endpoint.annotation.Selector;
import org.springframework.boot.actuate.endpoint.annotation.WriteOperation;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import tools.jackson.databind.JsonNode;

import io.queuestarter.internal.actuate.answer.LastPage;
import io.queuestarter.internal.actuate.answer.LetterRenderer;
import io.queuestarter.internal.actuate.answer.SearchProgress;
import io.queuestarter.internal.actuate.command.GroupCommands;
import io.queuestarter.internal.actuate.command.KeyActions;
import io.queuestarter.internal.actuate.command.QueueAudit;
import io.queuestarter.internal.actuate.command.QueueCommands;
import io.queuestarter.internal.actuate.command.TenantActions;
import io.queuestarter.internal.actuate.content.ContentView;
import io.queuestarter.internal.actuate.content.Excerpt;
import io.queuestarter.internal.actuate.content.GroupContents;
import io.queuestarter.internal.actuate.content.ShownRecord;
import io.queuestarter.internal.actuate.guard.JobFilterMask;
import io.queuestarter.internal.actuate.guard.PayloadAccess;
import io.queuestarter.internal.actuate.guard.RequestPathFilter;
import io.queuestarter.internal.view.report.verdict.LastHour;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * {@code openapi.yaml} has each parameter, and each field of each answer with the right
 * that it needs.
 */
@Tag("broker")
class EndpointFieldsTests {

	private static final String SECRET = "73519846";

	/** The public records of these packages that no endpoint returns. */
	private static final List<Class<?>> NEVER_ANSWERED = List.of(ContentView.class, Excerpt.class, GroupCommands.class,
			GroupContents.class, JobFilterMask.class, KeyActions.class, LastPage.class, LetterRenderer.class,
			PayloadAccess.class, QueueAudit.class, QueueCommands.class, QueueCommands.Request.class,
			RequestPathFilter.class, SearchProgress.class, ShownRecord.class, TenantActions.class);

	private final OpenApi api = new OpenApi();

	@Test
	void eachFieldIsListedWithItsRight() {
		Set<String> fields = new TreeSet<>();
		new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeTests())
			.importPackages(QueuesEndpoint.class.getPackageName(), "io.queuestarter.internal.actuate")
			.stream()
			.map(JavaClass::reflect)
			.filter((type) -> Modifier.isPublic(type.getModifiers()) && !NEVER_ANSWERED.contains(type))
			.forEach((type) -> addFields(type, fields));
		addFields(LastHour.class, fields);

		assertThat(fields).as("add a new field or constant to openapi.yaml, and hide a field if it can quote a record")
			.containsExactlyInAnyOrderElementsOf(Stream.concat(listed("read|write|payloads"), constants()).toList());
	}

	/** A generated client reads all of them as the type of the first. */
	@Test
	void successfulAnswersOfAnOperationShareOneSchemaWithAllTheirFields() {
		assertThat(OpenApi.FILE.get("paths").findValues("responses")).allSatisfy((responses) -> {
			List<JsonNode> successes = responses.propertyStream()
				.filter((response) -> response.getKey().startsWith("2"))
				.map(Map.Entry::getValue)
				.toList();
			List<JsonNode> schemas = successes.stream().map((each) -> each.findValue("schema")).distinct().toList();
			assertThat(schemas).hasSize(1);
			successes.stream()
				.flatMap((each) -> each.path("x-schemas").valueStream())
				.map((name) -> OpenApi.FILE.at("/components/schemas/" + name.asString() + "/properties"))
				.forEach((form) -> assertThat(OpenApi.resolve(schemas.get(0)).get("properties").propertyNames())
					.containsAll(form.propertyNames()));
		});
	}

	@Test
	void eachParameterIsListed() {
		Set<String> listed = new TreeSet<>();
		OpenApi.FILE.get("paths")
			.forEachEntry((path,
					operations) -> operations.forEachEntry((method, operation) -> Stream
						.concat(OpenApi.queryOf(operation),
								OpenApi.bodyOf(operation).path("properties").propertyNames().stream())
						.forEach((name) -> listed.add(path.split("/")[1] + " " + method + " " + name))));

		assertThat(listed).hasSameElementsAs(Stream
			.of(QueuesEndpoint.class, QueueSearchEndpoint.class, QueueDlqEndpoint.class, QueueJobsEndpoint.class)
			.flatMap((endpoint) -> Stream.of(endpoint.getMethods()))
			.flatMap(EndpointFieldsTests::parametersOf)
			.toList());
	}

	@Test
	void answersFitTheFileAndHaveContentOnlyInTheFieldsListedForItAndNeverForAReader() throws IOException {
		String topic = Broker.newTopic("fields", 1);
		try (QueueApp app = AvroShop.app(topic)
			.with("kafka-queue.listeners.notes.dlq.enabled", false)
			.with("kafka-queue.defaults.dispatch.tenant-header", "shop")
			.start()) {
			Http ops = Http.actuator(app).as("ops");
			ProducerRecord<byte[], byte[]> order = AvroShop.order(topic, Long.parseLong(SECRET), SECRET, -1);
			order.headers().add("shop", Broker.bytes(SECRET));
			AvroShop.finish(order);
			String job = purge(ops, topic);
			Broker.send(topic + ".notes", SECRET, "typo " + SECRET);
			QueueApp.eventually().until(() -> app.queue("notes").outcomes().retriedCount() > 0);
			sendCommands(ops);

			Set<String> quoting = new TreeSet<>();
			for (String path : List.of("queues", "queues/notes?group=true", "queues/notes/" + topic + ".notes-0",
					"queues/billing/tenants", "queues/billing/keys", "queues/billing/history", "queues/billing/access",
					"queues/billing/timeout/preview?value=1m", "queuedlq", "queuedlq/billing?resolved=include",
					"queuedlq/billing/0/0", "queuejobs", job, "queuesearch/billing?header=shop",
					"queuesearch/notes/retries")) {
				Http.Answer read = this.api.get(Http.actuator(app).as("dev"), path);
				assertThat(read.status()).as(path).isEqualTo(200);
				assertThat(read.body()).as(path).doesNotContain(SECRET);
				addQuoting("", this.api.get(ops, path).json(), quoting);
			}

			assertThat(quoting).contains("key", "payload", "message", "value", "filter")
				.isSubsetOf(listed("payloads").map(StringUtils::unqualify).toList());
			controlJob(ops, topic);
			assertThat(this.api.succeeded).hasSameElementsAs(OpenApi.FILE.findValuesAsString("operationId"));
			assertThat(Stream
				.of(this.api.get(ops, "queues/nothing"), this.api.get(ops, "queuedlq/nothing"),
						this.api.get(ops, "queuesearch/billing"), this.api.delete(ops, job),
						this.api.delete(Http.actuator(app).as("dev"), job))
				.map(Http.Answer::status)).containsExactly(404, 404, 400, 409, 403);
		}
	}

	/** Returns the path of the ended job. */
	private String purge(Http ops, String topic) {
		Http.Answer plan = this.api.post(ops, "queuedlq/billing",
				Map.of("action", "purge", "key", SECRET, "contains", SECRET, "header", "shop=" + SECRET));
		String job = "queuejobs/" + this.api
			.post(ops, "queuedlq/billing",
					Map.of("action", "purge", "planId", plan.at("/planId"), "dryRun", false, "confirm", topic + "-dlq"))
			.at("/job/id");
		QueueApp.eventually().until(() -> this.api.get(ops, job).at("/status").equals("COMPLETED"));
		return job;
	}

	private void sendCommands(Http ops) {
		assertThat(Stream
			.of(this.api.post(ops, "queues/billing/rate", Map.of("value", "50", "duration", "1h", "reason", "INC-7")),
					this.api.post(ops, "queuedlq/billing", Map.of("action", "give-up")))
			.map(Http.Answer::status)).containsOnly(200);
	}

	/** The merge does not end by itself, because its queue is paused. */
	private void controlJob(Http ops, String topic) throws IOException {
		AvroShop.finish(AvroShop.order(topic, 2, "Ada", -1));
		this.api.post(ops, "queues/billing", Map.of("action", "pause", "duration", "15m", "reason", "INC-7"));
		Map<String, ?> merge = Map.of("action", "merge", "dryRun", false, "rate", 5, "confirm", topic + "-dlq");
		String job = "queuejobs/" + QueueApp.eventually()
			.until(() -> this.api.post(ops, "queuedlq/billing", merge), (answer) -> answer.status() == 202)
			.at("/job/id");
		QueueApp.eventually().until(() -> this.api.post(ops, job, Map.of("action", "pause")).status() == 200);
		this.api.get(ops, "queues/billing");
		this.api.delete(ops, job);
	}

	private static Stream<String> parametersOf(Method operation) {
		String method = operation.isAnnotationPresent(ReadOperation.class) ? "get"
				: operation.isAnnotationPresent(WriteOperation.class) ? "post" : null;
		return Stream.of(operation.getParameters())
			.filter((parameter) -> method != null && !parameter.isAnnotationPresent(Selector.class)
					&& parameter.getType() != SecurityContext.class)
			.map((parameter) -> operation.getDeclaringClass().getAnnotation(Endpoint.class).id() + " " + method + " "
					+ parameter.getName());
	}

	private static void addFields(Type type, Set<String> fields) {
		if (type instanceof ParameterizedType generic) {
			Stream.of(generic.getActualTypeArguments()).forEach((argument) -> addFields(argument, fields));
		}
		else if (type instanceof Class<?> choice && choice.isEnum()) {
			Stream.of(choice.getEnumConstants())
				.forEach((constant) -> fields.add(ClassUtils.getShortName(choice) + "." + ((Enum<?>) constant).name()));
		}
		else if (type instanceof Class<?> answer && answer.isRecord()) {
			for (RecordComponent field : answer.getRecordComponents()) {
				if (fields.add(ClassUtils.getShortName(answer) + "." + field.getName())) {
					addFields(field.getGenericType(), fields);
				}
			}
			// Jackson also writes what a public getter returns.
			for (Method method : answer.getDeclaredMethods()) {
				if (Modifier.isPublic(method.getModifiers()) && !Modifier.isStatic(method.getModifiers())
						&& method.getParameterCount() == 0 && method.getName().matches("(is|get)[A-Z].*")
						&& !method.isAnnotationPresent(JsonIgnore.class)) {
					fields.add(ClassUtils.getShortName(answer) + "."
							+ StringUtils.uncapitalize(method.getName().replaceFirst("is|get", "")));
				}
			}
		}
	}

	private static void addQuoting(String name, JsonNode node, Set<String> names) {
		if (node.isArray()) {
			node.forEach((element) -> addQuoting(name, element, names));
		}
		else if (node.isObject() && !name.equals("filter")) {
			node.properties().forEach((field) -> addQuoting(field.getKey(), field.getValue(), names));
		}
		else if (node.toString().contains(SECRET)) {
			names.add(name);
		}
	}

	private static Stream<String> listed(String rights) {
		return answers().flatMap((schema) -> schema.path("properties")
			.propertyStream()
			.filter((field) -> field.getValue().path("x-right").asString("").matches(rights))
			.map((field) -> schema.get("x-java").asString() + "." + field.getKey()));
	}

	private static Stream<String> constants() {
		return answers().flatMap((schema) -> schema.path(schema.has("enum") ? "enum" : "examples")
			.valueStream()
			.map((constant) -> schema.get("x-java").asString() + "." + constant.asString()));
	}

	private static Stream<JsonNode> answers() {
		return OpenApi.FILE.at("/components/schemas").valueStream().filter((schema) -> schema.has("x-java"));
	}

}
