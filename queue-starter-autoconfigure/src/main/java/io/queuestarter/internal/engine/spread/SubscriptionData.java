package io.queuestarter.internal.engine.spread;

import java.net.URLDecoder;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

/**
 * What a member tells the leader of its group.
 *
 * @param queue id of its queue
 * @param instance id of its instance
 * @param isNew whether it has had no assignment yet
 * @param home the instance that it wants as the queue's home; empty if it has no say
 */
record SubscriptionData(String queue, String instance, boolean isNew, String home) {

	private static final String VERSION = "qp1";

	/** Returns null for data of another version. */
	static @Nullable SubscriptionData of(@Nullable ByteBuffer data) {
		List<String> words = decode(data);
		return (words.size() >= 4)
				? new SubscriptionData(words.get(0), words.get(1), Boolean.parseBoolean(words.get(2)), words.get(3))
				: null;
	}

	ByteBuffer bytes() {
		return encode(List.of(this.queue, this.instance, Boolean.toString(this.isNew), this.home));
	}

	/** Also the form of the leader's answer. */
	static ByteBuffer encode(List<String> words) {
		return ByteBuffer.wrap(words.stream()
			.map((word) -> URLEncoder.encode(word, StandardCharsets.UTF_8))
			.collect(Collectors.joining(" ", VERSION + " ", ""))
			.getBytes(StandardCharsets.UTF_8));
	}

	/** Returns no words for data of another version. */
	static List<String> decode(@Nullable ByteBuffer data) {
		String text = (data != null) ? StandardCharsets.UTF_8.decode(data.duplicate()).toString() : "";
		return text.startsWith(VERSION + " ") ? Stream.of(text.split(" ", -1))
			.skip(1)
			.map((word) -> URLDecoder.decode(word, StandardCharsets.UTF_8))
			.toList() : List.of();
	}

}
