package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.serialization.ByteArrayDeserializer;
import org.springframework.kafka.core.DefaultKafkaProducerFactory;
import org.springframework.kafka.listener.ConsumerAwareRebalanceListener;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.consumer.ConsumerGate;
import io.queuestarter.consumer.ConsumerSignal;
import io.queuestarter.consumer.IntakeListener;
import io.queuestarter.delivery.HandlerCall;
import io.queuestarter.handler.BatchHandlerRunner;
import io.queuestarter.handler.HandlerRunner;
import io.queuestarter.handler.PartDecoder;
import io.queuestarter.handler.RecordDecoder;
import io.queuestarter.handler.Surroundings;
import io.queuestarter.jobs.Merge;
import io.queuestarter.queue.ManualRuntime;
import io.queuestarter.queue.Queue;
import io.queuestarter.queue.QueueControls;
import io.queuestarter.queue.QueueEngine;
import io.queuestarter.queue.QueueRuntime;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.RunningContainer;
import io.queuestarter.waiting.SideTopics;

/**
 * One instance of the application: a real queue, whose threads are steps of the
 * simulation.
 */
final class Instance {

	private static final MessageListenerContainer CONTAINER = RunningContainer.of(World.TOPIC);

	private static final int MOST_POLLS = 20;

	final ManualTimer timer;

	final Queue queue;

	final Handler handler;

	final FakeConsumer member;

	final List<Merge> merges = new ArrayList<>();

	boolean isGone;

	private final World world;

	/** Whether a worker runs before the thread that wakes it continues. */
	boolean workersPreempt;

	private final Deque<Runnable> workers = new ArrayDeque<>();

	private final Consumer<byte[], byte[]> consumer;

	Instance(World world) {
		this.world = world;
		this.timer = new ManualTimer(world.clock);
		this.handler = new Handler(world, this);
		this.member = new FakeConsumer(world.kafka);
		this.member.blocks = (time) -> LongStream.rangeClosed(0, time.toMillis() / world.step)
			.forEach((step) -> world.work());
		Producer<byte[], byte[]> producer = world.kafka.producer(this.member,
				(copy) -> world.rules.accounts.written(world.tripOf(copy), this));
		QueueRuntime runtime = ManualRuntime.of(world, this.timer, this::execute,
				new DefaultKafkaProducerFactory<>(Map.of()) {

					@Override
					public Producer<byte[], byte[]> createProducer() {
						return producer;
					}

				});
		this.queue = new Queue(world.settings, World.GROUP, world.sources, Map.of(), runtime);
		this.queue.engines().forEach(this::bind);
		this.queue.bind(CONTAINER, 1);
		this.queue.longestSilence(Duration.ofMillis(World.SESSION_MILLIS * 4 / 5));
		this.queue.starting();
		QueueControls.follow(this.queue, world.pauses);
		Consumer<byte[], byte[]> kafka = this.member.proxy();
		this.consumer = new ConsumerGate(kafka,
				this.queue.add(kafka, (purpose) -> world.kafka.reader(), new Signal(), false))
			.proxy();
		QueueControls.sideTopics(this.queue).onChange(() -> this.timer.execute(this::survey));
		survey();
		this.consumer.subscribe(world.sources, new ConsumerAwareRebalanceListener() {
		});
	}

	private void bind(QueueEngine engine) {
		PartDecoder bytes = PartDecoder.single("value", new ByteArrayDeserializer());
		RecordDecoder decoder = new RecordDecoder(bytes, bytes);
		Consumer<?, ?> none = this.member.proxy();
		if (engine.settings().properties().batch() != null) {
			engine.runners()
				.bind(new BatchHandlerRunner(decoder,
						(records, call, unused) -> this.handler.handle(records, (HandlerCall) call), none,
						engine.opener(), Surroundings.NONE));
		}
		else {
			engine.runners()
				.bind(new HandlerRunner(decoder,
						(record, call, unused) -> this.handler.handle(List.of(record), (HandlerCall) call), none,
						engine.opener(), Surroundings.NONE));
		}
	}

	/** What the queue's background check finds out about its topics. */
	void survey() {
		FakeKafka kafka = this.world.kafka;
		SideTopics topics = QueueControls.sideTopics(this.queue);
		for (String source : this.world.sources) {
			topics.ready(source, kafka.partitions(topics.nameFor(source)).size());
			topics.allFor(source).filter((topic) -> !kafka.isEmpty(topic)).forEach(topics::read);
		}
		topics.place((topic) -> kafka.partitions(topic).size(), Set.of());
	}

	/** The consumer thread polls until it gets nothing. */
	void poll() {
		this.merges.forEach(Merge::proceed);
		this.merges.removeIf(Merge::isOver);
		boolean isBusy = true;
		for (int round = 0; round < MOST_POLLS && isBusy; round++) {
			ConsumerRecords<byte[], byte[]> records = this.consumer.poll(Duration.ZERO);
			if (!records.isEmpty()) {
				new IntakeListener().onMessage(records, null, this.consumer);
			}
			isBusy = work() || !records.isEmpty();
		}
	}

	private void execute(Runnable worker) {
		if (this.workersPreempt) {
			worker.run();
		}
		else {
			this.workers.add(worker);
		}
	}

	/** All other threads do what is due. Returns whether a worker ran. */
	boolean work() {
		this.timer.runDue();
		boolean hasWorked = !this.workers.isEmpty();
		while (!this.workers.isEmpty()) {
			this.workers.remove().run();
			this.timer.runDue();
		}
		return hasWorked;
	}

	void stop() {
		this.member.isDraining = true;
		this.consumer.close();
	}

	long sourcePartitions() {
		return this.queue.partitions()
			.stream()
			.filter((view) -> this.queue.topics().isSource(view.partition().topic()))
			.count();
	}

	/** While the consumer thread drains, time passes for all other threads. */
	private final class Signal extends ConsumerSignal {

		@Override
		protected void await(long nanos) {
			if (Instance.this.member.isDraining) {
				Instance.this.world.work();
			}
		}

	}

}
