package io.queuestarter.internal.engine.ledger;

import java.nio.BufferUnderflowException;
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
		catch (IllegalArgumentException | ArithmeticException | BufferUnderflowException ex) {
			return Optional.empty();
		}
	}

	private static boolean hasKnownPrefix(String metadata) {
		return metadata.startsWith(AckedSetCodec.PREFIX) || hasKeys(metadata);
	}

	private static boolean hasKeys(String metadata) {
		return metadata.startsWith(AckedSetCodec.PREFIX_WITH_KEYS)
				|| metadata.startsWith(AckedSetCodec.PREFIX_WITH_NO_KEY)
				|| metadata.startsWith(AckedSetCodec.PREFIX_WITH_PARTIES)
				|| metadata.startsWith(AckedSetCodec.PREFIX_WITH_BOTH);
	}

	private static Optional<AckedSetText> read(long watermark, String prefix, char letter, byte[] body) {
		boolean hasKeys = hasKeys(prefix);
		int start = AckedSetCodec.CHECKSUM_BYTES;
		ByteBuffer reader = ByteBuffer.wrap(body);
		if (body.length <= start || reader.getInt() != new AckedSetCodec.Checksum().of(watermark,
				AckedSetCodec.Checksum.kindOf(letter, prefix), body, start, body.length)) {
			return Optional.empty();
		}
		long first = readVarint(reader);
		long startedEnd = Math.addExact(watermark, PartitionStamp.unpackStartedCount(first));
		OwnerMark mark = Character.isUpperCase(letter) ? readMark(watermark, reader)
				: wasPadded(reader, start) ? CrashMark.START : CrashMark.NONE;
		long front = hasKeys ? Math.addExact(watermark, readVarint(reader)) : watermark;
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
			ByteBuffer reader = ByteBuffer.wrap(body).position(AckedSetCodec.CHECKSUM_BYTES);
			readVarint(reader);
			char letter = metadata.charAt(prefix);
			if (Character.isUpperCase(letter)) {
				readMark(0, reader);
			}
			if (hasKeys(metadata)) {
				readVarint(reader);
				readKeys(0, metadata.substring(0, prefix), reader);
			}
			int valueBits = (Character.toLowerCase(letter) == AckedSetCodec.RUNS) ? 0x7F : 0xFF;
			int padding = 0;
			while (reader.hasRemaining()) {
				padding = ((reader.get() & valueBits) == 0) ? padding + 1 : 0;
			}
			return CopyMark.ofPadding(padding);
		}
		catch (IllegalArgumentException | ArithmeticException | BufferUnderflowException ex) {
			return CopyMark.NONE;
		}
	}

	/**
	 * The offset is stored as its distance from the watermark plus one, or as 0 if the
	 * mark has none.
	 */
	private static OwnerMark readMark(long watermark, ByteBuffer reader) {
		CrashMark.Step[] steps = CrashMark.Step.values();
		long step = readVarint(reader);
		int crashesOrPosition = Math.toIntExact(readVarint(reader));
		long storedOffset = readVarint(reader);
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
	private static List<DeferredKey> readKeys(long watermark, String prefix, ByteBuffer reader) {
		List<DeferredKey> keys = new ArrayList<>();
		boolean hasBoth = prefix.equals(AckedSetCodec.PREFIX_WITH_BOTH);
		List<String> headers = List.of();
		for (long left = readVarint(reader); left > 0; left--) {
			long stored = reader.getLong();
			long digest = prefix.equals(AckedSetCodec.PREFIX_WITH_KEYS) ? DeferredKey.digestOfHash(stored) : stored;
			long from = Math.addExact(watermark, readVarint(reader));
			long records = readVarint(reader);
			DeferredKey.Party party = null;
			if (hasBoth ? readVarint(reader) != 0 : prefix.equals(AckedSetCodec.PREFIX_WITH_PARTIES)) {
				party = PartyText.read(reader, headers, from, watermark, hasBoth);
				headers = party.headers();
			}
			keys.add(new DeferredKey(digest, from, records, party));
		}
		return List.copyOf(keys);
	}

	/**
	 * Reads alternating lengths of unsettled and settled runs. A padded unsettled length
	 * marks the end of a gap.
	 */
	private static OffsetRanges readRuns(long watermark, ByteBuffer reader, List<Long> gapEnds,
			List<PauseMark> pauses) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		long position = watermark;
		while (reader.hasRemaining()) {
			int start = reader.position();
			long unsettled = readVarint(reader);
			long first = Math.addExact(position, unsettled);
			if (wasPadded(reader, start)) {
				gapEnds.add(first);
			}
			position = Math.addExact(first, readVarint(reader));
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

	private static OffsetRanges readBitmap(long watermark, ByteBuffer reader, List<PauseMark> pauses) {
		OffsetRanges.Builder ranges = new OffsetRanges.Builder();
		int padding = 0;
		for (long offset = watermark; reader.hasRemaining(); offset = Math.addExact(offset, 8L)) {
			byte bits = reader.get();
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

	/**
	 * Whether the varint that was just read from {@code start} ends with a needless byte
	 * of value 0. The format uses this padding as a flag.
	 */
	private static boolean wasPadded(ByteBuffer reader, int start) {
		return reader.position() - start > 1 && reader.get(reader.position() - 1) == 0;
	}

	static long readVarint(ByteBuffer reader) {
		long number = 0;
		for (int shift = 0; shift < Long.SIZE; shift += 7) {
			byte part = reader.get();
			number |= (long) (part & 0x7F) << shift;
			if (part >= 0 && number >= 0) {
				return number;
			}
		}
		throw new IllegalArgumentException("Not a number at byte " + reader.position());
	}

}
