package io.queuestarter.internal.engine.handler.decode.fields;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonProperty;
import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.annotation.JsonTypeInfo;
import com.fasterxml.jackson.annotation.JsonUnwrapped;
import com.fasterxml.jackson.databind.ObjectMapper;
import org.assertj.core.api.InstanceOfAssertFactories;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.kafka.support.converter.ConversionException;
import tools.jackson.core.JsonParser;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.DeserializationFeature;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.MapperFeature;
import tools.jackson.databind.ValueDeserializer;
import tools.jackson.databind.annotation.JsonDeserialize;
import tools.jackson.databind.deser.ValueDeserializerModifier;
import tools.jackson.databind.deser.std.DelegatingDeserializer;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.module.SimpleModule;
import tools.jackson.databind.node.ObjectNode;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/** Fields that resemble a property, but that the mapper already reads in another way. */
class FieldNamesTests {

	private static final ObjectMapper JACKSON_2 = new ObjectMapper()
		.disable(com.fasterxml.jackson.databind.DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);

	private static final JsonMapper JACKSON_3 = new JsonMapper();

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
			Event     | {'event_type':'paid'}                        | Old[kind=paid]
			Deduced   | {'trip_id':'a'}                              | Plain[trip=a]
			Outside   | {'event_type':'paid','event':{'tripId':'a'}} | event=Paid[tripId=a]
			Delegated | {'trip_id':'a'}                              | tripId=own a
			Flat      | {'trip_id':'a'}                              | tripId=own a
			Person    | {'name':'a','child.name':'b'}                | child b
			""")
	void fieldStaysWithItsReader(String name, String json, String payload) throws Exception {
		Class<?> type = Class.forName(getClass().getName() + "$" + name);

		assertThat(List.of(JACKSON_2.readValue(utf8(json), type), JACKSON_3.readValue(utf8(json), type),
				JACKSON_2.readValue(correct(JACKSON_2, json, type), type), read(JACKSON_3, json, type)))
			.allSatisfy((value) -> assertThat(value.toString()).contains(payload));
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', quoteCharacter = '"', textBlock = """
			{'_version':7}                    | id=null, version=null, t=null, isX=null
			{'_id':{'$oid':'65a1'},'ID':'a'}  | id=a, version=null, t=null, isX=null
			{'T':1700000000}                  | id=null, version=null, t=null, isX=null
			{'T':2,'t':1,'Version':3,'x':true} | id=null, version=3, t=1, isX=true
			""")
	void leadingUnderscoreOrSingleLetterMakesAnotherName(String json, String properties) throws Exception {
		assertThat(List.of(read(JACKSON_3, json, Stored.class),
				JACKSON_2.readValue(correct(JACKSON_2, json, Stored.class), Stored.class)))
			.allSatisfy((value) -> assertThat(value).hasToString("Stored[" + properties + "]"));
	}

	@Test
	void deserializerAroundJacksonsOwnSeesTheSendersName() {
		JsonMapper mapper = JsonMapper.builder()
			.addModule(new SimpleModule().setDeserializerModifier(new Migrations()))
			.build();

		assertThat(read(mapper, "{'trip_id':'a'}", Trip.class)).isEqualTo(new Trip("old a"));
		assertThat(read(mapper, "{'TRIP-ID':'a'}", Trip.class)).isEqualTo(new Trip("a"));
	}

	@Test
	void strictMapperThatIgnoresCaseGetsTheIdOfASubtypeOnce() {
		JsonMapper mapper = JsonMapper.builder()
			.enable(MapperFeature.ACCEPT_CASE_INSENSITIVE_PROPERTIES)
			.enable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
			.build();
		String json = "{'EventType':'paid','TripId':'a'}";

		assertThat(read(mapper, json, Event.class)).isEqualTo(mapper.readValue(utf8(json), Event.class))
			.isEqualTo(new Paid("a"));
	}

	@Test
	void twoDifferentIdsOfASubtypeAreRefused() {
		assertThatExceptionOfType(ConversionException.class)
			.isThrownBy(() -> read(JACKSON_3, "{'event-type':'secret','EventType':'paid'}", Event.class))
			.withMessageContaining("'event-type' and 'EventType'")
			.withMessageNotContaining("secret");
	}

	@Test
	void recordsCannotFillTheMemoryWithDescriptionsOfARecursiveClass() {
		FieldNames names = new FieldNames(JACKSON_3);
		for (int path = 0; path < 256; path++) {
			String json = "{'trip_id':'a'}";
			for (int bit = 0; bit < 8; bit++) {
				json = "{'" + ((((path >> bit) & 1) == 0) ? "left" : "right") + "':" + json + "}";
			}

			assertThat(names.correct("value", utf8(json), Node.class, false)).asString().contains("tripId");
		}

		assertThat(names).extracting("shapes.byPlace", InstanceOfAssertFactories.MAP).hasSize(3);
	}

	@Test
	void eachPropertyOfAWideClassMayBeMisnamed() throws Exception {
		List<String> names = IntStream.range(0, 66).mapToObj((index) -> "field" + index).toList();
		JsonType text = Jackson3Type.of(JACKSON_3, String.class);
		JsonType wide = mock(JsonType.class);
		given(wide.bean()).willReturn(new JsonType.Bean(Object.class,
				names.stream().map((name) -> new JsonType.Property(name, List.of(), text)).toList(), Set.of(), false,
				false));
		Shape shape = new Shapes().of(wide);
		String exact = names.stream().collect(Collectors.joining("':1,'", "{'", "':1}"));

		for (String name : names) {
			byte[] sent = utf8(exact.replace(name + "'", name + "_'"));

			assertThat(new FieldWalk(sent, shape, false).result()).as(name).isEqualTo(utf8(exact));
		}
	}

	private static Object read(JsonMapper mapper, String json, Class<?> type) {
		return mapper.readValue(correct(mapper, json, type), type);
	}

	private static byte[] correct(Object mapper, String json, Class<?> type) {
		return new FieldNames(mapper).correct("value", utf8(json), type, false);
	}

	private static byte[] utf8(String json) {
		return json.replace('\'', '"').getBytes(StandardCharsets.UTF_8);
	}

	static class Person {

		public String name;

		@JsonUnwrapped(prefix = "child.")
		public Person child;

		@Override
		public String toString() {
			return "child " + this.child.name;
		}

	}

	static class Node {

		public String tripId;

		@JsonUnwrapped
		public Children children;

	}

	static class Children {

		public Node left;

		public Node right;

	}

	record Stored(String id, Long version, Long t, Boolean isX) {

	}

	record Trip(String tripId) {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.NAME, property = "eventType", defaultImpl = Old.class)
	@JsonSubTypes(@JsonSubTypes.Type(name = "paid", value = Paid.class))
	interface Event {

	}

	record Paid(String tripId) implements Event {
	}

	record Old(@JsonProperty("event_type") String kind) implements Event {
	}

	@JsonTypeInfo(use = JsonTypeInfo.Id.DEDUCTION, defaultImpl = Plain.class)
	@JsonSubTypes({ @JsonSubTypes.Type(Tip.class), @JsonSubTypes.Type(Fee.class) })
	interface Deduced {

	}

	record Tip(String tripId) implements Deduced {
	}

	record Fee(String cardId) implements Deduced {
	}

	record Plain(@JsonProperty("trip_id") String trip) implements Deduced {
	}

	record Outside(String eventType, @JsonTypeInfo(use = JsonTypeInfo.Id.NAME,
			include = JsonTypeInfo.As.EXTERNAL_PROPERTY, property = "event_type") Event event) {
	}

	record Delegated(Trip trip) {

		@JsonCreator(mode = JsonCreator.Mode.DELEGATING)
		static Delegated of(
				@JsonDeserialize(using = Own3.class) @com.fasterxml.jackson.databind.annotation.JsonDeserialize(
						using = Own2.class) Trip trip) {
			return new Delegated(trip);
		}

	}

	static class Flat {

		public String tripId;

		@JsonUnwrapped
		public Custom custom;

		@Override
		public String toString() {
			return this.custom.toString();
		}

	}

	@JsonDeserialize(using = Custom3.class)
	@com.fasterxml.jackson.databind.annotation.JsonDeserialize(using = Custom2.class)
	record Custom(String tripId) {
	}

	static class Own3 extends ValueDeserializer<Trip> {

		@Override
		public Trip deserialize(JsonParser parser, DeserializationContext context) {
			return new Trip("own " + context.readTree(parser).path("trip_id").asString(""));
		}

	}

	static class Own2 extends com.fasterxml.jackson.databind.JsonDeserializer<Trip> {

		@Override
		public Trip deserialize(com.fasterxml.jackson.core.JsonParser parser,
				com.fasterxml.jackson.databind.DeserializationContext context) throws IOException {
			return new Trip("own " + context.readTree(parser).path("trip_id").asText());
		}

	}

	static class Custom3 extends ValueDeserializer<Custom> {

		@Override
		public Custom deserialize(JsonParser parser, DeserializationContext context) {
			return new Custom(new Own3().deserialize(parser, context).tripId());
		}

		@Override
		public ValueDeserializer<Custom> unwrappingDeserializer(DeserializationContext context,
				tools.jackson.databind.util.NameTransformer names) {
			return new Custom3();
		}

	}

	static class Custom2 extends com.fasterxml.jackson.databind.JsonDeserializer<Custom> {

		@Override
		public Custom deserialize(com.fasterxml.jackson.core.JsonParser parser,
				com.fasterxml.jackson.databind.DeserializationContext context) throws IOException {
			return new Custom(new Own2().deserialize(parser, context).tripId());
		}

		@Override
		public com.fasterxml.jackson.databind.JsonDeserializer<Custom> unwrappingDeserializer(
				com.fasterxml.jackson.databind.util.NameTransformer names) {
			return new Custom2();
		}

	}

	@SuppressWarnings("serial")
	static class Migrations extends ValueDeserializerModifier {

		@Override
		public ValueDeserializer<?> modifyDeserializer(DeserializationConfig config, BeanDescription.Supplier bean,
				ValueDeserializer<?> deserializer) {
			return (bean.getBeanClass() == Trip.class) ? new Migration(deserializer) : deserializer;
		}

	}

	/** Converts the field of an older version before Jackson reads the object. */
	static class Migration extends DelegatingDeserializer {

		Migration(ValueDeserializer<?> deserializer) {
			super(deserializer);
		}

		@Override
		protected ValueDeserializer<?> newDelegatingInstance(ValueDeserializer<?> deserializer) {
			return new Migration(deserializer);
		}

		@Override
		public Object deserialize(JsonParser parser, DeserializationContext context) {
			ObjectNode tree = (ObjectNode) context.readTree(parser);
			JsonNode old = tree.remove("trip_id");
			if (old != null) {
				tree.put("tripId", "old " + old.asString());
			}
			try (JsonParser migrated = tree.traverse(context)) {
				migrated.nextToken();
				return super.deserialize(migrated, context);
			}
		}

	}

}
