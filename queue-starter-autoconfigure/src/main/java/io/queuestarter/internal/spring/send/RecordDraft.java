package io.queuestarter.internal.spring.send;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Stream;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueSchedule;
import io.queuestarter.QueueTemplate.Draft;
import io.queuestarter.internal.base.clock.TimeSource;

/**
 * The builder that {@code QueueTemplate.to} returns: a record that still lacks its
 * payload. <em>Immutable.</em>
 *
 * @param sender sends the record
 * @param key its key, or {@code null}
 * @param time supplies its due time, so that a delay counts from the send; {@code null}
 * if it is not scheduled
 */
record RecordDraft(Sender sender, String topic, @Nullable String key, @Nullable Supplier<Instant> time,
		List<Header> headers) implements Draft {

	@Override
	public Draft key(String newKey) {
		return new RecordDraft(this.sender, this.topic, newKey, this.time, this.headers);
	}

	@Override
	public Draft at(Instant due) {
		Objects.requireNonNull(due, "'time' must not be null");
		return new RecordDraft(this.sender, this.topic, this.key, () -> due, this.headers);
	}

	@Override
	public Draft after(Duration delay) {
		Objects.requireNonNull(delay, "'delay' must not be null");
		return new RecordDraft(this.sender, this.topic, this.key, () -> TimeSource.SYSTEM.now().plus(delay),
				this.headers);
	}

	@Override
	public Draft lane(String lane) {
		Header header = this.sender.lanes().of(this.topic, lane);
		return with(this.headers.stream().filter((other) -> !other.key().equals(header.key())), header);
	}

	@Override
	public Draft header(String name, String value) {
		return with(this.headers.stream(), new RecordHeader(name, value.getBytes(StandardCharsets.UTF_8)));
	}

	private Draft with(Stream<Header> kept, Header added) {
		return new RecordDraft(this.sender, this.topic, this.key, this.time,
				Stream.concat(kept, Stream.of(added)).toList());
	}

	@Override
	@SuppressWarnings("NullAway") // Kafka's types do not say that key and value are
									// optional.
	public CompletableFuture<RecordMetadata> send(@Nullable Object payload) {
		ProducerRecord<String, Object> record = new ProducerRecord<>(this.topic, null, this.key, payload, this.headers);
		return this.sender.send((this.time != null) ? QueueSchedule.at(this.time.get(), record) : record);
	}

}
