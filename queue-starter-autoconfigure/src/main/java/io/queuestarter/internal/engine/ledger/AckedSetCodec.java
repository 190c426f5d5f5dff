package io.queuestarter.internal.engine.ledger;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.zip.CRC32C;

/**
 * Encodes the settled offsets above a watermark as Kafka commit metadata, so that the
 * next owner of the partition can skip them. <em>Not thread-safe</em>, except
 * {@link #decode}.
 * <p>
 * The text consists of the prefix {@code qs2}, one letter for the encoding, and a
 * Base64url body without padding. The body contains a checksum, the end of the offsets
 * for which a handler was called, and the settled offsets. All offsets are relative to
 * the watermark, and numbers are variable-length integers (varints).
 * <p>
 * There are two encodings, and the shorter one is used. For the watermark 42 and the
 * settled offsets 43, 44 and 46, they are:
 * <ul>
 * <li>Run lengths, which alternate between unsettled and settled offsets: 1, 2, 1,
 * 1.</li>
 * <li>A bitmap, with one bit per offset: 0, 1, 1, 0, 1.</li>
 * </ul>
 * <p>
 * A {@link CrashMark}, by which the next owner detects a crash, precedes the settled
 * offsets as three numbers: step, crashes and offset. The letter is then in upper case. A
 * {@link HandoverMark} takes the same place, as the step {@code NONE}, its position and
 * its offset. The {@link EndMark} is written in a similar way.
 * <p>
 * Two flags are stored by <em>padding</em> a varint with one more byte of value 0. The
 * number keeps its value:
 * <ul>
 * <li>{@link CrashMark#START}, which is written at every start, pads the end of the
 * started offsets.</li>
 * <li>The end of a gap pads the length of the unsettled run before it. A bitmap cannot
 * mark gaps, so a partition with gaps uses a bitmap only if the run lengths do not
 * fit.</li>
 * </ul>
 * <p>
 * A {@link CopyMark} pads the last run length, or extends the bitmap, by up to three such
 * bytes. It is left out if they do not fit.
 * <p>
 * Each {@link PauseMark} follows the run lengths as one settled offset far beyond the end
 * of any log, where a reader that does not know the mark ignores it. If only a bitmap
 * fits, four more bytes of padding stand for all such marks.
 * <p>
 * With {@link DeferredKey deferred keys}, the prefix is {@code qs5}, because a reader of
 * {@code qs2} would take their records for finished. After the mark, the text has the
 * <em>front</em>, which is the first offset that is not settled, then the number of keys,
 * and the digest, offset and number of records of each. The settled offsets are relative
 * to the front. If the records without a key are deferred, the prefix is {@code qs6},
 * because a reader of {@code qs5} would take those for finished. The layout is the same.
 * <p>
 * With deferred tenants or lanes, the prefix is {@code qs7}, and each entry goes on with
 * its {@link PartyText}. In an ordered source, it is {@code qs8}. There, each entry goes
 * on with the byte 0 for a key, or with the byte 1 and that text.
 * <p>
 * A text that {@linkplain #resize probes} the broker's limit is filled with marks of a
 * pause that has ended, or with padding of a bitmap in multiples of eight bytes.
 * <p>
 * If there is nothing to say, the commit of a source has the {@link #idleMark}, because a
 * tool that resets offsets leaves the metadata empty.
 * <p>
 * Tools that translate offsets between clusters may copy the text next to another offset.
 * The checksum includes the watermark, so it then fails. If the offset stays the same,
 * the {@link PartitionStamp}, a hash of topic id and partition, reveals the copy.
 * <p>
 * The text never exceeds the broker's {@code offset.metadata.max.bytes}, by default 4,096
 * characters. To avoid truncation, check {@link #hasRoomFor} before tracking more
 * records. If the offsets still do not fit, the encoding that covers more is used and the
 * highest offsets are dropped. After a rebalance, records at dropped offsets run again;
 * none are lost.
 */
/*
 * Buffers are reused, because every partition is encoded for each commit, by default
 * twice per second. Each buffer starts with space for the checksum.
 */
public final class AckedSetCodec {

	/**
	 * Maximum length of the text: the broker's default {@code offset.metadata.max.bytes}.
	 */
	public static final int MAX_LENGTH = 4096;

	static final String PREFIX = "qs2";

	static final String PREFIX_WITH_KEYS = "qs5";

	static final String PREFIX_WITH_NO_KEY = "qs6";

	static final String PREFIX_WITH_PARTIES = "qs7";

	static final String PREFIX_WITH_BOTH = "qs8";

	static final char RUNS = 'r';

	static final char BITMAP = 'b';

	private static final Base64.Encoder BASE64 = Base64.getUrlEncoder().withoutPadding();

	static final int CHECKSUM_BYTES = Integer.BYTES;

	private static final int MAX_BYTES = bytesOf(MAX_LENGTH);

	/** Maximum length of a variable-length integer. */
	private static final int MAX_VARINT_BYTES = 10;

	/**
	 * Bytes for one unsettled record and the settled range after it, up to two million
	 * offsets. Longer ranges use the reserve.
	 */
	private static final int RANGE_BYTES = 4;

	/** Space that the estimates of the text's length leave free. */
	private static final int RESERVE_BYTES = 2 * MAX_VARINT_BYTES;

	/**
	 * Space for a bitmap of 800 offsets. If a broker allows less, the text is truncated
	 * instead of tracking fewer records.
	 */
	private static final int MIN_AVAILABLE_BYTES = 100;

	/** Bytes for a {@link PauseMark}: its number, and the run length 1. */
	private static final int PAUSE_BYTES = 9;

	/** The padding of a bitmap that stands for {@link PauseMark#UNSPECIFIED}. */
	static final int PAUSE_PADDING = 4;

	/** Padding of a bitmap in multiples of this says nothing. */
	private static final int FILLER_PADDING = 2 * PAUSE_PADDING;

	/** Bytes for a deferred key: its digest, and two numbers up to 268 million. */
	private static final int KEY_BYTES = 16;

	private final OffsetRanges.Builder ranges = new OffsetRanges.Builder();

	/** The extra bytes hold the range that exceeds the limit, before it is removed. */
	private final Encoding runs = new Encoding(MAX_BYTES + 2 * MAX_VARINT_BYTES);

	private final Encoding bitmap = new Encoding(MAX_BYTES);

	private final Checksum checksum = new Checksum();

	/** Maximum length of the body, in bytes. */
	private int maxBytes = MAX_BYTES;

	/** Sets the maximum length of later texts, up to {@link #MAX_LENGTH}. */
	public void limitTo(int length) {
		this.maxBytes = bytesOf(length);
	}

	/** The length of the body in a text. Base64 needs four characters for three bytes. */
	private static int bytesOf(int length) {
		return Math.max(0, length - PREFIX.length() - 1) * 3 / 4;
	}

	/**
	 * Whether the text can hold all settled offsets of a ledger, in whatever order its
	 * records are settled. If not, no more records should be tracked.
	 * <p>
	 * A bitmap needs one bit per offset. Run lengths need at most one range per unsettled
	 * record. Progress restored from an earlier assignment always fits.
	 */
	public boolean hasRoomFor(PartitionLedger<?> ledger, int unsettledRecords, int deferredKeys) {
		return ledger.restoredRangesAhead() > 0 || load(ledger.span(), unsettledRecords, deferredKeys) <= 1;
	}

	/** The number of deferred keys that leave room for the smallest window. */
	public int maxKeys() {
		return Math.max(0, availableBytes(0) - MAX_VARINT_BYTES - MIN_AVAILABLE_BYTES) / KEY_BYTES;
	}

	/** The share of the default space for settled offsets that the broker allows. */
	public double shareOfDefault() {
		return (double) this.maxBytes / MAX_BYTES;
	}

	/** Bytes that the estimates assume to be available for the settled offsets. */
	private int availableBytes(int deferredKeys) {
		int ofKeys = (deferredKeys > 0) ? MAX_VARINT_BYTES + KEY_BYTES * deferredKeys : 0;
		return Math.max(this.maxBytes - CHECKSUM_BYTES - RESERVE_BYTES - ofKeys, MIN_AVAILABLE_BYTES);
	}

	/**
	 * Share of the available text length that a ledger may need. Above 1, no more records
	 * should be tracked.
	 */
	public double load(long span, int unsettledRecords, int deferredKeys) {
		return Math.min(span / 8.0, (double) RANGE_BYTES * unsettledRecords) / availableBytes(deferredKeys);
	}

	/**
	 * Share of the available text length that a bitmap of {@code span} offsets takes.
	 */
	public double bitmapLoad(long span) {
		return span / (8.0 * availableBytes(0));
	}

	/**
	 * Share of the text that the run lengths of a ledger take at most, in whatever order
	 * its records are settled. In the worst case, settled and unsettled offsets
	 * alternate, so that each unsettled record needs two lengths.
	 */
	public double runsLoad(PartitionLedger<?> ledger, int unsettledRecords) {
		long count = Math.min(unsettledRecords, (ledger.span() + 1) / 2) + ledger.restoredRangesAhead();
		// A length up to 127 takes one byte, so count the lengths that may need more.
		long longLengths = Math.min(2 * count, (ledger.knownEnd() - ledger.watermark()) / 128);
		return (2.0 * count + longLengths + MAX_VARINT_BYTES) / availableBytes(0);
	}

	/**
	 * Encodes the settled offsets of a ledger together with both marks. The stamp is
	 * included only if the text names an offset, either as settled or in the mark.
	 */
	public Encoded encode(PartitionLedger<?> ledger, long startedEnd, PartitionStamp stamp, OwnerMark mark,
			CopyMark copies) {
		this.ranges.clear();
		ledger.collectSettled(this.ranges);
		return encodeRanges(ledger.watermark(), startedEnd, List.of(), stampIfNeeded(stamp, mark), mark, copies);
	}

	/**
	 * Encodes the progress above a watermark. The text is empty if there is no such
	 * progress.
	 */
	public Encoded encode(long watermark, AckedSet set) {
		return encode(watermark, set, PartitionStamp.NONE);
	}

	/**
	 * Encodes the progress above a watermark together with the stamp of its partition.
	 */
	public Encoded encode(long watermark, AckedSet set, PartitionStamp stamp) {
		this.ranges.clear();
		this.ranges.addAllFrom(set.settled(), watermark);
		return encodeRanges(watermark, set.startedEnd(), set.gapEnds(), stamp, CrashMark.NONE, CopyMark.NONE);
	}

	/**
	 * Encodes the progress above a watermark together with both marks. The stamp is
	 * included only if the text names an offset, either as settled or in the mark.
	 */
	public Encoded encode(long watermark, AckedSet set, PartitionStamp stamp, OwnerMark mark, CopyMark copies) {
		if (!set.deferred().isEmpty()) {
			return encodeWithKeys(watermark, set, stamp, mark, copies);
		}
		this.ranges.clear();
		this.ranges.addAllFrom(set.settled(), watermark);
		return encodeRanges(watermark, set.startedEnd(), set.gapEnds(), stampIfNeeded(stamp, mark), mark, copies);
	}

	/**
	 * The shortest text, which says only that a queue has committed the watermark. It is
	 * empty if the broker allows too little.
	 */
	public String idleMark(long watermark) {
		this.ranges.clear();
		return encodeRanges(new Header(0, CrashMark.NONE, watermark, watermark, List.of()), List.of(), CopyMark.NONE)
			.text();
	}

	private PartitionStamp stampIfNeeded(PartitionStamp stamp, OwnerMark mark) {
		return (this.ranges.size() > 0 || mark.offset() >= 0) ? stamp : PartitionStamp.NONE;
	}

	private Encoded encodeRanges(long watermark, long startedEnd, List<Long> gapEnds, PartitionStamp stamp,
			OwnerMark mark, CopyMark copies) {
		int count = this.ranges.size();
		if (count == 0 && startedEnd <= watermark && mark.equals(CrashMark.NONE) && copies.equals(CopyMark.NONE)) {
			return Encoded.NOTHING;
		}
		return encodeRanges(
				new Header(stamp.packWith(Math.max(startedEnd - watermark, 0)), mark, watermark, watermark, List.of()),
				gapEnds, copies);
	}

	/**
	 * If settled offsets do not fit, the text is written again without them, because that
	 * also lowers the offsets of the keys. It cannot become longer by that. If not even
	 * the keys fit, those that begin last are left out.
	 */
	private Encoded encodeWithKeys(long watermark, AckedSet set, PartitionStamp stamp, OwnerMark mark,
			CopyMark copies) {
		long front = set.settled().nextMissing(watermark);
		this.ranges.clear();
		this.ranges.addAllFrom(set.settled(), front);
		Encoded encoded = encodeRanges(new Header(stamp.packWith(Math.max(set.startedEnd() - watermark, 0)), mark,
				watermark, front, set.deferred()), List.of(), copies);
		if (encoded.text().isEmpty()) {
			return new Encoded(encode(watermark, set.shortened(), stamp, mark, copies).text(), true);
		}
		if (!encoded.truncated()) {
			return encoded;
		}
		long listedEnd = Math.max(front, decode(watermark, encoded.text()).orElseThrow().settled().end());
		return new Encoded(encodeWithKeys(watermark, set.below(listedEnd), stamp, mark, copies).text(), true);
	}

	private Encoded encodeRanges(Header header, List<Long> gapEnds, CopyMark copies) {
		int count = this.ranges.size();
		this.bitmap.begin(header);
		if (this.maxBytes < Math.max(CHECKSUM_BYTES + MAX_VARINT_BYTES, this.bitmap.length)) {
			return new Encoded("", count > 0);
		}
		Encoding best = writeBestEncoding(header.front(), header, gapEnds);
		addMark(best, copies);
		return new Encoded(text(header, best), !isComplete(best));
	}

	private boolean isComplete(Encoding encoding) {
		return this.ranges.size() == 0 || encoding.upTo >= this.ranges.last(this.ranges.size() - 1);
	}

	/**
	 * Adds the marks of pauses to a text. They never displace settled offsets, so they
	 * are left out if there is no room.
	 */
	public Encoded withPauses(long watermark, Encoded encoded, PartitionStamp stamp, List<PauseMark> pauses) {
		return rewrite(watermark, encoded, stamp, pauses, false);
	}

	/**
	 * Writes the text of any codec again within the maximum length, with all its marks.
	 * @param fills whether to bring it as close to that length as possible, without
	 * changing what it says. The broker's answer then shows whether it allows the length.
	 */
	public String resize(long watermark, String text, boolean fills) {
		AckedSetText read = AckedSetText.read(watermark, text).orElseThrow();
		Encoded encoded = encode(watermark, read.set(), read.stamp(), read.mark(), AckedSetText.copiesIn(text));
		return (fills || !read.pauses().isEmpty())
				? rewrite(watermark, encoded, read.stamp(), read.pauses(), fills).text() : encoded.text();
	}

	private Encoded rewrite(long watermark, Encoded encoded, PartitionStamp stamp, List<PauseMark> pauses,
			boolean fills) {
		AckedSetText read = AckedSetText.read(watermark, encoded.text()).orElseThrow();
		CopyMark copies = AckedSetText.copiesIn(encoded.text());
		AckedSet set = read.set();
		long front = set.deferred().isEmpty() ? watermark : set.settled().nextMissing(watermark);
		Header header = new Header(stamp.packWith(Math.max(set.startedEnd() - watermark, 0)), read.mark(), watermark,
				front, set.deferred());
		this.ranges.clear();
		this.ranges.addAllFrom(set.settled(), front);
		Encoding marked = this.runs;
		writeRuns(front, header, set.gapEnds());
		int ofMarks = PAUSE_BYTES * pauses.size() + copies.padding();
		// Without a pause, a filler must follow, because a CopyMark needs a run length.
		if (hasRoom(marked, ofMarks + (pauses.isEmpty() ? PAUSE_BYTES : 0))
				&& !pauses.contains(PauseMark.UNSPECIFIED)) {
			fillRuns(fills ? this.maxBytes - marked.length - ofMarks : 0);
			pauses.forEach(marked::writePause);
		}
		else {
			int padding = pauses.isEmpty() ? 0 : PAUSE_PADDING;
			this.bitmap.begin(header);
			marked = (this.bitmap.length < this.maxBytes) ? writeBestEncoding(front, header, set.gapEnds()) : this.runs;
			if (marked != this.bitmap || !hasRoom(marked, padding + copies.padding())) {
				return encoded;
			}
			int free = this.maxBytes - marked.length - padding - copies.padding();
			padding += fills ? free - free % FILLER_PADDING : 0;
			Arrays.fill(marked.content, marked.length, marked.length + padding, (byte) 0);
			marked.length += padding;
		}
		addMark(marked, copies);
		return new Encoded(text(header, marked), encoded.truncated());
	}

	/** The last filler is not padded, because that would be a {@link CopyMark}. */
	private void fillRuns(int bytes) {
		for (int left = bytes; left >= PAUSE_BYTES; left -= PAUSE_BYTES) {
			this.runs.writePause(PauseMark.FILLER);
			while (left > 2 * PAUSE_BYTES && left % PAUSE_BYTES > 0) {
				this.runs.pad();
				left--;
			}
		}
	}

	private boolean hasRoom(Encoding encoding, int bytes) {
		return isComplete(encoding) && encoding.length + bytes <= this.maxBytes;
	}

	private void addMark(Encoding encoding, CopyMark copies) {
		for (int left = copies.padding(); left > 0 && encoding.length + left <= this.maxBytes; left--) {
			if (encoding == this.runs) {
				encoding.pad();
			}
			else {
				encoding.content[encoding.length++] = 0;
			}
		}
	}

	/**
	 * Writes the shorter encoding, or the one that covers more if neither fits. Run
	 * lengths need at least 16 bits per range, so they are not tried if a bitmap is
	 * usable and needs no more than that.
	 */
	private Encoding writeBestEncoding(long watermark, Header header, List<Long> gapEnds) {
		int count = this.ranges.size();
		long span = (count > 0) ? this.ranges.last(count - 1) - watermark + 1 : 0;
		long availableBits = (this.maxBytes - this.bitmap.length) * 8L;
		boolean needsRuns = span > availableBits || (count > 0 && !gapEnds.isEmpty());
		if (needsRuns || span > 16L * count) {
			writeRuns(watermark, header, gapEnds);
			boolean complete = this.runs.upTo == this.ranges.last(count - 1);
			if (complete && (needsRuns || this.runs.length <= this.bitmap.length + (span + 7) / 8)) {
				return this.runs;
			}
			if (!complete && this.runs.upTo - watermark >= availableBits) {
				return this.runs;
			}
		}
		writeBitmap(watermark, Math.min(span, availableBits));
		return this.bitmap;
	}

	private void writeRuns(long watermark, Header header, List<Long> gapEnds) {
		Encoding encoding = this.runs;
		encoding.begin(header);
		long position = watermark;
		int gap = 0;
		for (int range = 0; range < this.ranges.size(); range++) {
			int start = encoding.length;
			encoding.writeVarint(this.ranges.first(range) - position);
			int before = gap;
			while (gap < gapEnds.size() && gapEnds.get(gap) <= this.ranges.last(range)) {
				gap++;
			}
			if (gap > before) {
				encoding.pad();
			}
			encoding.writeVarint(this.ranges.last(range) - this.ranges.first(range) + 1);
			if (encoding.length > this.maxBytes) {
				encoding.length = start;
				break;
			}
			position = this.ranges.last(range) + 1;
		}
		encoding.upTo = position - 1;
	}

	/** Writes up to eight bits of a range at once. */
	private void writeBitmap(long watermark, long bits) {
		byte[] content = this.bitmap.content;
		int start = this.bitmap.length;
		Arrays.fill(content, start, start + (int) ((bits + 7) / 8), (byte) 0);
		long end = 0;
		for (int range = 0; range < this.ranges.size(); range++) {
			long bit = this.ranges.first(range) - watermark;
			long endBit = Math.min(this.ranges.last(range) + 1 - watermark, bits);
			while (bit < endBit) {
				int shift = (int) (bit & 7);
				int width = (int) Math.min(8 - shift, endBit - bit);
				content[start + (int) (bit >>> 3)] |= (byte) (((1 << width) - 1) << shift);
				bit += width;
				end = bit;
			}
		}
		this.bitmap.length = start + (int) ((end + 7) / 8);
		this.bitmap.upTo = watermark + end - 1;
	}

	/** Fills in the checksum, and returns the text. */
	private String text(Header header, Encoding encoding) {
		char letter = header.letter((encoding == this.bitmap) ? BITMAP : RUNS);
		int sum = this.checksum.of(header.watermark(), Checksum.kindOf(letter, header.prefix()), encoding.content,
				CHECKSUM_BYTES, encoding.length);
		ByteBuffer.wrap(encoding.content).putInt(sum);
		return header.prefix() + letter + BASE64.encodeToString(Arrays.copyOf(encoding.content, encoding.length));
	}

	/**
	 * Decodes commit metadata. Thread-safe.
	 * @param watermark the offset that was committed with the text
	 * @param metadata the text
	 * @return the progress; nothing if the text is damaged, has another format or belongs
	 * to another watermark
	 */
	public static Optional<AckedSet> decode(long watermark, String metadata) {
		return AckedSetText.read(watermark, metadata).map(AckedSetText::set);
	}

	/**
	 * Encoded offsets.
	 *
	 * @param text the commit metadata
	 * @param truncated whether settled offsets were dropped because they did not fit
	 */
	public record Encoded(String text, boolean truncated) {

		static final Encoded NOTHING = new Encoded("", false);

	}

	/**
	 * The part of the body between the checksum and the settled offsets.
	 *
	 * @param startedEnd the number of started offsets, combined with the stamp
	 * @param mark the owner's mark
	 * @param watermark the offset to which the other offsets of the header are relative
	 * @param front the offset to which the settled offsets are relative
	 * @param keys the deferred keys
	 */
	private record Header(long startedEnd, OwnerMark mark, long watermark, long front, List<DeferredKey> keys) {

		String prefix() {
			if (this.keys.isEmpty()) {
				return PREFIX;
			}
			if (this.keys.stream().anyMatch((key) -> key.party() != null)) {
				return this.keys.getFirst().isOrdered() ? PREFIX_WITH_BOTH : PREFIX_WITH_PARTIES;
			}
			return this.keys.stream().allMatch(DeferredKey::isNamedByHash) ? PREFIX_WITH_KEYS : PREFIX_WITH_NO_KEY;
		}

		/**
		 * Whether the mark is written as three numbers, instead of by padding or not at
		 * all.
		 */
		boolean hasExplicitMark() {
			return !this.mark.equals(CrashMark.NONE) && !this.mark.equals(CrashMark.START);
		}

		char letter(char encoding) {
			return hasExplicitMark() ? Character.toUpperCase(encoding) : encoding;
		}

	}

	/** Buffer for one encoding. */
	private static final class Encoding {

		private byte[] content;

		private int length;

		/** Highest offset covered, settled or not. */
		private long upTo;

		Encoding(int size) {
			this.content = new byte[size];
		}

		void begin(Header header) {
			this.length = CHECKSUM_BYTES;
			writeVarint(header.startedEnd());
			OwnerMark mark = (header.mark() instanceof EndMark) ? EndMark.STORED : header.mark();
			if (header.hasExplicitMark()) {
				writeVarint(mark.crash().step().ordinal());
				writeVarint((mark instanceof HandoverMark handover) ? handover.position() : mark.crash().crashes());
				writeVarint(Math.max(0, mark.offset() - header.watermark() + 1));
			}
			else if (mark.equals(CrashMark.START)) {
				pad();
			}
			if (!header.keys().isEmpty()) {
				writeKeys(header);
			}
		}

		private void writeKeys(Header header) {
			writeVarint(header.front() - header.watermark());
			writeVarint(header.keys().size());
			boolean hasBoth = header.prefix().equals(PREFIX_WITH_BOTH);
			List<String> headers = List.of();
			for (DeferredKey key : header.keys()) {
				write(ByteBuffer.allocate(Long.BYTES).putLong(key.digest()).array());
				writeVarint(key.from() - header.watermark());
				writeVarint(key.records());
				DeferredKey.Party party = key.party();
				if (hasBoth) {
					writeVarint((party != null) ? 1 : 0);
				}
				if (party != null) {
					write(PartyText.write(party, headers, key.from(), header.watermark()));
					headers = party.headers();
				}
			}
		}

		private void write(byte[] bytes) {
			makeRoom(bytes.length);
			System.arraycopy(bytes, 0, this.content, this.length, bytes.length);
			this.length += bytes.length;
		}

		/** A list of backlogs is written whole, before it is known whether it fits. */
		private void makeRoom(int bytes) {
			if (this.length + bytes > this.content.length) {
				this.content = Arrays.copyOf(this.content, 2 * (this.length + bytes));
			}
		}

		void writePause(PauseMark pause) {
			writeVarint(pause.number());
			writeVarint(1);
		}

		/**
		 * Pads the last varint with a byte of value 0, which does not change the number.
		 */
		void pad() {
			this.content[this.length - 1] |= (byte) 0x80;
			this.content[this.length++] = 0;
		}

		void writeVarint(long number) {
			makeRoom(MAX_VARINT_BYTES);
			long rest = number;
			while ((rest & ~0x7FL) != 0) {
				this.content[this.length++] = (byte) ((rest & 0x7F) | 0x80);
				rest >>>= 7;
			}
			this.content[this.length++] = (byte) rest;
		}

	}

	static final class Checksum {

		private final CRC32C crc = new CRC32C();

		private final byte[] context = new byte[Long.BYTES + Character.BYTES];

		/**
		 * The letter as the checksum covers it, so that a text with the wrong prefix
		 * fails.
		 */
		static char kindOf(char letter, String prefix) {
			return switch (prefix) {
				case PREFIX_WITH_KEYS -> (char) (letter | 0x100);
				case PREFIX_WITH_NO_KEY -> (char) (letter | 0x200);
				case PREFIX_WITH_PARTIES -> (char) (letter | 0x400);
				case PREFIX_WITH_BOTH -> (char) (letter | 0x800);
				default -> letter;
			};
		}

		int of(long watermark, char letter, byte[] content, int from, int to) {
			ByteBuffer.wrap(this.context).putLong(watermark).putChar(letter);
			this.crc.reset();
			this.crc.update(this.context, 0, this.context.length);
			this.crc.update(content, from, to - from);
			return (int) this.crc.getValue();
		}

	}

}
