package io.queuestarter.actuate;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import com.google.protobuf.StringValue;
import org.apache.avro.Schema;
import org.apache.avro.SchemaBuilder;
import org.apache.avro.generic.GenericData;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.generic.GenericRecordBuilder;
import org.apache.avro.message.BinaryMessageDecoder;
import org.apache.avro.message.BinaryMessageEncoder;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.LongSerializer;
import org.springframework.util.Assert;
import org.springframework.util.function.ThrowingSupplier;

import io.queuestarter.QueueListener;
import io.queuestarter.QueuePayloadMask;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.QueueApp;

/**
 * A secured service whose orders have {@code Long} keys and Avro payloads. The user 'ops'
 * sees payloads and acts, 'support' looks keys up, and 'dev' only reads.
 */
class AvroShop {

	static final String CARD = "4111111111111111";

	private static final Schema ORDER = SchemaBuilder.record("Order")
		.fields()
		.requiredString("customer")
		.requiredLong("cents")
		.endRecord();

	/** What the deserializer was called with: the topic, a space and the customer. */
	static final Set<String> DECODED = ConcurrentHashMap.newKeySet();

	/** Entries like those above, for which the deserializer fails. */
	static final Set<String> FAILING = ConcurrentHashMap.newKeySet();

	final List<String> notes = new CopyOnWriteArrayList<>();

	static QueueApp.Builder app(String topic) {
		Stream.of(".notes", ".names").forEach((suffix) -> Broker.createTopic(topic + suffix, 1, Map.of()));
		return Checkout.exposed(QueueApp.of(AvroShop.class, SecuredActionsTests.Users.class))
			.secured()
			.with("topic", topic)
			.with("kafka-queue.security.read-roles", "DEV,SUPPORT")
			.with("kafka-queue.security.write-roles", "OPS")
			.with("kafka-queue.dlq.show-payloads", "when-authorized")
			.with("kafka-queue.dlq.roles", "OPS")
			.with("kafka-queue.dlq.key-lookup", "when-authorized")
			.with("kafka-queue.dlq.key-lookup-roles", "SUPPORT");
	}

	static QueueApp.Builder withMask(QueueApp.Builder app) {
		return app.prepare((context) -> context.registerBean(QueuePayloadMask.class,
				() -> (queue, part, text) -> text.replace(CARD, "****")));
	}

	static ProducerRecord<byte[], byte[]> order(String topic, long key, String customer, long cents)
			throws IOException {
		ByteArrayOutputStream value = new ByteArrayOutputStream();
		new BinaryMessageEncoder<GenericRecord>(GenericData.get(), ORDER)
			.encode(new GenericRecordBuilder(ORDER).set("customer", customer).set("cents", cents).build(), value);
		return new ProducerRecord<>(topic, new LongSerializer().serialize(topic, key), value.toByteArray());
	}

	/** Sends a record, and waits until it is processed or dead-lettered. */
	static long finish(ProducerRecord<byte[], byte[]> record) {
		long offset = Broker.send(record).offset();
		QueueApp.eventually().until(() -> Broker.committedOffset(record.topic(), record.topic(), 0) > offset);
		return offset;
	}

	@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}",
			properties = { "key.deserializer=org.apache.kafka.common.serialization.LongDeserializer",
					"value.deserializer=io.queuestarter.actuate.AvroShop$OrderDeserializer" })
	void charge(GenericRecord order) {
		if ((Long) order.get("cents") < 0) {
			throw new QueueRejectException("Declined: " + order);
		}
	}

	@QueueListener(id = "notes", topics = "${topic}.notes", groupId = "${topic}.notes")
	void note(String text) {
		if (text.contains("typo")) {
			throw new QueueRejectException("Cannot read " + text);
		}
		this.notes.add(text);
	}

	@QueueListener(id = "names", topics = "${topic}.names", groupId = "${topic}.names")
	void name(StringValue name) {
		this.notes.add(name.getValue());
	}

	public static class OrderDeserializer implements Deserializer<GenericRecord> {

		private final BinaryMessageDecoder<GenericRecord> decoder = new BinaryMessageDecoder<>(GenericData.get(),
				ORDER);

		@Override
		public GenericRecord deserialize(String topic, byte[] data) {
			GenericRecord order = ThrowingSupplier.of(() -> this.decoder.decode(data)).get();
			DECODED.add(topic + " " + order.get("customer"));
			Assert.state(!FAILING.contains(topic + " " + order.get("customer")), "The registry is down");
			return order;
		}

	}

}
