package io.queuestarter.internal.engine.handler.decode;

import java.util.Collection;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;
import org.springframework.messaging.MessageHeaders;

/**
 * Message headers that are created on first access, because most handlers only use the
 * payload. <em>Thread-safe.</em>
 * <p>
 * They equal other headers with the same content. The reverse does not hold: {@code
 * equals} of a plain {@link MessageHeaders} returns {@code false} for these.
 */
final class OnDemandHeaders extends MessageHeaders {

	private static final long serialVersionUID = 1L;

	private static final Long NO_TIMESTAMP = -1L;

	/**
	 * Volatile; a supplier of the headers, or the headers. Concurrent first reads may
	 * create the headers twice, with the same content.
	 */
	private transient volatile Object state;

	/** Volatile; set before the handler gets these headers. */
	private transient volatile @Nullable AcknowledgmentHeader withheld;

	OnDemandHeaders(Supplier<MessageHeaders> source) {
		super(null, ID_VALUE_NONE, NO_TIMESTAMP);
		this.state = source;
	}

	/** Leaves the acknowledgment out. That costs nothing unless the headers are read. */
	void withhold(AcknowledgmentHeader header) {
		this.withheld = header;
		if (this.state instanceof MessageHeaders made) {
			this.state = AcknowledgmentHeader.without(made);
		}
	}

	private void noteLookup(Object key) {
		AcknowledgmentHeader header = this.withheld;
		if (header != null) {
			header.noteLookup(key);
		}
	}

	private MessageHeaders delegate() {
		Object current = this.state;
		if (current instanceof Supplier<?> source) {
			MessageHeaders made = (MessageHeaders) source.get();
			current = (this.withheld != null) ? AcknowledgmentHeader.without(made) : made;
			this.state = current;
		}
		return (MessageHeaders) current;
	}

	@Override
	protected Map<String, Object> getRawHeaders() {
		return delegate();
	}

	@Override
	public @Nullable Object get(Object key) {
		noteLookup(key);
		return delegate().get(key);
	}

	@Override
	public <T> @Nullable T get(Object key, Class<T> type) {
		noteLookup(key);
		return delegate().get(key, type);
	}

	@Override
	public boolean containsKey(Object key) {
		return delegate().containsKey(key);
	}

	@Override
	public boolean containsValue(Object value) {
		return delegate().containsValue(value);
	}

	@Override
	public Set<Map.Entry<String, Object>> entrySet() {
		return delegate().entrySet();
	}

	@Override
	public Set<String> keySet() {
		return delegate().keySet();
	}

	@Override
	public Collection<Object> values() {
		return delegate().values();
	}

	@Override
	public int size() {
		return delegate().size();
	}

	@Override
	public boolean isEmpty() {
		return delegate().isEmpty();
	}

	@Override
	public boolean equals(@Nullable Object other) {
		return delegate().equals((other instanceof OnDemandHeaders headers) ? headers.delegate() : other);
	}

	@Override
	public int hashCode() {
		return delegate().hashCode();
	}

	@Override
	public String toString() {
		return delegate().toString();
	}

	/** Serialized as plain message headers. */
	private Object writeReplace() {
		return delegate();
	}

}
