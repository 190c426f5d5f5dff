package io.queuestarter.internal.engine.ledger;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * The bytes that the entry of a {@linkplain DeferredKey.Party tenant or lane} adds to the
 * commit metadata. All numbers are varints.
 * <ol>
 * <li>Eight times the length of the last part, plus the flags below.</li>
 * <li>With the flag 1, the number of headers, then the length and the UTF-8 of each.
 * Without it, they are those of the entry before.</li>
 * <li>With the flag 2, the end, relative to the watermark.</li>
 * <li>The finished offsets, as pairs of an unfinished and a finished length from the
 * entry's offset on. With the flag 4, they are instead the distance of the first from
 * that offset, and the bytes of a bitmap from there on, with the lowest bit first.</li>
 * </ol>
 */
final class PartyText {

	private static final int HAS_HEADERS = 1;

	private static final int HAS_END = 2;

	private static final int HAS_BITMAP = 4;

	private static final int FLAG_BITS = 3;

	private PartyText() {
	}

	/**
	 * Encodes a party.
	 * @param before the headers of the entry before
	 */
	static byte[] write(DeferredKey.Party party, List<String> before, long from, long watermark) {
		OffsetRanges finished = party.finished();
		byte[] runs = runsOf(finished, from);
		boolean isBitmap = !finished.isEmpty()
				&& (finished.end() - finished.first(0)) / Byte.SIZE + Integer.BYTES < runs.length;
		byte[] offsets = isBitmap ? bitmapOf(finished) : runs;
		int flags = (party.headers().equals(before) ? 0 : HAS_HEADERS) | ((party.end() != Long.MAX_VALUE) ? HAS_END : 0)
				| (isBitmap ? HAS_BITMAP : 0);
		ByteArrayOutputStream out = new ByteArrayOutputStream();
		writeVarint(out, ((long) (isBitmap ? offsets.length : finished.size()) << FLAG_BITS) | flags);
		if ((flags & HAS_HEADERS) != 0) {
			writeVarint(out, party.headers().size());
			for (String header : party.headers()) {
				byte[] name = header.getBytes(StandardCharsets.UTF_8);
				writeVarint(out, name.length);
				out.writeBytes(name);
			}
		}
		if ((flags & HAS_END) != 0) {
			writeVarint(out, Math.max(0, party.end() - watermark));
		}
		if (isBitmap) {
			writeVarint(out, finished.first(0) - from);
		}
		out.writeBytes(offsets);
		return out.toByteArray();
	}

	private static byte[] runsOf(OffsetRanges finished, long from) {
		ByteArrayOutputStream out = new ByteArrayOutputStream();
		long position = from;
		for (int range = 0; range < finished.size(); range++) {
			writeVarint(out, finished.first(range) - position);
			position = finished.last(range) + 1;
			writeVarint(out, position - finished.first(range));
		}
		return out.toByteArray();
	}

	private static byte[] bitmapOf(OffsetRanges finished) {
		BitSet bits = new BitSet();
		long first = finished.first(0);
		for (int range = 0; range < finished.size(); range++) {
			bits.set((int) (finished.first(range) - first), (int) (finished.last(range) + 1 - first));
		}
		return bits.toByteArray();
	}

	private static void writeVarint(ByteArrayOutputStream out, long number) {
		long rest = number;
		for (; (rest & ~0x7FL) != 0; rest >>>= 7) {
			out.write((int) (rest & 0x7F) | 0x80);
		}
		out.write((int) rest);
	}

	/** Decodes what {@link #write} has written with the same arguments. */
	static DeferredKey.Party read(ByteBuffer reader, List<String> before, long from, long watermark,
			boolean isOrdered) {
		long flags = AckedSetText.readVarint(reader);
		List<String> headers = ((flags & HAS_HEADERS) != 0) ? readHeaders(reader) : before;
		long end = ((flags & HAS_END) != 0) ? readOffset(reader, watermark) : Long.MAX_VALUE;
		OffsetRanges.Builder finished = new OffsetRanges.Builder();
		if ((flags & HAS_BITMAP) != 0) {
			long first = readOffset(reader, from);
			BitSet.valueOf(readBytes(reader, flags >> FLAG_BITS))
				.stream()
				.forEach((bit) -> finished.add(first + bit, first + bit));
		}
		else {
			long position = from;
			for (long left = flags >> FLAG_BITS; left > 0; left--) {
				long first = readOffset(reader, position);
				position = readOffset(reader, first);
				finished.add(first, position - 1);
			}
		}
		return new DeferredKey.Party(headers, finished.build(), end, isOrdered);
	}

	private static List<String> readHeaders(ByteBuffer reader) {
		List<String> headers = new ArrayList<>();
		for (long left = AckedSetText.readVarint(reader); left > 0; left--) {
			headers.add(new String(readBytes(reader, AckedSetText.readVarint(reader)), StandardCharsets.UTF_8));
		}
		return List.copyOf(headers);
	}

	private static long readOffset(ByteBuffer reader, long base) {
		return Math.addExact(base, AckedSetText.readVarint(reader));
	}

	/** A damaged length allocates little, and then fails. */
	private static byte[] readBytes(ByteBuffer reader, long length) {
		byte[] bytes = new byte[(int) Math.min(length, reader.remaining() + 1L)];
		reader.get(bytes);
		return bytes;
	}

}
