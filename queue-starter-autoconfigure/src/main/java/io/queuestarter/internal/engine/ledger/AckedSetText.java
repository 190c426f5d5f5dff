package io.queuestarter.internal.engine.ledger;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The decoded content of commit metadata, and the parser for it. {@link AckedSetCodec}
 * writes the text: a prefix, a letter for the encoding, and a Base64url body. The body
 * has a checksum, the end of the started offsets, a crash mark if the letter is in upper
 * case, and the settled offsets as run lengths or as a bitmap.
 *
 * @param set the progress above the watermark
 * @param stamp identifies the partition that the metadata was written for
 * @param mark what the owner has left for the next one
 * @param pauses the pauses that were in force
 */
public record AckedSetText(AckedSet set, PartitionStamp stamp, OwnerMark mark, List<PauseMark> pauses) {

	private static final Pattern NEWER = Pattern.compile("qs([3-9]|[1-9][0-9])");

	private static final Pattern ANY_VERSION = Pattern.compile("qs[0-9]");

	/** Any checksum of 32 bits, and the number 0. */
	private static final Pattern IDLE_MARK = Pattern.compile("qs2[rb][\\w-]{5}[AQgw]A");

	/** Whether metadata is the {@link AckedSetCodec#idleMark} of whatever offset. */
	public static boolean isIdleMark(String metadata) {
		return IDLE_MARK.matcher(metadata).matches();
	}

	/** Whether a queue of any version has written metadata, for whatever offset. */
	public static boolean isOfQueue(String metadata) {
		return ANY_VERSION.matcher(metadata).lookingAt();
	}

	/** Whether metadata has a higher prefix than {@code qs2}. */
	public static boolean isNewer(String metadata) {
		return NEWER.matcher(metadata).lookingAt();
	}

	/**
	 * Reads the metadata that was committed with a watermark.
	 * @return nothing if the text has another format, is damaged or belongs to another
	 * watermark
	 */
	public static Optional<AckedSetText> read(long watermark, String metadata) {
		if (metadata.isEmpty()) {
			return Optional.of(new AckedSetText(AckedSet.EMPTY, PartitionStamp.NONE, CrashMark.NONE, List.of()));
		}
		int mark = AckedSetCodec.PREFIX.length();
		if (!hasKnownPrefix(metadata) || metadata.length() <= mark + 1) {
			return Optional.empty();
		}
		try {
			return read(watermark, metadata.substring(0, mark), metadata.charAt(mark),
					Base64.getUrlDecoder().decode(metadata.substring(mark + 1)));
		}
		catch (IllegalArgumentException | ArithmeticException ex) {
			return Optional.empty();
		}
	}

	private static boolean hasKnownPrefix(String metadata) {
		return metadata.startsWith(AckedSetCodec.PREFIX) || hasKeys(metadata);
	}

	private static boolean hasKeys(String metadata) {
		return metadata.startsWith(AckedSetCodec.PREFIX_WITH_KEYS)
				|| metadata.startsWith(AckedSetCodec.PREFIX_WITH_NO_KEY);
	}

	private static Optional<AckedSetText> read(long watermark, String prefix, char letter, byte[] body) {
		boolean hasKeys = hasKeys(prefix);
		int start = AckedSetCodec.CHECKSUM_BYTES;
		if (body.length <= start || ByteBuffer.wrap(body).getInt() != new AckedSetCodec.Checksum().of(watermark,
				AckedSetCodec.Checksum.kindOf(letter, prefix), body, start, body.length)) {
			return Optional.empty();
		}
		Reader reader = new Reader(body, start);
		long first = reader.readVarint();
		long startedEnd = Math.addExact(watermark, PartitionStamp.unpackStartedCount(first));
		OwnerMark mark = Character.isUpperCase(letter) ? readMark(watermark, reader)
				: reader.wasPadded(start) ? CrashMark.START : CrashMark.NONE;
		long front = hasKeys ? Math.addExact(watermark, reader.readVarint()) : watermark;
		List<DeferredKey> keys = hasKeys ? readKeys(watermark, prefix, reader) : List.of();
		List<Long> gapEnds = new ArrayList<>();
		List<PauseMark> pauses = new ArrayList<>();
		Optional<OffsetRanges> settled = switch (Character.toLowerCase(letter)) {
			case AckedSetCodec.RUNS -> Optional.of(readRuns(front, reader, gapEnds, pauses));
			case AckedSetCodec.BITMAP -> Optional.of(readBitmap(front, reader, pauses));
			default -> Optional.empty();
		};
		return settled
			.map((ranges) -> hasKeys ? OffsetRanges.union(List.of(OffsetRanges.EMPTY.missing(watermark, front), ranges))
					: ranges)
			.map((ranges) -> new AckedSetText(new AckedSet(ranges, startedEnd, List.copyOf(gapEnds), keys),
					PartitionStamp.unpack(first), mark, List.copyOf(pauses)));
	}

	/** The marks of pauses in commit metadata, or none if it cannot be read. */
	public static List<PauseMark> pausesIn(long watermark, String metadata) {
		return read(watermark, metadata).map(AckedSetText::pauses).orElse(List.of());
	}

	/**
	 * Reads where copies wait. The checksum is ignored, because the mark also holds
	 * beside an offset that a mirror has translated.
	 */
	public static CopyMark copiesIn(String metadata) {
		int prefix = AckedSetCodec.PREFIX.length();
		if (!hasKnownPrefix(metadata) || metadata.length() == prefix) {
			return CopyMark.NONE;
		}
		try {
			byte[] body = Base64.getUrlDecoder().decode(metadata.substring(prefix + 1));
			Reader reader = new Reader(body, AckedSetCodec.CHECKSUM_BYTES);
			reader.readVarint();
			char letter = metadata.charAt(prefix);
			if (Character.isUpperCase(letter)) {
				readMark(0, reader);
			}
			if (hasKeys(metadata)) {
				reader.readVarint();
				readKeys(0, metadata.substring(0, prefix), reader);
			}
			int valueBits = (Character.toLowerCase(letter) == AckedSetCodec.RUNS) ? 0x7F : 0xFF;
			int padding = 0;
			while (reader.hasMore()) {
				padding = ((reader.next() & valueBits) == 0) ? padding + 1 : 0;
			}
			return CopyMark.ofPadding(padding);
		}
		catch (IllegalArgumentException | ArithmeticException ex) {
			return CopyMark.NONE;
		}
	}

	/**
	 * The offset is stored as its distance from the watermark plus one, or as 0 if the
	 * mark has none.
	 */
	private static OwnerMark readMark(long watermark, Reader reader) {
		CrashMark.Step[] steps = CrashMark.Step.values();
		long step = reader.readVarint();
		int crashesOrPosition = Math.toIntExact(reader.readVarint());
		long storedOffset = reader.readVarint();
		if (step >= steps.length) {
			throw new IllegalArgumentException("Unknown step " + step);
		}
		long offset = (storedOffset > 0) ? Math.addExact(watermark, storedOffset - 1) : -1;
		if (steps[(int) step] == CrashMark.Step.NONE && offset >= 0) {
			return new HandoverMark(crashesOrPosition, offset);
		}
		CrashMark crash = new CrashMark(steps[(int) step], crashesOrPosition, offset);
		return crash.equals(EndMark.STORED) ? EndMark.ORDERLY : crash;
	}

	/** Under {@code qs5}, each number is the hash of a key, whatever its value. */
	private static List<DeferredKey> readKeys(long watermark, String prefix, Reader reader) {
		List<DeferredKey> keys = new ArrayList<>();
		for (long left = reader.readVarint(); left > 0; left--) {
			long stored = reader.readLong();
			long digest = prefix.equals(AckedSetCodec.PREFIX_WITH_KEYS) ? DeferredKey.digestOfHash(stored) : stored;
			keys.add(new DeferredKey(digest, Math.addExact(watermark, reader.readVarint()), reader.readVarint()));
		}
		return List.copyOf(keys);
	}

	/**
	 * Reads alternating lengths of unsettled and settled runs. A padded unsettled length
	 * marks the end of a gap.
	 */
	private static OffsetRanges readRuns(long watermark, Reader reader, List<Long> gapEnds, List<PauseMark> pauses) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		long position = watermark;
		while (reader.hasMore()) {
			int start = reader.index;
			long unsettled = reader.readVarint();
			long first = Math.addExact(position, unsettled);
			if (reader.wasPadded(start)) {
				gapEnds.add(first);
			}
			position = Math.addExact(first, reader.readVarint());
			PauseMark pause = (position - first == 1) ? PauseMark.ofNumber(unsettled) : null;
			if (pause == null) {
				ranges.add(first, position - 1);
			}
			else if (!pause.equals(PauseMark.FILLER)) {
				pauses.add(pause);
			}
		}
		return ranges.build();
	}

	private static OffsetRanges readBitmap(long watermark, Reader reader, List<PauseMark> pauses) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		int padding = 0;
		for (long offset = watermark; reader.hasMore(); offset = Math.addExact(offset, 8L)) {
			byte bits = reader.next();
			padding = (bits == 0) ? padding + 1 : 0;
			for (int bit = 0; bit < 8; bit++) {
				if ((bits & (1 << bit)) != 0) {
					ranges.add(offset + bit, offset + bit);
				}
			}
		}
		if ((padding & AckedSetCodec.PAUSE_PADDING) != 0) {
			pauses.add(PauseMark.UNSPECIFIED);
		}
		return ranges.build();
	}

	private static final class Reader {

		private final byte[] content;

		private int index;

		Reader(byte[] content, int index) {
			this.content = content;
			this.index = index;
		}

		boolean hasMore() {
			return this.index < this.content.length;
		}

		/**
		 * Whether the varint that was just read from {@code start} ends with a needless
		 * byte of value 0. The format uses this padding as a flag.
		 */
		boolean wasPadded(int start) {
			return this.index - start > 1 && this.content[this.index - 1] == 0;
		}

		byte next() {
			return this.content[this.index++];
		}

		long readLong() {
			if (this.index + Long.BYTES > this.content.length) {
				throw new IllegalArgumentException("No digest at byte " + this.index);
			}
			this.index += Long.BYTES;
			return ByteBuffer.wrap(this.content).getLong(this.index - Long.BYTES);
		}

		long readVarint() {
			long number = 0;
			for (int shift = 0; shift < Long.SIZE && hasMore(); shift += 7) {
				byte part = next();
				number |= (long) (part & 0x7F) << shift;
				if (part >= 0 && number >= 0) {
					return number;
				}
			}
			throw new IllegalArgumentException("Not a number at byte " + this.index);
		}

	}

}
