package io.queuestarter.internal.engine.handler.decode;

import java.nio.charset.StandardCharsets;

import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.IntegerDeserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.kafka.support.serializer.ErrorHandlingDeserializer;
import org.springframework.util.function.ThrowingSupplier;

import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.handler.decode.DecodedText.Cause;
import io.queuestarter.testkit.Hold;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

class ContentDecoderTests {

	private static final byte[] BINARY = { 0, 7 };

	@Test
	@Tag("slow")
	void hangingDeserializerIsInterruptedAfterTheTimeout() {
		Hold hold = new Hold();
		ContentDecoder decoder = decoder((topic, data) -> ThrowingSupplier.of(() -> {
			if (data.length == BINARY.length) {
				hold.await();
			}
			return "order";
		}).get());

		assertThat(decode(decoder, BINARY).problem()).isEqualTo(Cause.TOO_SLOW);
		assertThat(decode(decoder, new byte[1]).text()).isEqualTo("order");
	}

	@Test
	void contentThatGivesNoTextSaysWhy() {
		assertThat(decode(decoder((topic, data) -> "order"), new byte[ContentDecoder.MAX_BYTES + 1]).problem())
			.isEqualTo(Cause.TOO_LARGE);
		assertThat(decode(decoder((topic, data) -> new Object()), BINARY).problem()).isEqualTo(Cause.NO_TEXT);
		assertThat(decode(decoder((topic, data) -> {
			throw new StackOverflowError();
		}), BINARY).problem()).isEqualTo(Cause.FAILED);
	}

	@Test
	void jsonStaysAsItIsButANumberThatLooksLikeTextIsDecoded() {
		assertThat(decode(decoder((topic, data) -> "order"), "{  }".getBytes(StandardCharsets.UTF_8)))
			.isEqualTo(DecodedText.AS_STORED);
		assertThat(decode(withOnlyInstance(new IntegerDeserializer()), "{  }".getBytes(StandardCharsets.UTF_8)).text())
			.isEqualTo("2065703037");
	}

	@Test
	void instanceOfTheHandlersIsNeverCalled() {
		DecodedText result = decode(withOnlyInstance((topic, data) -> fail("The handlers' instance")), BINARY);

		assertThat(result.problem()).isEqualTo(Cause.NO_DESERIALIZER);
		// Masks then hide the stored bytes, in which they might miss a secret.
		assertThat(result.isLeftOut()).isTrue();
	}

	@Test
	void textNeedsNoInstanceOfItsOwn() {
		ContentDecoder decoder = withOnlyInstance(new ErrorHandlingDeserializer<>(new StringDeserializer()));

		assertThat(decode(decoder, "Zoë".getBytes(StandardCharsets.UTF_8))).isEqualTo(DecodedText.AS_STORED);
		assertThat(decode(decoder, "Zoë".getBytes(StandardCharsets.ISO_8859_1)).problem())
			.isEqualTo(Cause.NO_DESERIALIZER);
	}

	private static ContentDecoder decoder(Deserializer<?> deserializer) {
		PartDecoder operators = PartDecoder.single("value", deserializer);
		return new ContentDecoder(PartDecoder.single("value", (topic, data) -> fail("The handlers' instance")),
				() -> operators, null, QueueThreads.SHARED.named("decoder"));
	}

	private static ContentDecoder withOnlyInstance(Deserializer<?> deserializer) {
		return new ContentDecoder(PartDecoder.single("value", deserializer),
				() -> PartDecoder.single("value", deserializer), null, QueueThreads.SHARED.named("decoder"));
	}

	private static DecodedText decode(ContentDecoder decoder, byte[] content) {
		return decoder.decode("orders", new RecordHeaders(), content, () -> null);
	}

}
