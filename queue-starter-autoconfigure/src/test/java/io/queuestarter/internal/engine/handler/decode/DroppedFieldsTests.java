package io.queuestarter.internal.engine.handler.decode;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import com.fasterxml.jackson.annotation.JsonAlias;
import com.fasterxml.jackson.annotation.JsonAnySetter;
import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonFormat;
import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import tools.jackson.databind.PropertyNamingStrategies;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.annotation.JsonNaming;
import tools.jackson.databind.deser.std.NullifyingDeserializer;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.testkit.JsonClasses;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.mockito.Mockito.mock;

/**
 * Warnings about JSON that the mapper reads only in part, and their cures. The tests run
 * with both versions of Jackson.
 */
class DroppedFieldsTests {

	private static final String LOGGER = "io.queuestarter.internal.engine.handler.decode";

	private static final AtomicInteger CREATED = new AtomicInteger();

	private static final Application DEFAULTS = new Application(Map.of());

	private static final QueueSimulator CONTEXT = QueueSimulator.of(DEFAULTS);

	private final JsonReader reader = DEFAULTS.newReader();

	@AfterAll
	static void close() {
		CONTEXT.close();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
			Trip     | {'trip_id':'secret'}                              | trip_id | tripId  | Trip
			Trip     | {'trip-id':'secret'}                              | trip-id | tripId  | Trip
			Trip     | {'TRIP_ID':'secret'}                              | TRIP_ID | tripId  | Trip
			Trip     | {'tripID':'secret','cents':1.0}                   | tripID  | tripId  | Trip
			Trip     | {'paid':true}                                     | paid    | isPaid  | Trip
			Bean     | {'isPaid':true}                                   | isPaid  | paid    | Bean
			Bean     | {'is_paid':true}                                  | is_paid | paid    | Bean
			Created  | {'paid':true}                                     | paid    | isPaid  | Created
			Built    | {'trip_id':'secret'}                              | trip_id | tripId  | Built
			Snake    | {'tripId':'secret'}                               | tripId  | trip_id | Snake
			Tolerant | {'trip_id':'secret'}                              | trip_id | tripId  | Tolerant
			Day      | {'next':{'first':{'trip_id':'secret'}}}           | trip_id | tripId  | Trip
			Day      | {'list':[null,{},{'trip_id':'secret'}]}           | trip_id | tripId  | Trip
			Day      | {'map':{'secret':[{'trip_id':'secret'}]}}         | trip_id | tripId  | Trip
			Day      | {'maybe':{'trip_id':'secret'}}                    | trip_id | tripId  | Trip
			Day      | {'box':{'data':{'trip_id':'secret'}}}             | trip_id | tripId  | Trip
			Day      | {'events':[{'@type':'refund','trip_id':'secret'}]} | trip_id | tripId  | Refund
			Day      | {'wrapped':{'refund':{'trip_id':'secret'}}}       | trip_id | tripId  | Refund
			Day      | {'pairs':[['refund',{'trip_id':'secret'}]]}       | trip_id | tripId  | Refund
			Event    | {'trip_id':'secret','@type':'refund'}             | trip_id | tripId  | Refund
			Deduced  | {'tip':1,'trip_id':'secret'}                      | trip_id | tripId  | Tip
			""")
	void similarNameIsReportedOnce(String type, String json, String field, String property, String owner)
			throws Exception {
		assertThat(warnings(named(type), json, json)).singleElement()
			.asString()
			.contains("field '" + field + "'", "property '" + property + "' of " + named(owner).getName(),
					"@JsonAlias(\"" + field + "\")")
			.doesNotContain("secret");
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
			Trip       | {'driver':'a','tripIds':[],'trip':1}
			Trip       | {'trip_id':'a','tripId':null}
			Trip       | {'id':'a','driver':{'id':'b','cents':1}}
			Trip       | {'id':'a','cents':1,'data':{'tripId':'b'}}
			Trip       | {'payload':{'other':1},'data':'a'}
			Bean       | {'island':'a'}
			Aliased    | {'trip_id':'a','TRIP_ID':'a','amount_cents':1}
			Open       | {'trip_id':'a'}
			OpenRecord | {'trip_id':'a'}
			OpenCreated | {'trip_id':'a'}
			Ignoring   | {'trip_id':'a','card_id':'b','cardId':'b'}
			Delegating | {'trip_id':'a'}
			Flat       | {'trip_id':'a'}
			Event      | {'@type':'refund'}
			Refund     | {'@type':'refund'}
			Day        | {'anyCase':{'TRIPID':'a'},'ignoring':{'trip_id':'a'},'map':{'FIRST':[]}}
			Day        | {'custom':{'trip_id':'a'},'customs':[{'trip_id':'a'}]}
			Envelope   | {'specversion':'1.0','id':'a','data':{'id':'b'}}
			Attributes | {'specversion':'1.0','id':'a','data':{'id':'b'}}
			Attributes | {'specversion':'1.0','id':'a','data_base64':'e30='}
			""")
	void intendedReadingIsNotReported(String type, String json) throws Exception {
		assertThat(warnings(named(type), json)).isEmpty();
		assertThat(warnings(Map.class, json)).isEmpty();
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"',
			textBlock = """
					Trip | {'specversion':'1.0','id':'secret','data':{'id':'secret','cents':1}} | Envelope(Trip data)
					Trip | {'specversion':'1.0','id':'secret','data':{'trip_id':'secret'}}      | Envelope(Trip data)
					Id   | {'specversion':'1.0','id':'secret','data':{'id':'secret'}}           | Envelope(Id data)
					Trip | {'specversion':'1.0','id':'secret','data':'secret'}                  | Envelope(String data)
					Trip | {'specversion':'1.0','id':'secret','data':[{'cents':1}]}             | Envelope(List<Trip> data)
					Trip | {'specversion':'1.0','id':'secret','data_base64':'e30='}             | Envelope(byte[] data_base64)
					Trip | {'schema':{},'payload':{'id':'secret'}}                              | Envelope(Trip payload)
					Trip | {'op':'d','before':{'id':'secret'},'after':null}                     | Envelope(Trip before)
					Trip | {'schema':{},'payload':{'op':'c','after':{'id':'secret'}}}           | Envelope(Payload payload) {} and record Payload(Trip after)
					""")
	void envelopeIsReportedOnce(String type, String json, String cure) throws Exception {
		assertThat(warnings(named(type), json, json)).singleElement()
			.asString()
			.contains("envelope", named(type).getName(), cure)
			.doesNotContain("secret");
	}

	@Test
	void curesWork() throws Exception {
		Trip trip = new Trip("b", null, 1, null);

		assertThat(read(Aliased.class, "{'trip_id':'a','amount_cents':1}")).isEqualTo(new Aliased("a", 1));
		assertThat(read(AliasedBean.class, "{'isPaid':true,'trip_id':'a'}")).extracting("paid", "tripId")
			.containsExactly(true, "a");
		assertThat(read(Snake.class, "{'trip_id':'a'}")).isEqualTo(new Snake("a"));
		assertThat(read(Envelope.class, "{'specversion':'1.0','id':'a','data':{'id':'b','cents':1}}").data())
			.isEqualTo(trip);
		assertThat(read(Envelope.class, "{'specversion':'1.0','data_base64':'e30='}").data_base64()).asString()
			.isEqualTo("{}");
		assertThat(read(Envelope.class, "{'schema':{},'payload':{'op':'c','after':{'id':'b','cents':1}}}").payload()
			.after()).isEqualTo(trip);
	}

	@Test
	void namingOfTheOtherJacksonIsReported() throws Exception {
		List<String> warnings = new ArrayList<>(warnings(Snake2.class, "{'trip_id':'a'}"));
		warnings.addAll(warnings(Snake3.class, "{'trip_id':'a'}"));

		assertThat(warnings).singleElement().asString().contains("'trip_id'", "'tripId'");
	}

	@Test
	void onlyTheFirstRecordsOfEachTypeAreChecked() throws Exception {
		for (int count = 0; count < 99; count++) {
			read(Trip.class, "{}");
			read(Event.class, "{'@type':'id'}");
		}

		assertThat(warnings(Trip.class, "{'trip_id':'a'}", "{'paid':true}")).singleElement()
			.asString()
			.contains("trip_id");
		assertThat(warnings(Event.class, "{'@type':'id'}", "{'@type':'refund','trip_id':'a'}")).hasSize(1);
	}

	@Test
	void largeRecordsEndTheCheckSooner() throws Exception {
		assertThat(warnings(Trip.class, "{'id':'" + "a".repeat(1_000_000) + "'}", "{'paid':true}")).isEmpty();
	}

	@Test
	void constructorRunsOnce() throws Exception {
		CREATED.set(0);

		assertThat(warnings(Created.class, "{'paid':true}")).hasSize(1);
		assertThat(CREATED).hasValue(1);
	}

	@Test
	void failureOfTheCheckLeavesTheRecordAlone() {
		JsonType.Source mapper = mock(JsonType.Source.class, (call) -> {
			throw new NoSuchMethodError("Another version of Jackson");
		});

		assertThatNoException()
			.isThrownBy(() -> new DroppedFields(mapper).check("trips", new byte[0], Id.class, new Id("a")));
	}

	@Test
	void eachTopicHasItsOwnFirstRecordsAndWarning() throws Exception {
		assertThat(warnings(Trip.class, Collections.nCopies(200, "{'trip_id':'a'}").toArray(String[]::new))).hasSize(1);
		try (LogLines lines = LogLines.of(LOGGER, Level.WARN)) {
			new JsonReader(this.reader.json(), "partners").read("{\"trip_id\":\"a\"}".getBytes(StandardCharsets.UTF_8),
					Trip.class);

			assertThat(lines.texts(Level.WARN)).singleElement().asString().contains("topic 'partners'");
		}
	}

	@Test
	void nameCannotBreakTheLine() throws Exception {
		assertThat(warnings(Trip.class, "{'trip\\nid':'a'}")).singleElement()
			.asString()
			.contains("trip?id")
			.doesNotContain("\n");
	}

	@Test
	void eachFormOfHandlerFollowsTheSettingsOfTheMapper() {
		Handlers handlers = new Handlers();
		Application application = new Application(Map.of("spring.jackson.property-naming-strategy", "SNAKE_CASE",
				"spring.jackson.mapper.accept-case-insensitive-properties", "true",
				"spring.jackson.deserialization.fail-on-null-for-primitives", "true", "deserializer",
				JsonClasses.DESERIALIZER));
		String json = "{\"tripId\":\"a\",\"amountCents\":1,\"ID\":\"b\"}";
		try (QueueSimulator queues = QueueSimulator.of(application, handlers);
				LogLines lines = LogLines.of(LOGGER, Level.WARN)) {
			Stream.of("alias", "naming", "deserializer").forEach((cure) -> queues.send(cure, json).awaitProcessed());
			assertThat(handlers.cured).containsExactly("a", "a", "a");
			assertThat(lines.texts(Level.WARN)).isEmpty();

			queues.send("batch", json);
			queues.send("record", json).awaitProcessed();
			for (int count = 0; count < 2; count++) {
				assertThat(queues.send("primitive", json).awaitDeadLettered().exceptionMessage())
					.contains("does not fit", "@JsonAlias(\"amountCents\")");
			}

			assertThat(lines.texts(Level.WARN)).noneMatch((line) -> line.contains("'ID'"))
				.map((line) -> line.replaceAll(".*\\$(\\w+).*", "$1"))
				.containsExactly("Trip", "Tolerant", "Fare", "Snake");
		}
	}

	private static Class<?> named(String name) throws ClassNotFoundException {
		return Class.forName(DroppedFieldsTests.class.getName() + "$" + name);
	}

	private <T> T read(Class<T> type, String json) throws Exception {
		return type.cast(this.reader.read(json.replace('\'', '"').getBytes(StandardCharsets.UTF_8), type));
	}

	private List<String> warnings(Class<?> type, String... values) throws Exception {
		try (LogLines lines = LogLines.of(LOGGER, Level.DEBUG)) {
			for (String json : values) {
				read(type, json);
			}
			assertThat(lines.texts(Level.DEBUG)).as("failures of the check").isEmpty();
			return lines.texts(Level.WARN);
		}
	}

	/** Sets properties, and creates readers that have not warned yet. */
	static class Application implements BeanFactoryPostProcessor {

		private final Map<String, Object> properties;

		private ConfigurableListableBeanFactory beans;

		Application(Map<String, Object> properties) {
			this.properties = properties;
		}

		@Override
		public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
			this.beans = beans;
			beans.getBean(ConfigurableEnvironment.class)
				.getPropertySources()
				.addFirst(new MapPropertySource("test", this.properties));
			if (this.properties.isEmpty()) {
				beans.getBeanDefinition("queueStarterJsonPayloads").setScope("prototype");
			}
		}

		JsonReader newReader() {
			return new JsonReader(this.beans.getBean(JsonPayloads.class), "trips");
		}

	}

	static class Handlers {

		final List<String> cured = new ArrayList<>();

		@QueueListener(id = "alias", topics = "alias", groupId = "alias")
		void alias(CamelAlias trip) {
			this.cured.add(trip.tripId());
		}

		@QueueListener(id = "naming", topics = "naming", groupId = "naming")
		void naming(Camel trip) {
			this.cured.add(trip.tripId());
		}

		@QueueListener(id = "deserializer", topics = "deserializer", groupId = "deserializer",
				properties = { "value.deserializer=${deserializer}",
						"spring.json.value.default.type=" + LOGGER + ".DroppedFieldsTests$Trip" })
		void deserializer(Trip trip) {
			this.cured.add(trip.tripId());
		}

		@QueueListener(id = "batch", topics = "batch", groupId = "batch")
		void batch(List<Trip> trips) {
		}

		@QueueListener(id = "record", topics = "record", groupId = "record")
		void record(ConsumerRecord<String, Tolerant> record) {
		}

		@QueueListener(id = "primitive", topics = "primitive", groupId = "primitive")
		void primitive(Fare fare) {
		}

		@QueueDeadLetterListener(queue = "primitive")
		void letter(QueueDeadLetter letter, @Nullable Snake trip) {
		}

	}

	record Trip(String id, String tripId, Integer cents, Boolean isPaid) {
	}

	record Fare(long amountCents) {
	}

	record Aliased(@JsonAlias("trip_id") String tripId, @JsonAlias("amount_cents") long amountCents) {
	}

	record CamelAlias(@JsonAlias("tripId") String tripId) {
	}

	@JsonNaming(PropertyNamingStrategies.LowerCamelCaseStrategy.class)
	@com.fasterxml.jackson.databind.annotation.JsonNaming(com.fasterxml.jackson.databind.PropertyNamingStrategies.LowerCamelCaseStrategy.class)
	record Camel(String tripId) {
	}

	record Snake(@JsonProperty("trip_id") String tripId) {
	}

	@com.fasterxml.jackson.databind.annotation.JsonNaming(com.fasterxml.jackson.databind.PropertyNamingStrategies.SnakeCaseStrategy.class)
	record Snake2(String tripId) {
	}

	@JsonNaming(PropertyNamingStrategies.SnakeCaseStrategy.class)
	record Snake3(String tripId) {
	}

	@JsonIgnoreProperties(ignoreUnknown = true)
	record Tolerant(String tripId) {
	}

	@JsonIgnoreProperties("trip_id")
	record Ignoring(String tripId, @JsonIgnore String cardId) {
	}

	record OpenRecord(String tripId, @JsonAnySetter Map<String, Object> others) {
	}

	record Envelope(Trip data, byte[] data_base64, Payload payload) {
	}

	record Payload(Trip after) {
	}

	record Attributes(String id, String subject) {
	}

	record Box<T>(T data) {
	}

	record Day(Day next, Trip first, List<Trip> list, Map<String, Trip[]> map, Optional<Trip> maybe, Box<Trip> box,
			List<Event> events,
			@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_OBJECT) Event wrapped,
			@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.WRAPPER_ARRAY) List<Event> pairs,
			@JsonFormat(with = JsonFormat.Feature.ACCEPT_CASE_INSENSITIVE_PROPERTIES) Trip anyCase,
			@JsonIgnoreProperties("trip_id") Trip ignoring,
			@JsonDeserialize(
					using = NullifyingDeserializer.class) @com.fasterxml.jackson.databind.annotation.JsonDeserialize(
							using = com.fasterxml.jackson.databind.deser.std.NullifyingDeserializer.class) Trip custom,
			@JsonDeserialize(
					contentUsing = NullifyingDeserializer.class) @com.fasterxml.jackson.databind.annotation.JsonDeserialize(
							contentUsing = com.fasterxml.jackson.databind.deser.std.NullifyingDeserializer.class) List<Trip> customs) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.NAME)
	@JsonSubTypes({ @JsonSubTypes.Type(name = "refund", value = Refund.class),
			@JsonSubTypes.Type(name = "id", value = Cancel.class) })
	interface Event {

	}

	record Refund(String tripId, String type) implements Event {
	}

	record Cancel(String id) implements Event {
	}

	record Id(String id) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.DEDUCTION)
	@JsonSubTypes(@JsonSubTypes.Type(Tip.class))
	interface Deduced {

	}

	record Tip(Integer tip, String tripId) implements Deduced {
	}

	record Delegating(String tripId) {

		@JsonCreator(mode = JsonCreator.Mode.DELEGATING)
		static Delegating of(Map<String, String> fields) {
			return new Delegating(fields.get("trip_id"));
		}

	}

	public static class Bean {

		public String land;

		public void setPaid(boolean paid) {
		}

	}

	public static class AliasedBean {

		private final String tripId;

		private boolean paid;

		@JsonCreator
		AliasedBean(@JsonProperty("tripId") @JsonAlias("trip_id") String tripId) {
			this.tripId = tripId;
		}

		@JsonAlias("isPaid")
		public void setPaid(boolean paid) {
			this.paid = paid;
		}

	}

	static class Flat {

		public String id;

		@JsonUnwrapped(prefix = "trip_")
		public Id trip;

	}

	static class OpenCreated {

		@JsonCreator
		OpenCreated(@JsonProperty("tripId") String tripId, @JsonAnySetter Map<String, Object> others) {
		}

	}

	static class Open {

		public String tripId;

		@JsonAnySetter
		void other(String name, Object value) {
		}

	}

	/**
	 * As Kotlin compiles it: the getter writes another name than the constructor reads.
	 */
	public static class Created {

		@JsonCreator
		Created(String tripId, Boolean isPaid) {
			CREATED.incrementAndGet();
		}

		public boolean isPaid() {
			return false;
		}

	}

	@JsonDeserialize(builder = Builder.class)
	@com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Builder.class)
	static class Built {

	}

	static class Builder {

		Builder withTripId(String tripId) {
			return this;
		}

		Built build() {
			return new Built();
		}

	}

}
