package io.queuestarter.internal.engine.consumer.snapshot;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.ledger.Digests;

/** Selects keys that an operator wants to see, whether they are listed or not. */
public sealed interface KeyQuestion {

	/** Number of keys that an operator sees at a time. */
	int PAGE_SIZE = 20;

	/** An answer has one key more than a page, which tells that there is a next page. */
	int MAX_ANSWERED = PAGE_SIZE + 1;

	/** The text for reports, which holds no key. */
	String text();

	/**
	 * Returns null unless the text is the result of {@link #text()}.
	 * @param salt as in {@link Named}
	 */
	static @Nullable KeyQuestion parse(String text, String salt) {
		List<String> words = List.of(text.split(" ", -1));
		KeyPlace place = (words.size() == 2) ? KeyPlace.parse(words.getLast()) : null;
		return switch (words.getFirst()) {
			case "after" -> (place != null) ? new FailingAfter(place) : null;
			case "at" -> (place != null) ? new At(place) : null;
			case "id" -> (words.size() > 1) ? new Named(salt, words.subList(1, words.size())) : null;
			default -> null;
		};
	}

	/** The failing keys that follow a place. */
	record FailingAfter(KeyPlace place) implements KeyQuestion {

		@Override
		public String text() {
			return "after " + this.place.text();
		}

	}

	/** The key that begins at a place. */
	record At(KeyPlace place) implements KeyQuestion {

		@Override
		public String text() {
			return "at " + this.place.text();
		}

	}

	/**
	 * Certain keys, in each lane and partition.
	 *
	 * @param salt gives the same key another id in each queue
	 * @param ids hashes of the salt and each key
	 */
	record Named(String salt, List<String> ids) implements KeyQuestion {

		private static final int ID_BYTES = 8;

		/** For keys as they are stored. */
		public static Named of(String salt, Stream<byte[]> keys) {
			return new Named(salt, keys.map((key) -> idOf(salt, Digests.ofKey(key))).toList());
		}

		/** For the key of a record, which may have none. */
		public static Named of(String salt, ConsumerRecord<byte[], byte[]> record) {
			return new Named(salt, List.of(idOf(salt, Digests.ofKey(record.key()))));
		}

		/** The id of the key with a {@link Digests#ofKey digest}. */
		static String idOf(String salt, long digest) {
			byte[] text = (salt + "\n" + digest).getBytes(StandardCharsets.UTF_8);
			return HexFormat.of().formatHex(Digests.sha256().digest(text), 0, ID_BYTES);
		}

		@Override
		public String text() {
			return "id " + String.join(" ", this.ids);
		}

	}

}
