package io.queuestarter.internal.engine.handler.decode;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.WeakHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.zip.CRC32;

import ch.qos.logback.classic.Level;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.DecoderFactory;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.common.header.Headers;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.springframework.kafka.support.serializer.DelegatingByTopicDeserializer;
import org.springframework.kafka.support.serializer.DelegatingDeserializer;
import org.springframework.kafka.support.serializer.DelegatingSerializer;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;
import org.springframework.kafka.support.serializer.JsonDeserializer;
import org.springframework.kafka.support.serializer.ParseStringDeserializer;
import org.springframework.util.function.ThrowingSupplier;

import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Cases;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

/** Searches with a deserializer instance that the handlers use, too. */
class SharedInstanceTests {

	private final CountDownLatch entered = new CountDownLatch(1);

	private final Semaphore release = new Semaphore(0);

	private final Buffering instance = new Buffering(this.entered, this.release);

	@AutoClose("shutdownNow")
	private final ExecutorService threads = Executors.newCachedThreadPool();

	@AfterEach
	void endHangingCall() {
		this.release.release();
	}

	@ParameterizedTest
	@Cases(value = "error-handling", variants = { "plain", "by-topic", "by-header", "lambda", "record" })
	void hangingSearchNeitherBlocksNorDisturbsHandlers(String wrapper) throws InterruptedException {
		this.instance.prefix = "set:";
		PartDecoder handlers = PartDecoder.single("value", wrap(wrapper, this.instance));
		Future<DecodedText> search = this.threads.submit(() -> search(decoder(handlers), "hang"));
		assertThat(this.entered.await(30, TimeUnit.SECONDS)).isTrue();

		assertThat(this.threads.submit(() -> handlers.decode("orders", headers(), Broker.bytes("order"))))
			.succeedsWithin(Duration.ofSeconds(10))
			.isEqualTo("set:order");

		this.release.release();
		assertThat(search).succeedsWithin(Duration.ofSeconds(10))
			.isIn(new DecodedText("set:hang", null), DecodedText.missing(DecodedText.Cause.TOO_SLOW));
		assertThat(search(decoder(handlers), "next").text()).isEqualTo("set:next");
	}

	@Test
	void nextSearchFollowsAChangeOfTheInstance() {
		ContentDecoder decoder = decoder(PartDecoder.single("key", this.instance));
		search(decoder, "order");

		this.instance.prefix = "new:";

		assertThat(search(decoder, "order").text()).isEqualTo("new:order");
	}

	@Test
	void instanceThatCannotBeCopiedIsStillSearchedWithOneWarning() {
		ContentDecoder decoder = decoder(PartDecoder.single("value", new WithStaticBuffer()));
		try (LogLines log = LogLines.of(ContentDecoder.class.getName(), Level.WARN)) {
			assertThat(search(decoder, "ab").text()).isEqualTo("ba");
			assertThat(search(decoder, "cd").text()).isEqualTo("dc");

			assertThat(log.texts(Level.WARN)).filteredOn((text) -> text.contains("WithStaticBuffer.BUFFER")).hasSize(1);
		}
	}

	@Test
	void objectsWithoutAFaithfulCopyAreRefused() {
		for (Object held : List.of(new CRC32(), new MockProducer<>(), new WeakHashMap<>(), new Folder("schemas"))) {
			assertThatExceptionOfType(UnsupportedOperationException.class)
				.isThrownBy(() -> DeserializerCopy.of((topic, data) -> held))
				.withMessageContaining(held.getClass().getName());
		}
	}

	@Test
	@SuppressWarnings({ "removal", "deprecation" })
	void deserializersOfLibrariesKeepTheirSettings() {
		StringDeserializer text = new StringDeserializer();
		text.configure(Map.of("deserializer.encoding", "UTF-16BE"), false);
		GenericDatumReader<Object> reader = new GenericDatumReader<>(Schema.create(Schema.Type.INT));
		Deserializer<Object> avro = (topic, data) -> ThrowingSupplier
			.of(() -> reader.read(null, DecoderFactory.get().binaryDecoder(data, null)))
			.get();
		byte[] data = Broker.bytes("42");

		assertThat(List.<Deserializer<?>>of(new ErrorHandlingDeserializer<>(text), new JsonDeserializer<>(Long.class),
				new ParseStringDeserializer<>((String number) -> Long.valueOf(number)), avro))
			.allSatisfy((original) -> {
				Object expected = original.deserialize("orders", headers(), data);
				assertThat((Object) DeserializerCopy.of(original).deserialize("orders", headers(), data))
					.isEqualTo(expected);
			});
	}

	private static Deserializer<?> wrap(String wrapper, Buffering inner) {
		return switch (wrapper) {
			case "error-handling" -> new ErrorHandlingDeserializer<>(inner);
			case "by-topic" ->
				new DelegatingByTopicDeserializer(Map.of(Pattern.compile("ord.*"), inner), new StringDeserializer());
			case "by-header" -> new DelegatingDeserializer(Map.of("inner", inner));
			case "lambda" -> (topic, data) -> inner.deserialize(topic, data);
			case "record" -> new FirstOf(List.of(inner));
			default -> inner;
		};
	}

	private static Headers headers() {
		return new RecordHeaders().add(DelegatingSerializer.VALUE_SERIALIZATION_SELECTOR, Broker.bytes("inner"));
	}

	private static ContentDecoder decoder(PartDecoder handlers) {
		return new ContentDecoder(handlers, () -> handlers, null, QueueThreads.SHARED.named("decoder"));
	}

	private static DecodedText search(ContentDecoder decoder, String content) {
		return decoder.decode("orders", headers(), Broker.bytes(content), new ContentDecoder.Session(), () -> null);
	}

	/** Hangs with its lock, and with a record in its buffer. It ignores interrupts. */
	static class Buffering implements Deserializer<String> {

		private final StringBuilder buffer = new StringBuilder();

		private final CountDownLatch entered;

		private final Semaphore release;

		private String prefix = "";

		Buffering(CountDownLatch entered, Semaphore release) {
			this.entered = entered;
			this.release = release;
		}

		@Override
		public synchronized String deserialize(String topic, byte[] data) {
			this.buffer.append(new String(data, StandardCharsets.UTF_8));
			if (this.buffer.toString().equals("hang")) {
				this.entered.countDown();
				this.release.acquireUninterruptibly();
			}
			String text = this.prefix + this.buffer;
			this.buffer.setLength(0);
			return text;
		}

	}

	record Folder(String path) {

		Folder {
			path += "/";
		}

	}

	record FirstOf(List<Buffering> delegates) implements Deserializer<String> {

		@Override
		public String deserialize(String topic, byte[] data) {
			return this.delegates.get(0).deserialize(topic, data);
		}

	}

	static class WithStaticBuffer implements Deserializer<String> {

		private static final StringBuilder BUFFER = new StringBuilder();

		@Override
		public String deserialize(String topic, byte[] data) {
			BUFFER.setLength(0);
			return BUFFER.append(new String(data, StandardCharsets.UTF_8)).reverse().toString();
		}

	}

}
