package io.queuestarter;

/**
 * Masks sensitive data in the dead letters and unfinished records that endpoints show.
 * They show such data only if {@code kafka-queue.dlq.show-payloads} allows payloads at
 * all. It also masks the exception messages that an instance writes to the report topic.
 * <p>
 * Define it as a bean. It applies to all queues. Several masks are applied one after the
 * other.
 *
 * @since 0.1.0
 */
@FunctionalInterface
public interface QueuePayloadMask {

	/**
	 * Masks a text. It gets the full text, before that is shortened for the response.
	 * Binary content is first decoded by the queue's deserializer, and its bytes are
	 * hidden while a mask exists. If it throws, the text is hidden. Requests call it, and
	 * so do jobs that select letters by {@code contains} and the thread that writes
	 * reports, so it must not block.
	 * @param queue id of the queue
	 * @param part {@code payload}, {@code key}, {@code exception} for the exception
	 * message, or {@code header:} followed by the header name
	 * @param text the text
	 * @return the text to show
	 */
	String mask(String queue, String part, String text);

}
