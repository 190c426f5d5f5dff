package io.queuestarter.internal.engine.handler.decode.fields;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

import io.queuestarter.internal.base.names.JsonEscapes;

/**
 * Finds the tokens of JSON in UTF-8 by their indexes, without creating values. It accepts
 * any bytes, because the mapper decides what is well-formed. So it also follows comments,
 * single quotes and names without quotes, which a mapper may allow. <em>Thread-safe.</em>
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared
record JsonText(byte[] bytes) {

	private static final VarHandle LONGS = MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

	private static final long EACH_BYTE = 0x0101010101010101L;

	/** The byte at an index. Past the end, that is a closing bracket. */
	byte at(int index) {
		return (index < this.bytes.length) ? this.bytes[index] : (byte) '}';
	}

	/** The index of the first token, after a byte order mark. */
	int first() {
		return next((at(0) == (byte) 0xEF && at(1) == (byte) 0xBB) ? 3 : 0);
	}

	/** Up to eight bytes from an index on, as a number. */
	long eight(int from, int count) {
		if (from <= this.bytes.length - Long.BYTES) {
			long all = (long) LONGS.get(this.bytes, from);
			return (count < Long.BYTES) ? all & ((1L << (count * Byte.SIZE)) - 1) : all;
		}
		long some = 0;
		for (int index = 0; index < count; index++) {
			some |= (this.bytes[from + index] & 0xFFL) << (index * Byte.SIZE);
		}
		return some;
	}

	/** The index of the next token. Commas and colons count as white space. */
	int next(int from) {
		byte first = at(from);
		int index = (first == ',' || first == ':') ? from + 1 : from;
		byte second = at(index);
		// Most JSON has no white space.
		return (second == '"' || (second > '/' && second != ':')) ? index : skipSpace(index);
	}

	private int skipSpace(int from) {
		int index = from;
		while (true) {
			switch (at(index)) {
				case ',', ':', ' ', '\t', '\r', '\n' -> index++;
				case '/', '#' -> index = endOfComment(index);
				default -> {
					return index;
				}
			}
		}
	}

	boolean isContainer(int index) {
		byte first = at(index);
		return first == '{' || first == '[';
	}

	/** Whether a name or value starts at the index of a token. */
	boolean hasItem(int index) {
		byte first = at(index);
		return first != '}' && first != ']';
	}

	boolean isQuoted(int index) {
		byte first = at(index);
		return first == '"' || first == '\'';
	}

	/** The index after a name or value. */
	int end(int start) {
		if (isQuoted(start)) {
			return endOfString(start);
		}
		if (isContainer(start)) {
			return close(start + 1);
		}
		return hasItem(start) ? endOfWord(start) : start;
	}

	/** The index after the object or array in which an index lies, between two tokens. */
	int close(int from) {
		int depth = 1;
		int index = from;
		while (depth > 0 && index < this.bytes.length) {
			switch (this.bytes[index]) {
				case '"', '\'' -> index = endOfString(index);
				case '/', '#' -> index = endOfComment(index);
				case '{', '[' -> {
					depth++;
					index++;
				}
				case '}', ']' -> {
					depth--;
					index++;
				}
				default -> index++;
			}
		}
		return index;
	}

	private int endOfString(int start) {
		byte quote = this.bytes[start];
		int index = quoteOrBackslash(start + 1, quote);
		while (at(index) == '\\') {
			index = quoteOrBackslash(index + 2, quote);
		}
		return Math.min(index + 1, this.bytes.length);
	}

	/** Looks at eight bytes at a time, because strings are most of a payload. */
	private int quoteOrBackslash(int from, byte quote) {
		int index = from;
		while (index <= this.bytes.length - Long.BYTES) {
			long eight = (long) LONGS.get(this.bytes, index);
			long found = zeroBytes(eight ^ (EACH_BYTE * quote)) | zeroBytes(eight ^ (EACH_BYTE * '\\'));
			if (found != 0) {
				return index + Long.numberOfTrailingZeros(found) / Byte.SIZE;
			}
			index += Long.BYTES;
		}
		while (index < this.bytes.length && this.bytes[index] != quote && this.bytes[index] != '\\') {
			index++;
		}
		return index;
	}

	/** The lowest bit of the result lies in the lowest byte that is zero. */
	private static long zeroBytes(long eight) {
		return (eight - EACH_BYTE) & ~eight & (EACH_BYTE << 7);
	}

	private int endOfWord(int start) {
		int index = start + 1;
		while (true) {
			switch (at(index)) {
				case ',', ':', ' ', '\t', '\r', '\n', '/', '#', '}', ']' -> {
					return index;
				}
				default -> index++;
			}
		}
	}

	private int endOfComment(int start) {
		boolean isBlock = at(start) == '/' && at(start + 1) == '*';
		int index = start + (isBlock ? 3 : 1);
		while (index < this.bytes.length
				&& (isBlock ? (at(index - 1) != '*' || at(index) != '/') : (at(index) != '\n' && at(index) != '\r'))) {
			index++;
		}
		return Math.min(index + 1, this.bytes.length);
	}

	/** The text of a name or value, without its quotes and escapes. */
	String text(int start, int end) {
		int quotes = (isQuoted(start) && end - start > 1) ? 1 : 0;
		String raw = (end > start)
				? new String(this.bytes, start + quotes, end - start - 2 * quotes, StandardCharsets.UTF_8) : "";
		return JsonEscapes.decode(raw);
	}

	/** The field whose name starts at an index. */
	Field field(int start) {
		int nameEnd = end(start);
		int value = next(nameEnd);
		return new Field(this, text(start, nameEnd), start, nameEnd, value, end(value));
	}

	/** The fields of the object that starts at an index. */
	List<Field> fields(int object) {
		List<Field> fields = new ArrayList<>();
		int index = next(object + 1);
		while (hasItem(index)) {
			Field field = field(index);
			fields.add(field);
			index = next(field.end());
		}
		return fields;
	}

	/**
	 * One field of an object.
	 *
	 * @param start index of the name
	 * @param value index of the value
	 * @param end index after the value
	 */
	record Field(JsonText json, String name, int start, int nameEnd, int value, int end) {

		/** The first byte of the value, which shows its kind. */
		byte kind() {
			return this.json.at(this.value);
		}

		String text() {
			return this.json.text(this.value, this.end);
		}

		boolean hasValueOf(Field other) {
			return Arrays.equals(this.json.bytes, this.value, this.end, this.json.bytes, other.value, other.end);
		}

	}

}
