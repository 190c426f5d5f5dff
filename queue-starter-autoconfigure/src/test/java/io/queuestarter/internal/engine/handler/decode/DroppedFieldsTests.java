package io.queuestarter.internal.engine.handler.decode;

import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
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
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.type.TypeFactory;
import com.fasterxml.jackson.datatype.jdk8.Jdk8Module;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.header.Headers;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.kafka.support.converter.ConversionException;
import org.springframework.kafka.support.converter.JsonMessageConverter;
import tools.jackson.core.json.JsonReadFeature;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.deser.std.NullifyingDeserializer;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.handler.decode.fields.FieldNames;
import io.queuestarter.test.QueueSimulator;
import io.queuestarter.testkit.Fuzz;
import io.queuestarter.testkit.JsonClasses;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/**
 * Fields that the mapper alone would drop: misnamed ones, and the content of envelopes.
 * The tables run with both versions of Jackson.
 */
@SuppressWarnings("removal")
class DroppedFieldsTests {

	private static final String LOGGER = "io.queuestarter.internal.engine.handler.decode";

	private static final String OWN = LOGGER + ".DroppedFieldsTests";

	private static final String SPRING = "org.springframework.kafka.support.serializer.";

	private static final ObjectMapper JACKSON_2 = new ObjectMapper().registerModule(new Jdk8Module())
		.disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

	private static final JsonMapper JACKSON_3 = new JsonMapper();

	private static final FieldNames NAMES_2 = new FieldNames(JACKSON_2);

	private static final FieldNames NAMES_3 = new FieldNames(JACKSON_3);

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
			Trip     | {'trip_id':'a'}                               | tripId=a
			Trip     | {'trip-id':'a'}                               | tripId=a
			Trip     | { 'TRIP_ID' : 'a' }                           | tripId=a
			Trip     | {'tripID':'a','Cents':1}                      | tripId=a, cents=1
			Trip     | {'trip\\u005fid':'a'}                         | tripId=a
			Trip     | {'trip_id':'a','TripId':'a'}                  | tripId=a
			Trip     | {'paid':true}                                 | isPaid=true
			Twins    | {'tripId':'a','trip_id':'b'}                  | tripId=a, tripID=b
			Numbers  | {'net_amount':1.50,'GRÖßE_CM':'a'}            | netAmount=1.50, größeCm=a
			Bean     | {'is_paid':true}                              | null null null null true
			Bean     | {'last_event':{'trip_id':'a'},'kind':'refund'} | tripId=a
			Built    | {'trip_id':'a'}                               | trip=a
			Snake    | {'tripId':'a'}                                | tripId=a
			Tolerant | {'trip_id':'a'}                               | tripId=a
			Aliased  | {'TRIP-ID':'a','AmountCents':1}               | tripId=a, amountCents=1
			Open     | {'trip_id':'a','b':1}                         | a {b=1, trip_id=a}
			Flat     | {'first_trip_id':'b'}                         | b
			Wrapper  | {'trip_id':'a'}                               | tripId=a
			Day      | {'Next':{'FIRST':{'trip_id':'a'}}}            | tripId=a
			Day      | {'list':[null,{},{'trip_id':'a'}]}            | tripId=a
			Day      | {'maybe':{'trip_id':'a'}}                     | tripId=a
			Day      | {'box':{'data':{'trip_id':'a'}}}              | tripId=a
			Day      | {'map':{'First':[{'trip_id':'a'}]}}           | {First=[Trip[id=null, tripId=a
			Day      | {'events':[{'@type':'refund','trip_id':'a'}]} | Refund[tripId=a
			Day      | {'wrapped':{'refund':{'trip_id':'a'}}}        | Refund[tripId=a
			Day      | {'pairs':[['refund',{'trip_id':'a'}]]}        | Refund[tripId=a
			Event    | {'trip_id':'a','@type':'refund'}              | Refund[tripId=a, type=null
			Outside  | {'event':{'trip_id':'a'},'event_type':'refund'} | Refund[tripId=a
			Payment  | {'trip_id':'a','event_type':'paid'}           | Paid[tripId=a
			Payment  | {'card_id':'a','eventType':'new'}             | Other[cardId=a
			Deduced  | {'tip':1,'trip_id':'a'}                       | Tip[tip=1, tripId=a
			Deduced  | {'card_id':'a'}                               | Fee[fee=null, cardId=a
			""")
	void similarNameIsRead(String type, String json, String payload) throws Exception {
		assertThat(JACKSON_2.readValue(correct(NAMES_2, type, utf8(json)), named(type)).toString()).contains(payload);
		assertThat(JACKSON_3.readValue(correct(NAMES_3, type, utf8(json)), named(type)).toString()).contains(payload);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
			Trip       | {'driver':'a','tripIds':[],'trip':1,'@id':'a','paid':'soon'}
			Trip       | {'trip_id':'a','tripId':null}
			Trip       | {'tripId':'b','trip_id':'a','TRIP_ID':'c'}
			Trip       | {'id':'a','driver':{'trip_id':'b','cents':1}}
			Trip       | {'id':'a','cents':1,'data':{'tripId':'b'}}
			Trip       | {'payload':{'other':1},'data':'a'}
			Bean       | {'island':true,'user_role':'admin','card_id':'a'}
			Aliased    | {'trip_id':'a','TRIP_ID':'b','amount_cents':1}
			Ignoring   | {'trip_id':'a','card_id':'b','cardId':'b'}
			Delegating | {'trip_id':'a'}
			Refund     | {'@type':'refund'}
			Day        | {'anyCase':{'TRIPID':'a','trip_id':'b'},'ignoring':{'trip_id':'a'},'map':{'FIRST':[]}}
			Day        | {'custom':{'trip_id':'a'},'customs':[{'trip_id':'a'}]}
			Envelope   | {'specversion':'1.0','id':'a','data':{'id':'b'}}
			Attributes | {'specversion':'1.0','id':'a','data':{'id':'b'}}
			Attributes | {'specversion':'1.0','id':'a','data_base64':'e30='}
			""")
	void otherFieldsStayAsTheyAre(String type, String json) throws Exception {
		byte[] bytes = utf8(json);
		try (LogLines lines = LogLines.of(LOGGER, Level.DEBUG)) {
			for (FieldNames names : List.of(NAMES_2, NAMES_3)) {
				assertThat(correct(names, type, bytes)).isSameAs(bytes);
				assertThat(names.correct("value", bytes, Map.class, false)).isSameAs(bytes);
			}

			assertThat(lines.textsFrom(Level.DEBUG)).isEmpty();
		}
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
			Trip  | {'trip_id':'secret','TripId':null} | 'trip_id' and 'TripId'
			Twins | {'trip_id':'secret'}               | resembles both
			""")
	void ambiguousNameIsRefused(String type, String json, String problem) {
		assertThatExceptionOfType(ConversionException.class).isThrownBy(() -> correct(NAMES_3, type, utf8(json)))
			.withMessageContaining(problem)
			.withMessageNotContaining("secret");
	}

	@Test
	void onlyTheNamesChangeWhateverTheValuesAre() {
		Fuzz.check("field names", (fuzz) -> {
			Map<String, Object> sent = new LinkedHashMap<>();
			sent.put("x" + fuzz.text(), List.of(Map.of("trip_id", fuzz.text() + "}]'/*"), fuzz.number()));
			sent.put(fuzz.oneOf(List.of("id", "other")), fuzz.text() + fuzz.oneOf(List.of("", "\\", "\"", "#")));
			sent.put("TRIP_ID", fuzz.text());
			String json = fuzz.oneOf(List.of("", "\uFEFF\n")) + JACKSON_3.writeValueAsString(Map.of("first", sent));

			assertThat(correct(json)).isEqualTo(json.replace("TRIP_ID", "tripId"));
			String damaged = fuzz.damage(json);
			Fuzz.unless(ConversionException.class, () -> correct(damaged))
				.ifPresent((result) -> assertThat(result.length()).isLessThanOrEqualTo(damaged.length() + 2));
		});
	}

	@Test
	void deepJsonDoesNotOverflowTheStack() {
		String exact = "{\"next\":".repeat(2000) + "null" + "}".repeat(2000);

		assertThat(correct(exact)).isEqualTo(exact);
		assertThatExceptionOfType(ConversionException.class).isThrownBy(() -> correct(exact.replace("next", "Next")))
			.withMessageContaining("nested too deeply");
	}

	@Test
	void lenientJsonIsFollowed() {
		JsonMapper mapper = JsonMapper.builder()
			.enable(JsonReadFeature.ALLOW_JAVA_COMMENTS, JsonReadFeature.ALLOW_SINGLE_QUOTES,
					JsonReadFeature.ALLOW_UNQUOTED_PROPERTY_NAMES)
			.build();

		assertThat(mapper.readValue(correct("{first: /* } */ {ID:'\"', // it's\n 'trip_id':'a'}}"), Day.class).first())
			.isEqualTo(new Trip("\"", "a", null, null));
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
	void envelopeIsRefused(String type, String json, String cure) throws Exception {
		for (FieldNames names : List.of(NAMES_2, NAMES_3)) {
			assertThatExceptionOfType(ConversionException.class).isThrownBy(() -> correct(names, type, utf8(json)))
				.withMessageContainingAll("envelope", named(type).getName(), cure)
				.withMessageNotContaining("secret");
		}
	}

	@Test
	void eachFormOfHandlerAndDeserializerReadsSimilarNames() {
		Handlers handlers = new Handlers();
		Application application = new Application();
		try (QueueSimulator queues = QueueSimulator.of(application, handlers)) {
			for (String queue : List.of("single", "batch", "record", "deserializer", "wrapped", "function")) {
				readsSimilarNames(queues, queue, handlers);
			}
			ProducerRecord<byte[], byte[]> marked = new ProducerRecord<>("function", utf8("{'amountCents':9}"));
			marked.headers().add("fare", null);
			queues.send(marked).awaitProcessed();
			ProducerRecord<byte[], byte[]> keyed = new ProducerRecord<>("key", utf8("{'amount_cents':8}"), utf8("a"));
			keyed.headers().add("__Key_TypeId__", utf8(Fare.class.getName()));
			queues.send(keyed).awaitProcessed();

			assertThat(handlers.fares).containsExactly(new Fare(9), new Fare(8));
			assertThat(handlers.letters).containsExactly(new Tolerant("a"), new Tolerant(null));
			assertThat(
					queues.send("single", "{\"payload\":{\"amountCents\":1}}").awaitDeadLettered().exceptionMessage())
				.contains("Envelope(Fare payload)");
		}
	}

	@Test
	void jsonConverterReadsSimilarNames() {
		Handlers handlers = new Handlers();
		try (QueueSimulator queues = QueueSimulator.of(new Application(), handlers, new JsonMessageConverter())) {
			List.of("single", "batch", "record").forEach((queue) -> readsSimilarNames(queues, queue, handlers));
		}
	}

	private static void readsSimilarNames(QueueSimulator queues, String queue, Handlers handlers) {
		queues.send(queue, "{\"amount_cents\":7}");
		queues.advance(Duration.ofSeconds(1));

		assertThat(handlers.fares).as(queue).containsExactly(new Fare(7));
		assertThat(queues.send(queue, "{\"amount_cents\":7,\"AmountCents\":8,\"TRIP-ID\":\"a\"}")
			.awaitDeadLettered()
			.reason()).as(queue).isEqualTo("unprocessable");
		assertThat(queues.send(queue, "{\"schema\":{},\"payload\":{\"amountCents\":7}}").awaitDeadLettered().reason())
			.as(queue)
			.isEqualTo("unprocessable");
		handlers.fares.clear();
	}

	private static Class<?> named(String name) throws ClassNotFoundException {
		return Class.forName(OWN + "$" + name);
	}

	private static byte[] utf8(String json) {
		return json.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
	}

	private static byte[] correct(FieldNames names, String type, byte[] json) throws Exception {
		return names.correct("value", json, named(type), false);
	}

	private static String correct(String day) {
		return new String(NAMES_3.correct("value", day.getBytes(StandardCharsets.UTF_8), Day.class, false),
				StandardCharsets.UTF_8);
	}

	/** Spring Kafka calls this class, so it must be public. */
	public static final class Types {

		private Types() {
		}

		/**
		 * Chooses the type by the sender's name of a field, or by a header that it
		 * removes.
		 */
		public static JavaType of(String topic, byte[] json, Headers headers) {
			boolean isFare = new String(json, StandardCharsets.UTF_8).contains("amount_cents")
					|| headers.lastHeader("fare") != null;
			headers.remove("fare");
			return TypeFactory.defaultInstance().constructType(isFare ? Fare.class : Trip.class);
		}

	}

	static class Application implements BeanFactoryPostProcessor {

		@Override
		public void postProcessBeanFactory(ConfigurableListableBeanFactory beans) {
			beans.getBean(ConfigurableEnvironment.class)
				.getPropertySources()
				.addFirst(new MapPropertySource("test", Map.of("deserializer", JsonClasses.DESERIALIZER,
						// The default of Spring Boot 4
						"spring.jackson.deserialization.fail-on-null-for-primitives", "true")));
		}

	}

	static class Handlers {

		private static final String TYPE = "spring.json.value.default.type=" + OWN + "$Fare";

		private final List<Fare> fares = new ArrayList<>();

		private final List<Tolerant> letters = new ArrayList<>();

		@QueueListener(id = "single", topics = "single", groupId = "single")
		void single(Fare fare) {
			this.fares.add(fare);
		}

		@QueueListener(id = "batch", topics = "batch", groupId = "batch")
		void batch(List<Fare> batch) {
			this.fares.addAll(batch);
		}

		@QueueListener(id = "record", topics = "record", groupId = "record")
		void record(ConsumerRecord<String, Fare> record) {
			this.fares.add(record.value());
		}

		@QueueDeadLetterListener(queue = "record")
		void letter(QueueDeadLetter letter, @Nullable Tolerant trip) {
			this.letters.add(trip);
		}

		@QueueListener(id = "deserializer", topics = "deserializer", groupId = "deserializer",
				properties = { "value.deserializer=${deserializer}", TYPE })
		void deserializer(Fare fare) {
			this.fares.add(fare);
		}

		@QueueListener(id = "wrapped", topics = "wrapped", groupId = "wrapped",
				properties = { "value.deserializer=" + SPRING + "ErrorHandlingDeserializer",
						"spring.deserializer.value.delegate.class=" + SPRING + "JsonDeserializer", TYPE })
		void wrapped(Fare fare) {
			this.fares.add(fare);
		}

		@QueueListener(id = "function", topics = "function", groupId = "function",
				properties = { "value.deserializer=" + SPRING + "JsonDeserializer",
						"spring.json.value.type.method=" + OWN + "$Types.of" })
		void function(Fare fare) {
			this.fares.add(fare);
		}

		@QueueListener(id = "key", topics = "key", groupId = "key",
				properties = { "key.deserializer=${deserializer}", "spring.json.trusted.packages=" + LOGGER })
		void key(ConsumerRecord<Fare, String> record) {
			this.fares.add(record.key());
		}

	}

	record Trip(String id, String tripId, Integer cents, Boolean isPaid) {
	}

	record Fare(long amountCents) {
	}

	record Aliased(@JsonAlias("trip_id") String tripId, @JsonAlias("amount_cents") long amountCents) {
	}

	record Snake(@JsonProperty("trip_id") String tripId) {
	}

	@JsonIgnoreProperties(ignoreUnknown = true)
	record Tolerant(String tripId) {
	}

	@JsonIgnoreProperties("trip_id")
	record Ignoring(String tripId, @JsonIgnore String cardId) {
	}

	record Envelope(Trip data, byte[] data_base64, Payload payload) {
	}

	record Payload(Trip after) {
	}

	record Attributes(String id, String subject) {
	}

	record Box<T>(T data) {
	}

	record Day(Day next, Trip first, List<Trip> list, Map<String, List<Trip>> map, Optional<Trip> maybe, Box<Trip> box,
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
	@JsonSubTypes({ @JsonSubTypes.Type(Tip.class), @JsonSubTypes.Type(Fee.class) })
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

	record Twins(String tripId, String tripID) {
	}

	record Wrapper(Trip trip) {

		@JsonCreator(mode = JsonCreator.Mode.DELEGATING)
		static Wrapper of(Trip trip) {
			return new Wrapper(trip);
		}

	}

	record Outside(String eventType, @JsonTypeInfo(use = JsonTypeInfo.Id.NAME,
			include = JsonTypeInfo.As.EXTERNAL_PROPERTY, property = "eventType") Event event) {
	}

	record Numbers(BigDecimal netAmount, String größeCm) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "eventType", defaultImpl = Other.class)
	@JsonSubTypes(@JsonSubTypes.Type(name = "paid", value = Paid.class))
	interface Payment {

	}

	record Paid(String tripId) implements Payment {
	}

	record Other(String cardId) implements Payment {
	}

	record Fee(Integer fee, String cardId) implements Deduced {
	}

	public static class Bean {

		public Boolean land;

		@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, include = JsonTypeInfo.As.EXTERNAL_PROPERTY, property = "kind")
		public Event lastEvent;

		@JsonProperty(access = JsonProperty.Access.READ_ONLY)
		public String userRole;

		@JsonIgnore
		public String cardId;

		private boolean paid;

		public void setPaid(boolean paid) {
			this.paid = paid;
		}

		@Override
		public String toString() {
			return Stream.of(this.land, this.lastEvent, this.userRole, this.cardId, this.paid)
				.map(String::valueOf)
				.collect(Collectors.joining(" "));
		}

	}

	static class Flat {

		@JsonUnwrapped(prefix = "first_")
		public Inner inner;

		@Override
		public String toString() {
			return this.inner.tripId;
		}

	}

	static class Inner {

		public String tripId;

	}

	static class Open {

		private final Map<String, Object> others = new TreeMap<>();

		public String tripId;

		@JsonAnySetter
		void other(String name, Object value) {
			this.others.put(name, value);
		}

		@Override
		public String toString() {
			return this.tripId + " " + this.others;
		}

	}

	@JsonDeserialize(builder = Builder.class)
	@com.fasterxml.jackson.databind.annotation.JsonDeserialize(builder = Builder.class)
	record Built(String trip) {
	}

	static class Builder {

		private String trip;

		Builder withTripId(String tripId) {
			this.trip = tripId;
			return this;
		}

		Built build() {
			return new Built(this.trip);
		}

	}

}
