package io.queuestarter.internal.control.browse.resolved;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.DescribeConfigsResult;
import org.apache.kafka.clients.admin.DescribeTopicsResult;
import org.apache.kafka.clients.admin.ListOffsetsOptions;
import org.apache.kafka.clients.admin.ListOffsetsResult;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.MockConsumer;
import org.apache.kafka.clients.consumer.OffsetResetStrategy;
import org.apache.kafka.clients.producer.MockProducer;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.TopicPartitionInfo;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.config.ConfigResource;

import io.queuestarter.internal.base.cluster.ClientFactory;
import io.queuestarter.internal.base.cluster.Clusters;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.internal.control.browse.scan.LetterSource;
import io.queuestarter.internal.control.browse.scan.ReadAccess;
import io.queuestarter.test.ManualClock;

/**
 * A cluster with one dead-letter topic of two partitions. Each has {@link #LETTERS}
 * letters, but readers get only the records that were appended after those.
 */
@SuppressWarnings({ "deprecation", "unchecked" })
public final class FakeLetterTopic extends ClientFactory {

	public static final TopicPartition FIRST = new TopicPartition("trips-dlq", 0);

	public static final TopicPartition SECOND = new TopicPartition("trips-dlq", 1);

	public static final long LETTERS = 10_000_000;

	public final List<ConsumerRecord<byte[], byte[]>> appended = new ArrayList<>();

	/** The answers to the next sends, which append nothing. */
	public final Deque<Future<RecordMetadata>> failedSends = new ArrayDeque<>();

	public Uuid id = new Uuid(1, 1);

	public long startOffset;

	public long openTransactionOffset = Long.MAX_VALUE;

	public int openClients;

	boolean answersFetches = true;

	private final ManualClock clock;

	public FakeLetterTopic(ManualClock clock) {
		super(QueueThreads.SHARED, clock);
		this.clock = clock;
	}

	public LetterSource source() {
		KafkaCluster cluster = new Clusters(Map::of, Map::of, this).of(Map.of());
		return new LetterSource(new ReadAccess(cluster, IsolationLevel.READ_COMMITTED), Set.of(FIRST.topic()),
				"billing", "billing", "trips"::equals);
	}

	RecordMetadata append(ProducerRecord<byte[], byte[]> sent) {
		TopicPartition partition = new TopicPartition(sent.topic(), sent.partition());
		ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>(sent.topic(), sent.partition(),
				end(partition, IsolationLevel.READ_UNCOMMITTED), sent.key(), sent.value());
		sent.headers().forEach(record.headers()::add);
		this.appended.add(record);
		return new RecordMetadata(partition, record.offset(), 0, 0, -1, -1);
	}

	private Stream<ConsumerRecord<byte[], byte[]>> records(TopicPartition partition) {
		return this.appended.stream().filter((record) -> record.partition() == partition.partition());
	}

	private static DescribeConfigsResult withoutSettings(Collection<ConfigResource> topics) {
		return new DescribeConfigsResult(topics.stream()
			.collect(Collectors.toMap((topic) -> topic,
					(topic) -> KafkaFuture.completedFuture(new Config(List.of()))))) {
		};
	}

	private long end(TopicPartition partition, IsolationLevel isolation) {
		long end = LETTERS + records(partition).count();
		return (isolation != IsolationLevel.READ_COMMITTED) ? end : Math.min(end, this.openTransactionOffset);
	}

	@Override
	protected Admin admin(Map<String, Object> properties) {
		InvocationHandler admin = (proxy, method, args) -> switch (method.getName()) {
			case "describeTopics" -> describe();
			case "listOffsets" -> offsets((Map<TopicPartition, OffsetSpec>) args[0], (ListOffsetsOptions) args[1]);
			case "describeConfigs" -> withoutSettings((Collection<ConfigResource>) args[0]);
			default -> throw new UnsupportedOperationException(method.getName());
		};
		return (Admin) Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] { Admin.class }, admin);
	}

	private DescribeTopicsResult describe() {
		List<TopicPartitionInfo> partitions = Stream.of(0, 1)
			.map((number) -> new TopicPartitionInfo(number, Node.noNode(), List.of(), List.of()))
			.toList();
		TopicDescription topic = new TopicDescription(FIRST.topic(), false, partitions,
				Set.of(AclOperation.READ, AclOperation.WRITE), this.id);
		return new DescribeTopicsResult(null, Map.of(topic.name(), KafkaFuture.completedFuture(topic))) {
		};
	}

	private ListOffsetsResult offsets(Map<TopicPartition, OffsetSpec> specs, ListOffsetsOptions options) {
		Map<TopicPartition, KafkaFuture<ListOffsetsResult.ListOffsetsResultInfo>> answers = new HashMap<>();
		specs.forEach((partition, spec) -> {
			long offset = (spec instanceof OffsetSpec.EarliestSpec) ? this.startOffset
					: end(partition, options.isolationLevel());
			answers.put(partition, KafkaFuture
				.completedFuture(new ListOffsetsResult.ListOffsetsResultInfo(offset, -1, Optional.empty())));
		});
		return new ListOffsetsResult(answers);
	}

	@Override
	protected Consumer<byte[], byte[]> consumer(Map<String, Object> properties) {
		this.openClients++;
		return new Reader(
				IsolationLevel.valueOf(properties.get("isolation.level").toString().toUpperCase(Locale.ROOT)));
	}

	@Override
	protected Producer<byte[], byte[]> producer(Map<String, Object> properties) {
		this.openClients++;
		return new Writer();
	}

	private final class Reader extends MockConsumer<byte[], byte[]> {

		private final IsolationLevel isolation;

		Reader(IsolationLevel isolation) {
			super(OffsetResetStrategy.EARLIEST);
			this.isolation = isolation;
		}

		@Override
		public ConsumerRecords<byte[], byte[]> poll(Duration timeout) {
			FakeLetterTopic.this.clock.advance(timeout);
			if (FakeLetterTopic.this.answersFetches) {
				assignment().forEach(this::fetch);
			}
			return super.poll(timeout);
		}

		private void fetch(TopicPartition partition) {
			if (position(partition) < LETTERS) {
				seek(partition, LETTERS);
			}
			long from = Math.max(position(partition), FakeLetterTopic.this.startOffset);
			long end = end(partition, this.isolation);
			records(partition).filter((record) -> record.offset() >= from && record.offset() < end)
				.forEach(this::addRecord);
		}

		@Override
		public void close(Duration timeout) {
			FakeLetterTopic.this.openClients--;
		}

	}

	private final class Writer extends MockProducer<byte[], byte[]> {

		@Override
		public Future<RecordMetadata> send(ProducerRecord<byte[], byte[]> record) {
			Future<RecordMetadata> failed = FakeLetterTopic.this.failedSends.poll();
			return (failed != null) ? failed : CompletableFuture.completedFuture(append(record));
		}

		@Override
		public void close(Duration timeout) {
			FakeLetterTopic.this.openClients--;
		}

	}

}
