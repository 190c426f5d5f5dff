package io.queuestarter.internal.engine.copies;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.Callback;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.Cluster;
import org.apache.kafka.common.PartitionInfo;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.header.internals.RecordHeaders;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.cluster.Compression;
import io.queuestarter.internal.base.cluster.CopyProducers;
import io.queuestarter.internal.base.context.RecordContext;
import io.queuestarter.internal.base.setting.TooLarge;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.engine.copies.Destination.Kind;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.delivery.range.PartitionTasks;
import io.queuestarter.internal.engine.delivery.range.Progress;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.ledger.AckedSet;
import io.queuestarter.internal.engine.ledger.AckedSetCodec;
import io.queuestarter.internal.engine.ledger.OffsetRanges;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.LogLines;

/**
 * A {@link KafkaCopyWriter} in manual time, whose writes the test answers. Its retry
 * delay grows from 1 to 30 seconds. The records are from {@code orders-1}, and have their
 * offset as key. <em>Not thread-safe.</em>
 */
final class CopyRig implements CopyProducers, TimeSource {

	static final Destination DLQ = new Destination(Kind.DEAD_LETTER, "orders-dlq");

	static final Destination SIDE = new Destination(Kind.SIDE, "orders-billing-retry", 1, 0);

	static final Destination SCHEDULE = new Destination(Kind.SCHEDULED, "orders-billing-retry-scheduled");

	static final Destination LANE = new Destination(Kind.FORWARD, "orders-test");

	static final Failure NACK = new Failure(DeadLetterReason.NACK, 1, brief(new IllegalStateException("Declined")));

	static final long TIMESTAMP = 1234;

	final List<Write> writes = new ArrayList<>();

	/** The records that got a slot on this instance. */
	final List<Delivery> ranHere = new ArrayList<>();

	final List<String> checkedTopics = new ArrayList<>();

	/** The topics that the queue was told to read. */
	final List<String> announcedTopics = new ArrayList<>();

	/** Runs inside the producer, after it has accepted a record. */
	Consumer<Write> onSend = (write) -> {
	};

	CopyTopics topics = CopyTopics.NONE;

	@Nullable Destination fallback = DLQ;

	TooLarge onTooLarge = TooLarge.HOLD;

	boolean hasExceptionDetails = true;

	boolean hasOutage;

	/** Whether the producers can avoid the cause of a failure in the next write. */
	boolean avoidsFailure;

	int replacedProducers;

	/** How far this host's time of day is ahead of the brokers'. */
	Duration skew = Duration.ZERO;

	private final ManualClock clock = new ManualClock();

	private final ManualTimer timer = new ManualTimer(this.clock);

	private final Dispatcher<Delivery> dispatcher = new Dispatcher<>(10, 0, Runnable::run,
			(task, slot) -> this.ranHere.add(task), () -> {
			});

	final PartitionRange source = range("orders", TopicRole.source("orders"));

	private @Nullable KafkaCopyWriter writer;

	private long nextOffset;

	CopyRig() {
		// At zero, a sum of two times would equal their difference.
		this.clock.advance(Duration.ofHours(1));
	}

	/** The writer. The first call fixes its settings. */
	KafkaCopyWriter writer() {
		if (this.writer == null) {
			this.writer = new KafkaCopyWriter(settings(), () -> this, (source, topic, kind) -> {
				this.checkedTopics.add(topic);
				this.topics.ensure(source, topic, kind);
			}, this, QueueThreads.SHARED, this.timer);
		}
		return this.writer;
	}

	CopySettings settings() {
		return new CopySettings("billing", "group", (delivery) -> this.fallback, this.announcedTopics::add,
				this.onTooLarge, this.hasExceptionDetails, Duration.ofSeconds(1), Duration.ofSeconds(30));
	}

	/** The next record of the source topic, ready to be copied. */
	Delivery poll() {
		return poll(10);
	}

	Delivery poll(int bytes) {
		long offset = this.nextOffset++;
		byte[] key = bytes(offset);
		return admit(this.source,
				new ConsumerRecord<>("orders", 1, offset, TIMESTAMP, TimestampType.CREATE_TIME, key.length, bytes, key,
						new byte[bytes], new RecordHeaders().add("tenant", bytes("blue")), Optional.empty()));
	}

	/** Acknowledges the last write, and reads that copy from its topic. */
	Delivery pollLastCopy(TopicRole role) {
		acknowledge(this.writes.size() - 1);
		return admit(range(last().topic(), role), last());
	}

	private static Delivery admit(PartitionRange range, ConsumerRecord<byte[], byte[]> record) {
		Delivery delivery = range.admit(record, RecordContext.DEFAULT, 0);
		delivery.move(DeliveryState.QUEUED, DeliveryState.COPYING);
		return delivery;
	}

	private PartitionRange range(String topic, TopicRole role) {
		Runnable nothing = () -> {
		};
		return new PartitionRange(new TopicPartition(topic, 1), role,
				new Progress(0, new AckedSet(OffsetRanges.EMPTY, 0), -1), 100, new AckedSetCodec(),
				PartitionTasks.of(this.dispatcher.open(0)), new ByteBudget(1 << 30, nothing),
				new ByteBudget(1 << 30, nothing), nothing);
	}

	Delivery deadLetter() {
		return publish(poll(), NACK, DLQ);
	}

	Delivery deadLetter(int bytes) {
		return publish(poll(bytes), NACK, DLQ);
	}

	/**
	 * Moves a record to the side topic. After the given time, it may run here instead.
	 */
	Delivery move(Delivery delivery, int seconds) {
		delivery.waits().noteWait(WaitReason.MOVE, nanoTime() + TimeUnit.SECONDS.toNanos(seconds));
		return publish(delivery, Failure.NONE, SIDE);
	}

	Delivery publish(Delivery delivery, Failure failure, Destination destination) {
		writer().publish(delivery, failure, destination);
		runWriter();
		return delivery;
	}

	void acknowledge(int write) {
		this.writes.get(write).callback().onCompletion(null, null);
		runWriter();
	}

	void fail(int write, Exception error) {
		this.writes.get(write).callback().onCompletion(null, brief(error));
		runWriter();
	}

	void failLast(Exception error) {
		fail(this.writes.size() - 1, error);
	}

	/** Refuses the last copy with each compression. */
	void refuseAsTooLarge() {
		for (Compression compression : Compression.values()) {
			failLast(new RecordTooLargeException("Too large with " + compression));
		}
	}

	/** Lets the producer throw once, after it has accepted the record. */
	void throwOnNextSend(RuntimeException error) {
		int next = this.writes.size() + 1;
		this.onSend = (write) -> {
			if (this.writes.size() == next) {
				throw brief(error);
			}
		};
	}

	/** Refuses one record with an error that throws when it is logged. */
	void refuseWithBrokenError(int offset) {
		this.onSend = (write) -> {
			if (write.offset() == offset) {
				throw new BrokenMessageException();
			}
		};
	}

	void runWriter() {
		this.timer.runDue();
	}

	void advanceSeconds(int seconds) {
		for (int second = 0; second < seconds; second++) {
			this.clock.advance(Duration.ofSeconds(1));
			runWriter();
		}
	}

	boolean hasScheduledTasks() {
		return !this.timer.delaysNanos().isEmpty();
	}

	/** The source offset of each write, whatever its answer was. */
	List<Integer> sentOffsets() {
		return this.writes.stream().map(Write::offset).toList();
	}

	/** The last copy, as a consumer would read it. */
	ConsumerRecord<byte[], byte[]> last() {
		ProducerRecord<byte[], byte[]> copy = this.writes.get(this.writes.size() - 1).record();
		return new ConsumerRecord<>(copy.topic(), Objects.requireNonNullElse(copy.partition(), 0), 77, copy.timestamp(),
				TimestampType.CREATE_TIME, -1, -1, copy.key(), copy.value(), copy.headers(), Optional.empty());
	}

	/** The headers of the last copy as text; the last one of each name. */
	Map<String, String> lastHeaders() {
		Map<String, String> texts = new HashMap<>();
		last().headers()
			.forEach((header) -> texts.put(header.key(), new String(header.value(), StandardCharsets.UTF_8)));
		return texts;
	}

	@Override
	public Producer<byte[], byte[]> of(String topic, Compression compression) {
		return new MockProducer<>(Cluster.empty(), false, null, new ByteArraySerializer(), new ByteArraySerializer()) {

			@Override
			public Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record, Callback callback) {
				Write write = new Write(record, compression, callback);
				CopyRig.this.writes.add(write);
				CopyRig.this.onSend.accept(write);
				return new CompletableFuture<>();
			}

			@Override
			public List<PartitionInfo> partitionsFor(String name) {
				return IntStream.range(0, 16)
					.mapToObj((number) -> new PartitionInfo(name, number, null, null, null))
					.toList();
			}

		};
	}

	@Override
	public boolean onWriteFailure(String topic, Throwable error) {
		return this.avoidsFailure;
	}

	@Override
	public boolean hasOutage(String topic) {
		return this.hasOutage;
	}

	@Override
	public void reset() {
		this.replacedProducers++;
	}

	@Override
	public long nanoTime() {
		return this.clock.nanoTime();
	}

	@Override
	public Instant now() {
		return this.clock.now().plus(this.skew);
	}

	@Override
	public Duration skew() {
		return this.skew;
	}

	static LogLines log() {
		return LogLines.of(KafkaCopyWriter.class.getName(), Level.WARN).withoutEarlierThreads();
	}

	static byte[] bytes(Object text) {
		return text.toString().getBytes(StandardCharsets.UTF_8);
	}

	/** Removes the stack trace, because logging it takes longer than a test. */
	static <T extends Throwable> T brief(T error) {
		error.setStackTrace(new StackTraceElement[0]);
		return error;
	}

	record Write(ProducerRecord<byte[], byte[]> record, Compression compression, Callback callback) {

		int offset() {
			return Integer.parseInt(new String(this.record.key(), StandardCharsets.UTF_8));
		}

	}

	private static final class BrokenMessageException extends RecordTooLargeException {

		private static final long serialVersionUID = 1;

		@Override
		public String getMessage() {
			throw new IllegalStateException("No message");
		}

	}

}
