package io.queuestarter.internal.actuate.command;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.TreeMap;

import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.names.Deflated;
import io.queuestarter.internal.control.jobs.model.PlanEnds;

/**
 * The id that a dry run of a merge, purge, replay or action on a key returns, and with
 * which an operator starts it. Its text is the whole plan, deflated and in base64. So
 * nothing is stored, and any instance can execute the plan.
 *
 * @param queue id of the queue
 * @param expires when the plan expires
 * @param parameters parameters of the dry run
 * @param ends the offsets at which the job stops, and the ids of their topics
 */
record PlanId(String queue, Instant expires, Map<String, String> parameters, PlanEnds ends) {

	static final Duration VALIDITY = Duration.ofMinutes(10);

	/**
	 * Maximum number of bytes that are inflated, because the text comes from a request.
	 */
	private static final int MAX_LENGTH = 16 * 1024 * 1024;

	/**
	 * An id with this condition ends with a further byte. Release 8 refuses it otherwise,
	 * and its instances must be able to execute the plans of this version.
	 */
	private static final String MARKED_CONDITION = "kind";

	String text() {
		return Deflated.write((out) -> {
			write(out, this.queue);
			out.writeLong(this.expires.toEpochMilli());
			out.writeInt(this.parameters.size());
			for (Map.Entry<String, String> parameter : new TreeMap<>(this.parameters).entrySet()) {
				write(out, parameter.getKey());
				write(out, parameter.getValue());
			}
			out.writeInt(this.ends.topics().size());
			for (Map.Entry<String, Uuid> topic : this.ends.topics().entrySet()) {
				write(out, topic.getKey());
				out.writeLong(topic.getValue().getMostSignificantBits());
				out.writeLong(topic.getValue().getLeastSignificantBits());
			}
			out.writeInt(this.ends.offsets().size());
			for (Map.Entry<TopicPartition, Long> end : this.ends.offsets().entrySet()) {
				write(out, end.getKey().topic());
				out.writeInt(end.getKey().partition());
				out.writeLong(end.getValue());
			}
			out.write(markOf(this.parameters));
		});
	}

	private static byte[] markOf(Map<String, String> parameters) {
		return new byte[parameters.containsKey(MARKED_CONDITION) ? 1 : 0];
	}

	private static void write(DataOutputStream out, String text) throws IOException {
		byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
		out.writeInt(bytes.length);
		out.write(bytes);
	}

	/** Returns null if the text is not a complete plan. */
	static @Nullable PlanId parse(String text) {
		try (InputStream packed = Deflated.read(text)) {
			byte[] bytes = packed.readNBytes(MAX_LENGTH);
			DataInputStream in = new DataInputStream(new ByteArrayInputStream(bytes));
			String queue = read(in);
			Instant expires = Instant.ofEpochMilli(in.readLong());
			Map<String, String> parameters = new HashMap<>();
			for (int left = in.readInt(); left > 0; left--) {
				parameters.put(read(in), read(in));
			}
			Map<String, Uuid> topics = new HashMap<>();
			for (int left = in.readInt(); left > 0; left--) {
				topics.put(read(in), new Uuid(in.readLong(), in.readLong()));
			}
			Map<TopicPartition, Long> offsets = new HashMap<>();
			for (int left = in.readInt(); left > 0; left--) {
				offsets.put(new TopicPartition(read(in), in.readInt()), in.readLong());
			}
			// Reject further bytes, because they may be conditions of a later version
			// that this version would ignore.
			return Arrays.equals(in.readAllBytes(), markOf(parameters))
					? new PlanId(queue, expires, parameters, new PlanEnds(offsets, topics)) : null;
		}
		catch (IOException | IllegalArgumentException ex) {
			return null;
		}
	}

	private static String read(DataInputStream in) throws IOException {
		int length = in.readInt();
		if (length < 0 || length > in.available()) {
			throw new IOException("Length " + length);
		}
		return new String(in.readNBytes(length), StandardCharsets.UTF_8);
	}

}
