package io.queuestarter.internal.actuate.guard;

import java.lang.management.ManagementFactory;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import javax.management.JMException;
import javax.management.ObjectName;

import com.fasterxml.jackson.annotation.JsonAutoDetect.Visibility;
import com.fasterxml.jackson.annotation.PropertyAccessor;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.jsontype.BasicPolymorphicTypeValidator;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.actuate.endpoint.invoke.OperationInvokerAdvisor;
import org.springframework.http.converter.HttpMessageConverter;
import org.springframework.http.converter.json.GsonHttpMessageConverter;
import org.springframework.http.converter.json.MappingJackson2HttpMessageConverter;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

import io.queuestarter.QueuePayloadMask;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

/**
 * Compares the answers of each operation with those that a default application gives a
 * script. The other applications replay its results, so times and ids are equal, too.
 */
@Tag("broker")
@SuppressWarnings("removal")
class StandardJsonTests {

	private static final String JSON = "application/json";

	private static final List<String> SCRIPTS = List.of("*/*", "application/*", JSON, JSON + ", text/plain, */*",
			JSON + ",,text/plain", JSON + ", application/vnd.unknown", "application/vnd.spring-boot.actuator.v2+json");

	private static final boolean IS_BOOT_3 = SpringBootVersion.getVersion().startsWith("3.");

	private static final Map<String, Object> RESULTS = new ConcurrentHashMap<>();

	private static String topic;

	private static List<Http.Answer> documented;

	@BeforeAll
	static void askADefaultApplication() {
		topic = Broker.newTopic("json", 1);
		try (QueueApp app = app().start()) {
			Stream.of("fine", "later", "stuck", "bad \"Zoë\"\n")
				.forEach((value) -> Broker.send(topic, "secret", value));
			DeadLetter.await(topic, 1);
			documented = answers(client(app, JSON));
			app.bean(Checkout.class).hold.release();
		}
		assertThat(documented).extracting(Http.Answer::status).contains(200, 202, 400, 404).doesNotContain(500);
	}

	@Test
	void httpClientsGetTheDocumentedFormButJmxDoesNot() throws JMException {
		try (QueueApp app = customized().with("management.server.port", 0)
			.with("spring.jmx.enabled", true)
			.with("management.endpoints.jmx.domain", topic)
			.with("management.endpoints.jmx.exposure.include", "queues")
			.start()) {
			assertDocumented(client(app, JSON));
			assertThat(SCRIPTS).allSatisfy((accept) -> assertThat(client(app, accept).get("queues").json())
				.isEqualTo(documented.get(0).json()));
			assertThat(client(app, "*/*").get("queues").contentType())
				.isEqualTo("application/vnd.spring-boot.actuator.v3+json");
			assertThat(ManagementFactory.getPlatformMBeanServer()
				.invoke(new ObjectName(topic + ":type=Endpoint,name=Queues"), "list", new Object[0], new String[0]))
				.asString()
				.contains("in_flight=");
		}
	}

	@Test
	void converterThatComesFirstIsBypassed() {
		assertBypassed(new MappingJackson2HttpMessageConverter(
				new ObjectMapper().setVisibility(PropertyAccessor.ALL, Visibility.NONE)
					.activateDefaultTyping(BasicPolymorphicTypeValidator.builder().build(),
							ObjectMapper.DefaultTyping.NON_FINAL)));
	}

	@Test
	@Variant(of = "converterThatComesFirstIsBypassed")
	void soIsGson() {
		assumeFalse(IS_BOOT_3, "Its tests have no Gson");
		assertBypassed(new GsonHttpMessageConverter());
	}

	@Test
	@Variant(of = "httpClientsGetTheDocumentedFormButJmxDoesNot")
	void reactiveApplicationGivesThePageTheDocumentedForm() {
		assumeFalse(IS_BOOT_3, "Its tests have no WebFlux");
		try (QueueApp app = customized().with("spring.main.web-application-type", "reactive")
			.with("spring.autoconfigure.exclude", RequestPathTests.REACTIVE_SECURITY)
			.start()) {
			assertDocumented(client(app, JSON));
		}
	}

	private static void assertBypassed(HttpMessageConverter<?> converter) {
		WebMvcConfigurer first = new WebMvcConfigurer() {

			@Override
			public void extendMessageConverters(List<HttpMessageConverter<?>> converters) {
				converters.add(0, converter);
			}

		};
		try (QueueApp app = app().prepare((context) -> context.registerBean(WebMvcConfigurer.class, () -> first))
			.start()) {
			assertDocumented(client(app, JSON));
		}
	}

	private static void assertDocumented(Http http) {
		assertThat(answers(http)).zipSatisfy(documented, (answer, expected) -> {
			assertThat(answer.status()).isEqualTo(expected.status());
			assertThat(answer.contentType()).isEqualTo(expected.contentType());
			assertThat(answer.json()).isEqualTo(expected.json());
		});
	}

	private static List<Http.Answer> answers(Http http) {
		List<Http.Answer> answers = new ArrayList<>();
		Stream.of("queues", "queues/charges?group=true", "queues/charges/" + topic + "-0", "queues/charges/tenants",
				"queues/charges/history", "queues/charges/access", "queues/charges/timeout/preview?value=5s",
				"queues/none", "queues?typo=1", "queuedlq", "queuedlq/charges", "queuedlq/charges/0/0", "queuedlq/none",
				"queuesearch/charges?contains=a", "queuesearch/charges/retries", "queuesearch/charges/typo")
			.map(http::get)
			.forEach(answers::add);
		answers.add(post(http, "queues/charges", Map.of("action", "check")));
		answers.add(post(http, "queues/charges", Map.of("action", "resume")));
		answers.add(post(http, "queues/charges/max-in-flight", Map.of("value", "7", "reason", "a & b")));
		answers.add(post(http, "queuedlq/charges",
				Map.of("action", "merge", "partition", "0", "offsets", "0", "from", "2020-01-01T00:00:00Z")));
		Http.Answer started = post(http, "queuedlq/charges",
				Map.of("action", "purge", "key", "secret", "dryRun", "false", "confirm", topic + "-dlq"));
		String job = "queuejobs/" + started.at("/job/id");
		answers.addAll(List.of(started, http.get("queuejobs"), http.get(job),
				post(http, job, Map.of("action", "pause")), http.delete(job)));
		return answers;
	}

	/** Like the page, it uses the query if the mapper cannot read the body. */
	private static Http.Answer post(Http http, String path, Map<String, String> parameters) {
		Http.Answer answer = http.post(path, parameters);
		return (answer.status() != 400 || answer.body().contains("\"queue/")) ? answer
				: http.post(parameters.entrySet()
					.stream()
					.map((entry) -> entry.getKey() + "=" + URLEncoder.encode(entry.getValue(), StandardCharsets.UTF_8))
					.collect(Collectors.joining("&", path + "?", "")));
	}

	private static Http client(QueueApp app, String accept) {
		return Http.actuator(app.context().getEnvironment().getProperty("local.management.port"))
			.with("Accept", accept);
	}

	private static QueueApp.Builder customized() {
		QueueApp.Builder app = app().with("spring.jackson.property-naming-strategy", "SNAKE_CASE")
			.with("spring.jackson.default-property-inclusion", "non_empty")
			.with("management.endpoints.jackson.isolated-" + (IS_BOOT_3 ? "object" : "json") + "-mapper", false);
		String times = IS_BOOT_3 ? "serialization" : "datatype.datetime";
		Stream
			.of("serialization.wrap-root-value", "deserialization.unwrap-root-value",
					times + ".write-dates-as-timestamps", times + ".write-durations-as-timestamps",
					(IS_BOOT_3 ? "serialization" : "datatype.enum") + ".write-enums-using-index",
					(IS_BOOT_3 ? "generator" : "json.write") + ".write-numbers-as-strings")
			.forEach((feature) -> app.with("spring.jackson." + feature, true));
		return app;
	}

	/** The mask shows whether the filter of a job is masked before it is written. */
	private static QueueApp.Builder app() {
		OperationInvokerAdvisor replay = (endpoint, type, parameters,
				invoker) -> (context) -> RESULTS.computeIfAbsent(endpoint + " " + type
						+ parameters.stream().map((each) -> context.getArguments().get(each.getName())).toList(),
						(request) -> invoker.invoke(context));
		return Checkout.app(topic).prepare((context) -> {
			context.registerBean(OperationInvokerAdvisor.class, () -> replay);
			context.registerBean(QueuePayloadMask.class, () -> (queue, part, text) -> text.replace("secret", "***"));
		});
	}

}
