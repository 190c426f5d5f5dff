package io.queuestarter.internal.spring.inbox;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.springframework.kafka.listener.AcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.listener.BatchAcknowledgingConsumerAwareMessageListener;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;

import io.queuestarter.QueueInbox;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.delivery.attempt.AttemptResultListener;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.delivery.attempt.IdentityRule;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;

/** Calls handlers through an inbox, in place of the engine. */
final class InboxCalls {

	/** What the inbox has reported to the engine, such as "duplicate a". */
	final List<String> results = new CopyOnWriteArrayList<>();

	int attemptNumber = 1;

	int isolation = TransactionDefinition.ISOLATION_DEFAULT;

	InboxIds ids = new InboxIds(new IdentityRule("billing", IdentityRule.KEY), () -> true);

	private final PartitionRange range = Records
		.range(new Dispatcher<>(1, 0, Runnable::run, (task, slot) -> true, () -> {
		}));

	private final ManualClock clock = new ManualClock();

	private final Inbox inbox;

	private final Map<Integer, InboxHandler> handlers = new ConcurrentHashMap<>();

	InboxCalls(QueueInbox store, PlatformTransactionManager manager) {
		this.inbox = new Inbox(store, manager, List::of, this.clock);
	}

	static ConsumerRecord<byte[], byte[]> record(long offset, String key) {
		return new ConsumerRecord<>("orders", 0, offset, bytes(key), bytes("payment"));
	}

	String idOf(String key) {
		return this.ids.of(attempt(record(0, key))).get(0);
	}

	static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	void deliver(String key, Consumer<Attempt> handler) {
		deliver(record(0, key), handler);
	}

	void deliver(ConsumerRecord<byte[], byte[]> record, Consumer<Attempt> handler) {
		Attempt attempt = attempt(record);
		AcknowledgingConsumerAwareMessageListener<Object, Object> listener = (decoded, acknowledgment,
				consumer) -> handler.accept(attempt);
		lane().guard(listener).onMessage(decode(record), attempt, null);
	}

	void deliverBatch(Consumer<Object> forEachKey, String... keys) {
		deliverBatch(forEachKey,
				IntStream.range(0, keys.length).mapToObj((offset) -> record(offset, keys[offset])).toList());
	}

	void deliverBatch(Consumer<Object> forEachKey, List<ConsumerRecord<byte[], byte[]>> records) {
		BatchAcknowledgingConsumerAwareMessageListener<Object, Object> listener = (decoded, acknowledgment,
				consumer) -> {
			assertThat(decoded).isNotEmpty();
			decoded.forEach((record) -> forEachKey.accept(record.key()));
		};
		lane().guard(listener).onMessage(records.stream().map(InboxCalls::decode).toList(), batchCall(records), null);
	}

	private LaneInbox lane() {
		return new LaneInbox(this.inbox, this.ids, this.handlers.computeIfAbsent(this.isolation, InboxHandler::new),
				Attempt::failed);
	}

	private Acknowledgment batchCall(List<ConsumerRecord<byte[], byte[]>> records) {
		List<Attempt> attempts = new ArrayList<>(records.stream().map(this::attempt).toList());
		InvocationHandler call = (proxy, method, args) -> switch (method.getName()) {
			case "attempts" -> List.copyOf(attempts);
			case "omit" -> attempts.remove(args[0]);
			case "markUndone" -> this.results.add("undone");
			case "hasEndedWithoutSuccess" -> false;
			default -> throw new UnsupportedOperationException(method.getName());
		};
		return (Acknowledgment) proxy(call, HandlerCall.class, Acknowledgment.class);
	}

	private Attempt attempt(ConsumerRecord<byte[], byte[]> record) {
		InvocationHandler listener = (proxy, method, args) -> this.results
			.add(method.getName() + " " + decode(record).key());
		return new Attempt(new Delivery(this.range, record, RecordContext.DEFAULT, 0, 0), record, this.attemptNumber,
				(AttemptResultListener) proxy(listener, AttemptResultListener.class), 0, this.clock, 1, null);
	}

	private static ConsumerRecord<Object, Object> decode(ConsumerRecord<byte[], byte[]> record) {
		return new ConsumerRecord<>(record.topic(), 0, record.offset(),
				new String(record.key(), StandardCharsets.UTF_8), null);
	}

	private static Object proxy(InvocationHandler handler, Class<?>... types) {
		return Proxy.newProxyInstance(InboxCalls.class.getClassLoader(), types, handler);
	}

}
