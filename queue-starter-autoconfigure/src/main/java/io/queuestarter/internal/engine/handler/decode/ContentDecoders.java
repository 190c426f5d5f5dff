package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;

/**
 * The two decoders that turn the records of one lane into text for operators, with the
 * same deserializers as the lane's handler.
 *
 * @param keys decodes their keys
 * @param payloads decodes their values
 */
public record ContentDecoders(ContentDecoder keys, ContentDecoder payloads) {

	/**
	 * Creates the decoders that match a handler.
	 * @param operatorDecoder returns a separate decoder like the handler's; it is not
	 * called before the first use
	 * @param methods the handler's methods, whose parameters may name a Protobuf class
	 */
	public static ContentDecoders of(RecordDecoder handlerDecoder, Supplier<RecordDecoder> operatorDecoder,
			List<Method> methods, ThreadFactory threads) {
		return new ContentDecoders(
				new ContentDecoder(handlerDecoder.keys(), () -> operatorDecoder.get().keys(), null, threads),
				new ContentDecoder(handlerDecoder.values(), () -> operatorDecoder.get().values(),
						Protobufs.takenBy(methods), threads));
	}

}
