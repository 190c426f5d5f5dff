package io.queuestarter.internal.spring.outbox;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.jspecify.annotations.Nullable;
import org.springframework.util.StringUtils;

import io.queuestarter.QueueOutbox;
import io.queuestarter.internal.base.log.Text;

/**
 * The builder that {@code QueueOutbox.to} returns: a record that still lacks its payload.
 * <em>Immutable.</em>
 *
 * @param outbox stores the record
 * @param key its key, or {@code null}
 * @param name the name by which it can be replaced or cancelled, or {@code null}
 * @param due when it is to be sent, or {@code null} for at once
 */
record OutboxDraft(Outbox outbox, String topic, @Nullable String key, @Nullable String name,
		OutboxStore.@Nullable Due due, List<Header> headers) implements QueueOutbox.Draft {

	private static final int MAX_NAME_LENGTH = 255;

	/** Limits due times and delays, so that sums of milliseconds cannot overflow. */
	private static final Duration MAX_TIME = Duration.ofDays(365L * 10_000);

	@Override
	public QueueOutbox.Draft key(String newKey) {
		return new OutboxDraft(this.outbox, this.topic, newKey, this.name, this.due, this.headers);
	}

	@Override
	public QueueOutbox.Draft name(String newName) {
		if (!StringUtils.hasText(newName) || newName.length() > MAX_NAME_LENGTH || newName.indexOf(0) >= 0) {
			throw new IllegalArgumentException("The name of a record for '" + this.topic + "' is '"
					+ Text.printable(StringUtils.truncate(String.valueOf(newName))) + "'; use a text of 1 to "
					+ MAX_NAME_LENGTH + " characters, without NUL");
		}
		return new OutboxDraft(this.outbox, this.topic, this.key, newName, this.due, this.headers);
	}

	@Override
	public QueueOutbox.Draft at(Instant time) {
		return dueIn(Duration.between(Instant.EPOCH, Objects.requireNonNull(time, "'time' must not be null")), false,
				time);
	}

	@Override
	public QueueOutbox.Draft after(Duration delay) {
		return dueIn(Objects.requireNonNull(delay, "'delay' must not be null"), true, delay);
	}

	/**
	 * Sets the due time, rounded up to milliseconds.
	 * @param time a delay, or the time since 1970
	 * @param given the caller's argument, for the error message
	 */
	private QueueOutbox.Draft dueIn(Duration time, boolean isDelay, Object given) {
		if (time.compareTo(MAX_TIME) > 0) {
			throw new IllegalArgumentException("The time of a record for '" + this.topic + "' is " + given
					+ ", thousands of years ahead; check its unit");
		}
		long millis = time.isNegative() ? 0 : time.plusNanos(999_999).toMillis();
		return new OutboxDraft(this.outbox, this.topic, this.key, this.name, new OutboxStore.Due(millis, isDelay),
				this.headers);
	}

	@Override
	public QueueOutbox.Draft lane(String lane) {
		Header header = this.outbox.lanes().of(this.topic, lane);
		return with(this.headers.stream().filter((other) -> !other.key().equals(header.key())), header);
	}

	@Override
	public QueueOutbox.Draft header(String headerName, String value) {
		return with(this.headers.stream(), new RecordHeader(headerName, value.getBytes(StandardCharsets.UTF_8)));
	}

	private QueueOutbox.Draft with(Stream<Header> kept, Header added) {
		return new OutboxDraft(this.outbox, this.topic, this.key, this.name, this.due,
				Stream.concat(kept, Stream.of(added)).toList());
	}

	@Override
	public void send(@Nullable Object payload) {
		this.outbox.send(this, payload);
	}

	@Override
	public boolean cancel() {
		return this.outbox.cancel(this);
	}

}
