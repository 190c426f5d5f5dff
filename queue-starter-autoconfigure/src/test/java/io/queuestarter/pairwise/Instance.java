package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.common.KafkaException;
import org.springframework.kafka.listener.ConsumerAwareRebalanceListener;
import org.springframework.kafka.listener.MessageListenerContainer;

import io.queuestarter.internal.base.cluster.ConsumerOverrides;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.base.repeatable.Randomness;
import io.queuestarter.internal.control.QueueControl;
import io.queuestarter.internal.control.Queues;
import io.queuestarter.internal.control.browse.DeadLetterBrowser;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.browse.search.ContentReader;
import io.queuestarter.internal.control.browse.search.LetterFilter;
import io.queuestarter.internal.control.browse.search.SearchSettings;
import io.queuestarter.internal.control.commands.Commands;
import io.queuestarter.internal.control.jobs.DeadLetterJobs;
import io.queuestarter.internal.control.jobs.model.MergeRules;
import io.queuestarter.internal.control.jobs.move.Merge;
import io.queuestarter.internal.control.renewal.CommitRenewal;
import io.queuestarter.internal.engine.consumer.ConsumerProxyHandler;
import io.queuestarter.internal.engine.consumer.IntakeListener;
import io.queuestarter.internal.engine.consumer.QueueConsumer;
import io.queuestarter.internal.engine.consumer.client.ConsumerSignal;
import io.queuestarter.internal.engine.delivery.attempt.HandlerCall;
import io.queuestarter.internal.engine.delivery.headers.Origin;
import io.queuestarter.internal.engine.handler.BatchHandlerRunner;
import io.queuestarter.internal.engine.handler.HandlerRunner;
import io.queuestarter.internal.engine.handler.decode.PartDecoder;
import io.queuestarter.internal.engine.handler.decode.RecordDecoder;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.limits.HeapShares;
import io.queuestarter.internal.engine.queue.runtime.ManualRuntime;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.spring.background.BackgroundTasks;
import io.queuestarter.internal.view.observe.DeadLetterWatch;
import io.queuestarter.internal.view.observe.Doctor;
import io.queuestarter.internal.view.observe.DoctorSettings;
import io.queuestarter.internal.view.report.Reports;
import io.queuestarter.internal.view.report.status.Application;
import io.queuestarter.internal.view.report.status.MessagePolicy;
import io.queuestarter.internal.view.report.verdict.GroupSummary;
import io.queuestarter.internal.view.search.Hit;
import io.queuestarter.internal.view.search.Query;
import io.queuestarter.internal.view.search.RecordOutcome;
import io.queuestarter.internal.view.search.RecordOutcomes;
import io.queuestarter.internal.view.search.RecordSearch;
import io.queuestarter.internal.view.search.RecordStatus;
import io.queuestarter.test.ManualTimer;
import io.queuestarter.testkit.Environments;
import io.queuestarter.testkit.RunningContainer;

/**
 * One instance of the application: a real queue with its control, whose threads are steps
 * of the simulation.
 */
final class Instance {

	private static final MessageListenerContainer CONTAINER = RunningContainer.of(World.TOPIC);

	private static final int MOST_POLLS = 20;

	private static final DoctorSettings DOCTOR = new DoctorSettings(Duration.ofSeconds(30), 0.75, Duration.ofMinutes(1),
			Duration.ofMinutes(5));

	private static final SearchSettings SEARCH = new SearchSettings(10_000, Duration.ofSeconds(10), 20);

	final ManualTimer timer;

	final HostClock clock;

	final FakeClients clients;

	final FakeHeap heap;

	/** Number of Kafka consumers that it has had as members. */
	int consumers;

	/** Waits of the consumer thread in the current poll. */
	private int waits;

	final Queue queue;

	final Commands commands;

	/** Null unless the world has reports. */
	Doctor doctor;

	Reports reports;

	DeadLetterBrowser browser;

	/** Until then it may not know the latest commands. */
	long learnsUntil = -1;

	final Handler handler;

	final FakeConsumer member;

	final List<Merge> merges = new ArrayList<>();

	boolean isGone;

	private boolean isStopping;

	private final World world;

	private final String name;

	/** Whether a worker runs before the thread that wakes it continues. */
	boolean workersPreempt;

	private final Deque<Runnable> workers = new ArrayDeque<>();

	final Queues queues = new Queues();

	private final QueueRuntime runtime;

	private final SlowDecoding decoding;

	private Consumer<byte[], byte[]> consumer;

	Instance(World world) {
		this.world = world;
		this.name = world.nextInstanceName();
		this.timer = new ManualTimer(world.clock);
		this.clock = new HostClock(world);
		this.handler = new Handler(world, this);
		this.decoding = new SlowDecoding(world, this);
		this.member = new FakeConsumer(world.kafka);
		this.member.afterHandover = () -> world.rules.accounts.gaveUpPartitions(this.member);
		this.member.blocks = (time) -> LongStream.rangeClosed(0, time.toMillis() / world.step)
			.forEach((step) -> world.work());
		this.clients = new FakeClients(world.kafka, this.clock, () -> this.member.isCutOff || this.member.isDead);
		this.clients.randomness = new Randomness(world.random.split());
		this.clients.onCopy = (copy) -> world.rules.accounts.written(world.tripOf(copy), this);
		this.heap = new FakeHeap(world.applicationBytes);
		HeapShares shares = new HeapShares(Long.MAX_VALUE, this.heap);
		shares.pushQueues(LongStream.range(0, world.otherQueues).mapToObj((number) -> "other-" + number).toList());
		this.runtime = new ManualRuntime(this.clients, this.timer, this::execute, world.circuitKey) {
			@Override
			public HeapShares shares() {
				return shares;
			}

		};
		this.runtime.setTenantRate(() -> world.tenantRate);
		this.queue = this.queues.prepare(new Queue(world.settings, World.GROUP, world.sources,
				new ConsumerOverrides(null, Map.of()), this.runtime));
		this.commands = QueueControl.of(this.queue).commands();
	}

	Instance start() {
		BackgroundTasks tasks = new BackgroundTasks(this.runtime);
		tasks.startControl(this.queues, new CommitRenewal(toString()));
		if (this.world.hasReports) {
			startView(tasks);
		}
		this.queue.engines().forEach(this::bind);
		this.queue.outcomes().onSuperseded((delivery) -> this.world.rules.superseding.superseded(delivery, this));
		this.queue.bind(CONTAINER, 1);
		this.queue.consumers()
			.sessionPolicy(new FakeSession(this.queue.settings().properties().takeoverTime() != null));
		this.queues.add(this.queue);
		this.queue.starting();
		this.consumer = new ConsumerProxyHandler(this::newConsumer).proxy();
		this.consumer.subscribe(this.world.sources, new ConsumerAwareRebalanceListener() {
		});
		return this;
	}

	private QueueConsumer newConsumer() {
		if (this.consumers > 0 && this.world.kafka.isUnresolvable) {
			throw new KafkaException("Failed to construct kafka consumer");
		}
		if (this.consumers++ > 0) {
			this.world.history.add(this + " has a new consumer");
			this.world.rules.regrouped();
		}
		this.waits = 0;
		this.member.isDraining = false;
		this.member.standsStill = this.clock.standstill();
		return this.queue.consumers()
			.add(this.member.proxy(), (purpose) -> this.world.kafka.reader(purpose.properties(null)), new Signal(),
					this.world.offsetReset);
	}

	private void startView(BackgroundTasks tasks) {
		this.browser = new DeadLetterBrowser((cluster) -> LetterScanner.open(cluster, this.world::nanoTime), SEARCH,
				this.world::nanoTime);
		DeadLetterWatch letters = new DeadLetterWatch(this.queues, this.browser, Duration.ofSeconds(30),
				Duration.ofDays(7), this.clock);
		DeadLetterJobs jobs = new DeadLetterJobs(KafkaCluster::newConsumer, toString(),
				new MergeRules(3, Duration.ofDays(1)), List.of(), this.clock);
		this.doctor = new Doctor(this.queues, DOCTOR, this.clock);
		this.reports = new Reports(this.queues, this.doctor, letters, jobs, this.runtime,
				new Application(null, null, null));
		this.reports.setMessagePolicy(new MessagePolicy(false, List.of()));
		this.reports.start();
		tasks.startView(this.doctor, letters, this.reports);
	}

	/** The queue on all instances, as this one shows it. */
	GroupSummary summary() {
		return GroupSummary.of(this.reports.of(this.queue), this.queue);
	}

	/** All steps of a search. */
	List<Hit> search(Query query) {
		List<Hit> hits = new ArrayList<>();
		String cursor = null;
		do {
			RecordSearch.Step step = RecordSearch.step(this.queue, query, cursor, this.reports, this.browser,
					new ContentReader(this.queue), (record) -> new Hit.Excerpts(null, null, null));
			hits.addAll(step.hits());
			cursor = step.cursor();
		}
		while (cursor != null);
		return hits;
	}

	/** What the search says about a record. */
	RecordOutcome outcomeOf(Trip trip) {
		Hit hit = search(new Query(LetterFilter.NONE, trip.source() + "@" + trip.offset, false, false)).get(0);
		return outcomes(Map.of(hit.origin(), hit.status().state())).getOrDefault(hit.origin(),
				RecordOutcome.UNFINISHED);
	}

	Map<Origin, RecordOutcome> outcomes(Map<Origin, RecordStatus.State> states) {
		return new RecordOutcomes(this.reports, this.browser).of(this.queue, states);
	}

	private void bind(LaneEngine engine) {
		PartDecoder bytes = this.decoding.decoder();
		RecordDecoder decoder = new RecordDecoder(bytes, bytes, false, true);
		Consumer<?, ?> none = this.member.proxy();
		if (engine.settings().properties().batch() != null) {
			BatchHandlerRunner runner = new BatchHandlerRunner(decoder,
					(records, call, unused) -> this.handler.handle(records, (HandlerCall) call), none, engine.opener(),
					Environments.PLAIN, engine.newBatchOrder());
			engine.bind(runner);
		}
		else {
			engine.bind(new HandlerRunner(decoder,
					(record, call, unused) -> this.handler.handle(List.of(record), (HandlerCall) call), none,
					engine.opener(), Environments.PLAIN));
		}
	}

	/** The consumer thread polls until it gets nothing. */
	void poll() {
		this.merges.forEach(Merge::proceed);
		this.merges.removeIf(Merge::isOver);
		boolean isBusy = true;
		for (int round = 0; round < MOST_POLLS && isBusy; round++) {
			ConsumerRecords<byte[], byte[]> records = pollOnce();
			if (!records.isEmpty()) {
				new IntakeListener().onMessage(records, null, this.consumer);
			}
			isBusy = work() || !records.isEmpty();
		}
		if (this.world.defersEarly && !this.isGone) {
			this.world.earlyDeferrals += EarlyDeferral.deferKeys(this.queue, this.world.kafka.metadataLimit);
		}
	}

	/** After the failures that a test has caused, the container polls again. */
	ConsumerRecords<byte[], byte[]> pollOnce() {
		this.waits = 0;
		try {
			return this.consumer.poll(Duration.ZERO);
		}
		catch (KafkaException ex) {
			if (!this.member.isBroken && !this.world.kafka.isUnresolvable) {
				throw ex;
			}
			return ConsumerRecords.empty();
		}
		finally {
			this.member.isDraining = false;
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
			this.decoding.run(this.workers.remove());
			this.timer.runDue();
		}
		return hasWorked;
	}

	void stop() {
		this.isStopping = true;
		this.member.isDraining = true;
		this.consumer.close();
		if (this.reports != null) {
			this.reports.close();
		}
	}

	long sourcePartitions() {
		return this.queue.partitions()
			.stream()
			.filter((view) -> this.queue.topics().isSource(view.partition().topic()))
			.count();
	}

	@Override
	public String toString() {
		return this.name;
	}

	/** While the consumer thread drains, time passes for all other threads. */
	private final class Signal extends ConsumerSignal {

		@Override
		public void await(long nanos) {
			// A poll waits twice at most, unless it gives up partitions.
			Instance.this.member.isDraining |= ++Instance.this.waits > 2;
			if (Instance.this.member.isDraining) {
				Instance.this.world.work();
				// concepts/rebalances.md, "Calls in an ordered queue".
				if (Instance.this.world.rules.calls.late().anyMatch((run) -> run.instance() == Instance.this)) {
					Instance.this.world.rules.regrouped();
				}
			}
			if (Instance.this.isStopping && !Instance.this.member.isMember()) {
				// The group goes on while this instance ends the calls that it has kept.
				List.copyOf(Instance.this.world.instances)
					.stream()
					.filter((other) -> !other.isStopping)
					.forEach(Instance::poll);
			}
		}

	}

}
