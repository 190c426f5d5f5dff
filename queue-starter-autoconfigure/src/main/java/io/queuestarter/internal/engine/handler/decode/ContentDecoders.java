package io.queuestarter.internal.engine.handler.decode;

import java.lang.reflect.Method;
import java.util.List;
import java.util.concurrent.ThreadFactory;
import java.util.function.Supplier;

/**
 * What decodes the records of one lane for operators.
 *
 * @param keys decodes their keys
 * @param payloads decodes their values
 */
public record ContentDecoders(ContentDecoder keys, ContentDecoder payloads) {

	/**
	 * Creates the decoders that match a handler.
	 * @param own returns a decoder like that of the handler; it is called on first use
	 * @param methods the handler's methods
	 */
	public static ContentDecoders of(RecordDecoder ofHandler, Supplier<RecordDecoder> own, List<Method> methods,
			ThreadFactory threads) {
		return new ContentDecoders(new ContentDecoder(ofHandler.keys(), () -> own.get().keys(), null, threads),
				new ContentDecoder(ofHandler.values(), () -> own.get().values(), Protobufs.takenBy(methods), threads));
	}

}
