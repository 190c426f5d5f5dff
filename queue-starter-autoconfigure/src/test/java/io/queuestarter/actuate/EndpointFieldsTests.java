package io.queuestarter.actuate;

import java.io.IOException;
import java.lang.reflect.Modifier;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.lang.reflect.Type;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.core.io.ClassPathResource;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;
import tools.jackson.databind.JsonNode;

import io.queuestarter.internal.view.report.LastHour;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * {@code endpoint-fields.txt} has each field of each answer, with the right that it
 * needs.
 */
@Tag("broker")
class EndpointFieldsTests {

	private static final String SECRET = "73519846";

	@Test
	void eachFieldIsListedWithItsRight() throws IOException {
		Set<String> fields = new TreeSet<>();
		new ClassFileImporter().withImportOption(new ImportOption.DoNotIncludeTests())
			.importPackagesOf(QueuesEndpoint.class)
			.stream()
			.map(JavaClass::reflect)
			.filter((type) -> Modifier.isPublic(type.getModifiers())
					&& !List.of(PayloadAccess.class, JobFilterMask.class, RequestPathFilter.class).contains(type))
			.forEach((type) -> addFields(type, fields));
		addFields(LastHour.class, fields);
		addFields(GivenUp.class, fields);

		assertThat(fields).as("add a new field to endpoint-fields.txt, and hide it if it can quote a record")
			.containsExactlyInAnyOrderElementsOf(listed("read|write|payloads"));
	}

	@Test
	void contentAppearsOnlyInTheFieldsListedForItAndNeverForAReader() throws IOException {
		String topic = Broker.newTopic("fields", 1);
		try (QueueApp app = AvroShop.app(topic)
			.with("kafka-queue.listeners.notes.dlq.enabled", false)
			.with("kafka-queue.defaults.dispatch.tenant-header", "shop")
			.start()) {
			Http ops = Http.actuator(app).as("ops");
			ProducerRecord<byte[], byte[]> order = AvroShop.order(topic, Long.parseLong(SECRET), SECRET, -1);
			order.headers().add("shop", Broker.bytes(SECRET));
			AvroShop.finish(order);
			ops.runJob("billing", Map.of("action", "purge", "key", SECRET, "contains", SECRET, "header",
					"shop=" + SECRET, "confirm", topic + "-dlq"));
			Broker.send(topic + ".notes", SECRET, "typo " + SECRET);
			QueueApp.eventually().until(() -> app.queue("notes").outcomes().retriedCount() > 0);

			Set<String> quoting = new TreeSet<>();
			for (String path : List.of("queues", "queues/notes?group=true", "queues/notes/" + topic + ".notes-0",
					"queues/billing/tenants", "queues/billing/history", "queuedlq", "queuedlq/billing?resolved=include",
					"queuedlq/billing/0/0", "queuejobs", "queuejobs/" + ops.get("queuejobs").at("/jobs/0/id"),
					"queuesearch/billing?header=shop", "queuesearch/notes/retries")) {
				Http.Answer read = Http.actuator(app).as("dev").get(path);
				assertThat(read.status()).as(path).isEqualTo(200);
				assertThat(read.body()).as(path).doesNotContain(SECRET);
				addQuoting("", ops.get(path).json(), quoting);
			}
			assertThat(quoting).contains("key", "payload", "message", "value", "filter")
				.isSubsetOf(listed("payloads").stream().map(StringUtils::unqualify).toList());
		}
	}

	private static void addFields(Type type, Set<String> fields) {
		if (type instanceof ParameterizedType generic) {
			Stream.of(generic.getActualTypeArguments()).forEach((argument) -> addFields(argument, fields));
		}
		else if (type instanceof Class<?> answer && answer.isRecord()) {
			for (RecordComponent field : answer.getRecordComponents()) {
				if (fields.add(ClassUtils.getShortName(answer) + "." + field.getName())) {
					addFields(field.getGenericType(), fields);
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

	private static List<String> listed(String rights) throws IOException {
		return new ClassPathResource("endpoint-fields.txt").getContentAsString(StandardCharsets.UTF_8)
			.lines()
			.map((line) -> line.split(":? "))
			.filter((words) -> words.length > 2 && words[0].matches(rights))
			.flatMap((words) -> Stream.of(words).skip(2).map((field) -> words[1] + "." + field))
			.toList();
	}

}
