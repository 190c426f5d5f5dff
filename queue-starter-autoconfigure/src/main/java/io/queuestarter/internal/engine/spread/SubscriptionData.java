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
 * The user data that a member sends to the leader of its group in a rebalance. The leader
 * uses it to choose the queue's <em>home</em>, the instance that is first to get a
 * partition that is left over after an even division.
 *
 * @param queue id of the member's queue
 * @param instance id of the member's instance
 * @param isNew whether the member has had no assignment yet
 * @param home the instance that the member wants as the home; empty unless the member
 * runs on the current home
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

	/**
	 * Writes the version and the URL-encoded words, separated by spaces. The leader's
	 * answer has this format, too.
	 */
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
