package io.queuestarter.internal.control.browse;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.handler.decode.DecodedText;
import io.queuestarter.internal.engine.handler.decode.StoredText;

/**
 * Compares keys and payloads with a text for one request or job, and notes those that
 * cannot be compared. <em>For one thread</em>, except {@link #uncompared()}.
 */
public final class ContentSearch {

	private static final String MASKED = "The masked parts of payloads are not compared.";

	private final @Nullable ContentReader reader;

	private final @Nullable Function<String, @Nullable String> mask;

	private final Set<String> gaps = new TreeSet<>();

	private final AtomicLong uncompared = new AtomicLong();

	/**
	 * Creates a search.
	 * @param reader decodes records; {@code null} to compare only their bytes
	 * @param mask returns what is shown of a payload, or {@code null} for nothing; it is
	 * {@code null} itself without masks
	 */
	public ContentSearch(@Nullable ContentReader reader, @Nullable Function<String, @Nullable String> mask) {
		this.reader = reader;
		this.mask = mask;
	}

	/** Masks do not apply, because only somebody who knows the whole key gets a match. */
	Predicate<DeadLetter> hasKey(String wanted) {
		ByteSearch bytes = new ByteSearch(wanted);
		return (letter) -> {
			byte[] key = letter.record().key();
			if (key == null || bytes.isAllOf(key)) {
				return key != null;
			}
			DecodedText decoded = (this.reader != null) ? this.reader.key(letter.record()) : DecodedText.AS_STORED;
			return checkReadable("keys", key, decoded) && wanted.equals(decoded.text());
		};
	}

	/**
	 * Only what is shown is compared, or the matches would confirm masked digits one by
	 * one.
	 */
	Predicate<DeadLetter> contains(String wanted) {
		ByteSearch bytes = new ByteSearch(wanted);
		return (letter) -> {
			byte[] value = letter.record().value();
			if (value == null || (this.mask == null && bytes.isPartOf(value))) {
				return value != null;
			}
			DecodedText decoded = (this.reader != null) ? this.reader.payload(letter.record()) : DecodedText.AS_STORED;
			if (!checkReadable("payloads", value, decoded) || (this.mask == null && decoded.text() == null)) {
				return false;
			}
			return isShownIn((decoded.text() != null) ? decoded.text() : new String(value, StandardCharsets.UTF_8),
					bytes);
		};
	}

	private boolean isShownIn(String payload, ByteSearch wanted) {
		String shown = (this.mask != null) ? this.mask.apply(payload) : payload;
		boolean matches = shown != null && wanted.isPartOf(shown.getBytes(StandardCharsets.UTF_8));
		if (!matches && !payload.equals(shown)) {
			note(MASKED);
		}
		return matches;
	}

	/** Returns whether there is a text to compare, and notes it if there is none. */
	private boolean checkReadable(String parts, byte[] content, DecodedText decoded) {
		DecodedText.Cause problem = decoded.problem();
		if (decoded.text() != null || (problem != DecodedText.Cause.TOO_SLOW && StoredText.isText(content))) {
			return true;
		}
		note("Some " + parts + " are not compared, because " + ((problem != null) ? problem.description()
				: "they are binary, and the queue's deserializer does not decode them") + ".");
		return false;
	}

	private void note(String gap) {
		this.gaps.add(gap);
		this.uncompared.incrementAndGet();
	}

	/** Why records were not compared, in sentences. */
	public List<String> gaps() {
		return List.copyOf(this.gaps);
	}

	/**
	 * Whether a record could not be read. A masked one does not count, because all that
	 * is shown of it was compared.
	 */
	public boolean hasUnreadable() {
		return !this.gaps.stream().allMatch(MASKED::equals);
	}

	/** The number of records that were not compared in full. Thread-safe. */
	long uncompared() {
		return this.uncompared.get();
	}

}
