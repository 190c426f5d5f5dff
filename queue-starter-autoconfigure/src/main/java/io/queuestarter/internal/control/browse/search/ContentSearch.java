package io.queuestarter.internal.control.browse.search;

import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Predicate;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.handler.decode.DecodedText;
import io.queuestarter.internal.engine.handler.decode.StoredText;

/**
 * Implements the filter conditions {@code key} and {@code contains} for one request or
 * job. It compares the stored bytes and the deserialized text, but never the parts of a
 * payload that a mask hides from operators. It also notes the records that it could not
 * compare, so that the response can say why matches may be missing. <em>For one
 * thread</em>, except {@link #skipped()}.
 */
public final class ContentSearch {

	/**
	 * The id of a plan (the dry run of a job) can hold the positions of this many records
	 * that could not be decoded.
	 */
	public static final int MAX_UNDECODED = 1_000;

	private static final String NOT_COMPARED = "not_compared";

	private final @Nullable ContentReader reader;

	private final @Nullable Function<String, @Nullable String> mask;

	private final Set<String> gaps = new TreeSet<>();

	private final Map<String, Long> skipped = new ConcurrentHashMap<>();

	private final Set<String> undecoded = new TreeSet<>();

	/**
	 * Creates a search.
	 * @param reader decodes records; {@code null} to compare only their bytes
	 * @param mask returns the visible text of a payload, or {@code null} if all of it is
	 * hidden; pass {@code null} if the queue has no masks
	 */
	public ContentSearch(@Nullable ContentReader reader, @Nullable Function<String, @Nullable String> mask) {
		this.reader = reader;
		this.mask = mask;
	}

	/**
	 * Matches letters with exactly this key. Masks do not apply, because only somebody
	 * who already knows the whole key gets a match.
	 */
	Predicate<DeadLetter> hasKey(String wanted) {
		ByteSearch bytes = new ByteSearch(wanted);
		return (letter) -> {
			byte[] key = letter.record().key();
			if (key == null || bytes.isAllOf(key)) {
				return key != null;
			}
			DecodedText decoded = (this.reader != null) ? this.reader.key(letter.record()) : DecodedText.AS_STORED;
			return checkReadable(letter, "keys", key, decoded) && wanted.equals(decoded.text());
		};
	}

	/**
	 * Matches letters whose payload contains a text. Masked parts are not compared,
	 * because repeated searches would otherwise reveal masked digits one by one.
	 */
	Predicate<DeadLetter> contains(String wanted) {
		ByteSearch bytes = new ByteSearch(wanted);
		return (letter) -> {
			byte[] value = letter.record().value();
			if (value == null || (this.mask == null && bytes.isPartOf(value))) {
				return value != null;
			}
			DecodedText decoded = (this.reader != null) ? this.reader.payload(letter.record()) : DecodedText.AS_STORED;
			// Without a mask and a decoded text, there are only the stored bytes, which
			// did not match above.
			if (!checkReadable(letter, "payloads", value, decoded) || (this.mask == null && decoded.text() == null)) {
				return false;
			}
			boolean matches = isShownIn(
					(decoded.text() != null) ? decoded.text() : new String(value, StandardCharsets.UTF_8), bytes);
			// The letter has matched even if decoding failed, so decoding it later
			// cannot add a match.
			if (matches) {
				this.undecoded.remove(Origin.positionOf(letter.record()));
			}
			return matches;
		};
	}

	private boolean isShownIn(String payload, ByteSearch wanted) {
		String shown = (this.mask != null) ? this.mask.apply(payload) : payload;
		boolean matches = shown != null && wanted.isPartOf(shown.getBytes(StandardCharsets.UTF_8));
		if (!matches && !payload.equals(shown)) {
			this.gaps.add("The masked parts of payloads are not compared.");
			this.skipped.merge("masked", 1L, Long::sum);
		}
		return matches;
	}

	/**
	 * Returns whether there is a text to compare, and notes it if there is none. Stored
	 * text can stand in for the decoded text, unless decoding was left out because of its
	 * size, time or risk. It is then unknown what the handler would see.
	 */
	private boolean checkReadable(DeadLetter letter, String parts, byte[] content, DecodedText decoded) {
		DecodedText.Cause problem = decoded.problem();
		if ((problem == DecodedText.Cause.FAILED || problem == DecodedText.Cause.TOO_SLOW)
				&& this.undecoded.size() <= MAX_UNDECODED) {
			this.undecoded.add(Origin.positionOf(letter.record()));
		}
		if (decoded.text() != null || (!decoded.isLeftOut() && StoredText.isText(content))) {
			if (problem != null) {
				this.gaps.add("Some " + parts + " are compared only as stored, because " + problem.description() + ".");
			}
			return true;
		}
		this.gaps.add("Some " + parts + " are not compared, because " + ((problem != null) ? problem.description()
				: "they are binary, and the queue's deserializer does not decode them") + ".");
		this.skipped.merge(NOT_COMPARED, 1L, Long::sum);
		return false;
	}

	/**
	 * Positions, such as {@code trips-dlq-0@88}, of the records whose decoding failed or
	 * was too slow, and might succeed next time. If there are too many, the list has one
	 * more than {@link #MAX_UNDECODED}.
	 */
	public List<String> undecoded() {
		return List.copyOf(this.undecoded);
	}

	/**
	 * Keeps a job from decoding the letters that its plan could not decode. Otherwise the
	 * job might match more letters than the plan has counted.
	 */
	public void leaveUndecoded(Collection<String> positions) {
		Set<String> leftOut = new HashSet<>(positions);
		Objects.requireNonNull(this.reader).leaveOut((record) -> leftOut.contains(Origin.positionOf(record)));
	}

	/** Why records were not compared, in sentences. */
	public List<String> gaps() {
		return List.copyOf(this.gaps);
	}

	/**
	 * Whether any record could not be read. A masked record does not count, because all
	 * its visible text was compared.
	 */
	public boolean hasUnreadable() {
		return this.skipped.containsKey(NOT_COMPARED);
	}

	/** Runs a comparison, and forgets whether it has skipped the record. */
	boolean uncounted(BooleanSupplier comparison) {
		Map<String, Long> before = new HashMap<>(this.skipped);
		boolean matches = comparison.getAsBoolean();
		this.skipped.keySet().retainAll(before.keySet());
		this.skipped.putAll(before);
		return matches;
	}

	/** The number of records that were not compared in full, by reason. Thread-safe. */
	Map<String, Long> skipped() {
		return this.skipped;
	}

}
