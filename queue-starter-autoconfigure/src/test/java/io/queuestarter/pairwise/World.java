package io.queuestarter.pairwise;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.ProducerRecord;

import io.queuestarter.QueueCircuitKey;
import io.queuestarter.QueueSchedule;
import io.queuestarter.QueueTenantRate;
import io.queuestarter.autoconfigure.Settings;
import io.queuestarter.internal.base.clock.Backoff;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.control.browse.resolved.MergeNotes;
import io.queuestarter.internal.control.browse.scan.DeadLetter;
import io.queuestarter.internal.control.jobs.model.JobOptions;
import io.queuestarter.internal.control.jobs.move.Merge;
import io.queuestarter.internal.engine.consumer.host.OffsetReset;
import io.queuestarter.internal.engine.queue.settings.LaneSettings;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.setting.QueueProperties;
import io.queuestarter.test.ManualClock;
import io.queuestarter.test.ManualTimer;

/**
 * The instances of one queue, their cluster and their traffic, in one thread and in
 * simulated time. {@link Rules} watches every start of a handler.
 */
final class World implements TimeSource {

	static final String TOPIC = "trips";

	static final String GROUP = "billing";

	static final String SIDE = "trips-billing-retry";

	static final String REPORTS = "queue-reports-billing";

	/** Time after which the group notices a crash. */
	static final long SESSION_MILLIS = 3_000;

	final ManualClock clock = new ManualClock();

	final FakeKafka kafka = new FakeKafka(this);

	QueueSettings settings;

	final List<String> sources;

	final List<Instance> instances = new ArrayList<>();

	final List<Trip> trips = new ArrayList<>();

	/** Records in the order in which they were started. */
	final List<Trip> started = new ArrayList<>();

	/** Tenants whose service is down. */
	final Set<String> down = new HashSet<>();

	/** What a service throws while it is down. */
	Supplier<Exception> outage = () -> new IOException("Service is down");

	/** Tenants whose service does not answer. */
	final Set<String> hanging = new HashSet<>();

	/** By tenant, the time until which its service refuses all calls. */
	final Map<String, Long> busyUntil = new HashMap<>();

	/** Records whose slow decoding has not begun. */
	final Set<Trip> slowToDecode = new HashSet<>();

	/** Records whose blocking call has not begun. */
	final Set<Trip> slowToReturn = new HashSet<>();

	/** Wakes the workers that block, also if their instance has ended. */
	final ManualTimer blockedWorkers = new ManualTimer(this.clock);

	/**
	 * Whether a batch goes on after a failure, and throws a {@code QueueBatchException}.
	 */
	boolean namesAllFailures;

	/** Gives the exception with which a whole call fails at once, or null. */
	Function<List<Trip>, Exception> bulkFailure = (bulk) -> null;

	final History history = new History(this);

	final SplittableRandom random;

	final Rules rules = new Rules(this);

	final Operator operator = new Operator(this);

	final boolean hasReports;

	final int otherQueues;

	final QueueCircuitKey circuitKey;

	final QueueTenantRate tenantRate;

	/** Whether the rules are checked on the way, which is slow with large backlogs. */
	boolean isWatched = true;

	int crashes;

	/** Whether merges have the option {@code includeSuperseded}. */
	boolean mergesSuperseded;

	/** Whether a queue that can defer keys does so for every backlog. */
	boolean defersEarly;

	int earlyDeferrals;

	/** The heap that a new instance takes without any call. */
	long applicationBytes = 60 * FakeHeap.MB;

	/** Time at which the last call of minutes returns, even if it was cancelled. */
	long callsEnd;

	final Faults faults = new Faults(this);

	/** That of further consumers. */
	OffsetReset offsetReset = OffsetReset.BY_CLIENT;

	/** Milliseconds of one step. */
	long step = 100;

	private final long startMillis = this.clock.now().toEpochMilli();

	private final ManualTimer events = new ManualTimer(this.clock);

	/** Dead letters that the rules have not seen yet. */
	private final Deque<ConsumerRecord<byte[], byte[]>> newLetters = new ArrayDeque<>();

	private long looked;

	private long plannedUntil;

	private int instanceCount;

	/** The seed draws what the queue leaves to chance: retry delays and ids. */
	World(Setup setup, long seed) {
		this.random = new SplittableRandom(seed).split();
		this.settings = settings(setup);
		this.kafka.onCommit = (offsets) -> this.history.addDetail(() -> "commit " + new TreeMap<>(offsets.entrySet()
			.stream()
			.collect(Collectors.toMap((commit) -> commit.getKey().toString(), Map.Entry::getValue))));
		this.kafka.onAppend = this::appended;
		this.kafka.tier.blocks = this.clock::advance;
		this.sources = setup.topics;
		this.hasReports = setup.hasReports;
		this.otherQueues = setup.otherQueues;
		this.circuitKey = setup.circuitKey;
		this.tenantRate = setup.tenantRate;
		for (String source : this.sources) {
			this.kafka.create(source, setup.partitions);
			if (setup.hasNarrowSide) {
				this.kafka.create(source + "-billing-retry", 1);
			}
		}
		for (int count = 0; count < setup.instances; count++) {
			join();
		}
	}

	private QueueSettings settings(Setup setup) {
		return seeded(Settings.of(setup.keys, setup.keys.containsKey("batch.size")), setup.longestDelay, this.random);
	}

	/** The retry delays follow from the seed, too. */
	private static QueueSettings seeded(QueueSettings settings, Duration longest, SplittableRandom random) {
		LaneSettings lanes = settings.lanes();
		Map<String, QueueSettings> served = new LinkedHashMap<>();
		lanes.served().forEach((name, lane) -> served.put(name, seeded(lane, longest, random)));
		QueueProperties.Retry retry = settings.properties().retry();
		Backoff backoff = new Backoff(retry.initialInterval(), retry.multiplier(), longest, retry.jitter(),
				random::nextDouble);
		return settings
			.with(settings.outage(),
					new QueueSettings.Retry(settings.retry().rule(), backoff, settings.retry().sideTopic()))
			.with(new LaneSettings(lanes.rules(), lanes.defaultLane(), served, lanes.foreign(), lanes.forwardTopic()));
	}

	@Override
	public long nanoTime() {
		return this.clock.nanoTime();
	}

	/** Reading the time of day takes time, as it does on a machine. */
	@Override
	public Instant now() {
		this.clock.advance(Duration.ofNanos(1_000));
		return this.clock.now();
	}

	/** Milliseconds since the start. */
	long millis() {
		return this.clock.nanoTime() / 1_000_000;
	}

	List<Trip> send(int count, BiConsumer<Trip, Integer> change) {
		List<Trip> sent = new ArrayList<>();
		for (int number = 0; number < count; number++) {
			Trip trip = new Trip();
			trip.partition = number % this.kafka.partitions(TOPIC).size();
			change.accept(trip, number);
			send(trip);
			sent.add(trip);
		}
		return sent;
	}

	/** Sends records whose due time counts from now. */
	void send(List<Trip> drawn) {
		for (Trip trip : drawn) {
			trip.due += (trip.due > 0) ? millis() : 0;
			send(trip);
		}
	}

	private void send(Trip trip) {
		ProducerRecord<byte[], byte[]> record = new ProducerRecord<>(trip.topic, trip.partition,
				(trip.age != 0) ? Long.valueOf(now().toEpochMilli() - trip.age) : null,
				(trip.key != null) ? bytes(trip.key) : null,
				(trip.bytes > 0) ? ByteBuffer.allocate(trip.bytes).putInt(this.trips.size()).array() : null);
		record.headers().add("tenant", bytes(trip.tenant));
		if (trip.cost != null) {
			record.headers().add("cost", bytes(trip.cost));
		}
		if (!trip.lane.equals("default")) {
			record.headers().add("lane", bytes(trip.lane));
		}
		if (trip.provider != null) {
			record.headers().add("provider", bytes(trip.provider));
		}
		if (trip.zone != null) {
			record.headers().add("zone", bytes(trip.zone));
		}
		if (trip.due > 0) {
			record.headers().add(QueueSchedule.HEADER, bytes(Long.toString(this.startMillis + trip.due)));
		}
		trip.sent = millis();
		trip.offset = this.kafka.append(record).offset();
		this.trips.add(trip);
		if (trip.decodeMillis > 0) {
			this.slowToDecode.add(trip);
		}
		if (trip.blockMillis > 0) {
			this.slowToReturn.add(trip);
		}
		this.history.add(trip, "is sent with key %s, lane %s, tenant %s, zone %s, due at %d ms; a call takes %d ms",
				trip.key, trip.lane, trip.tenant, trip.zone, trip.due, trip.millis);
	}

	private void appended(ConsumerRecord<byte[], byte[]> record) {
		if (record.headers().lastHeader(MergeNotes.HEADER) != null) {
			return;
		}
		if (record.topic().endsWith("-dlq")) {
			this.newLetters.add(record);
		}
		if (record.topic().equals(REPORTS)) {
			// The value begins with the system's date.
			this.history.addDetail(() -> "report " + new String(record.key(), StandardCharsets.UTF_8));
		}
		else if (!this.sources.contains(record.topic())) {
			if (!record.topic().endsWith("-dlq")) {
				tripOf(record.value()).lastCopy = record;
				this.rules.attempts.moved(tripOf(record.value()));
				this.rules.accounts.moved(tripOf(record.value()));
			}
			this.history.add(tripOf(record.value()), "is copied to %s-%d@%d", record.topic(), record.partition(),
					record.offset());
			this.history.addDetail(() -> "headers " + Stream.of(record.headers().toArray())
				.map((header) -> header.key() + "=" + Arrays.hashCode(header.value()))
				.toList());
		}
	}

	/** Whether the service of a tenant is busy, or was so within some time. */
	boolean wasBusy(String tenant, long withinMillis) {
		return this.busyUntil.getOrDefault(tenant, Long.MIN_VALUE) > millis() - withinMillis;
	}

	String nextInstanceName() {
		return "instance " + ++this.instanceCount;
	}

	private static byte[] bytes(String text) {
		return text.getBytes(StandardCharsets.UTF_8);
	}

	/** A trip of no bytes is a tombstone. A world can have one. */
	Trip tripOf(byte[] value) {
		if (value == null) {
			return this.trips.stream().filter((trip) -> trip.bytes == 0).findAny().orElseThrow();
		}
		return this.trips.get(ByteBuffer.wrap(value).getInt());
	}

	void started(List<Handler.Run> runs) {
		noteLetters();
		runs.forEach((run) -> this.history.add(run.trip(), "starts on %s, in a call with %d records", run.instance(),
				runs.size()));
		if (this.isWatched) {
			this.rules.started(runs);
		}
		runs.forEach((run) -> this.rules.accounts.started(run.trip()));
		runs.forEach((run) -> run.trip().starts.add(millis()));
		runs.forEach((run) -> this.started.add(run.trip()));
	}

	void join() {
		Instance instance = new Instance(this).start();
		this.instances.add(instance);
		this.history.add(instance + " has started");
		this.rules.regrouped();
	}

	void leave(Instance instance) {
		this.rules.regrouped();
		instance.stop();
		remove(instance);
	}

	/** An instance crashes, and is started again. */
	void kill(Instance instance) {
		if (!instance.isGone) {
			crash(instance);
			later(SESSION_MILLIS + 1_000, this::join);
		}
	}

	void crash(Instance instance) {
		this.crashes++;
		instance.member.isDead = true;
		remove(instance);
		this.rules.crashed(instance);
		this.rules.slots.faultLastsUntil(millis() + SESSION_MILLIS);
		later(SESSION_MILLIS, () -> this.kafka.remove(instance.member));
	}

	/** An instance reaches no broker for some time, but its handlers go on. */
	void cutOff(Instance instance, long millis) {
		if (instance.isGone) {
			return;
		}
		this.history.add(instance + " is cut off");
		instance.member.isCutOff = true;
		this.rules.cutOff(instance, millis);
		if (millis > SESSION_MILLIS) {
			later(SESSION_MILLIS, () -> {
				this.kafka.remove(instance.member);
				this.rules.regrouped();
			});
		}
	}

	void reconnect(Instance instance) {
		instance.member.isCutOff = false;
		if (instance.learnsUntil >= 0) {
			instance.learnsUntil = millis() + Operator.LEARN_MILLIS;
		}
		this.rules.regrouped();
	}

	/** Replaces all instances by as many with other settings. */
	void deploy(Setup setup) {
		int count = this.instances.size();
		List.copyOf(this.instances).forEach(this::leave);
		// The letters of the old instances follow the old settings.
		noteLetters();
		QueueSettings before = this.settings;
		this.settings = settings(setup);
		if (!setup.keys.containsKey("lanes.header")) {
			this.trips.forEach((trip) -> trip.lane = "default");
		}
		this.rules.deployed(before);
		for (int started = 0; started < count; started++) {
			join();
		}
	}

	private void remove(Instance instance) {
		this.history.add(instance + " has ended");
		instance.isGone = true;
		this.rules.left(instance);
		this.instances.remove(instance);
		this.rules.regrouped();
	}

	/** Repairs the handler, and merges all dead letters through an instance. */
	void merge(Instance instance) {
		merge(instance, this.settings.properties().isOrdered());
	}

	void merge(Instance instance, boolean isBeforeWaiting) {
		merge(instance,
				this.trips.stream()
					.filter((trip) -> trip.letter != null)
					.sorted(Comparator.comparingLong((trip) -> trip.letter.offset()))
					.toList(),
				isBeforeWaiting);
	}

	void merge(Instance instance, List<Trip> dead, boolean isBeforeWaiting) {
		JobOptions options = new JobOptions(false, false, 0, isBeforeWaiting, this.mergesSuperseded);
		instance.merges
			.add(new Merge(instance.queue, dead.stream().map((trip) -> trip.letter).toList(), options, this::leftOut));
		for (Trip trip : dead) {
			trip.letter = null;
			trip.isPoison = false;
			trip.looksLikeOutage = false;
			trip.isUnreadable = false;
			trip.isMerged = true;
			trip.isMergedBeforeReset = false;
			trip.failed = Trip.NEVER;
		}
	}

	private void leftOut(ConsumerRecord<byte[], byte[]> letter) {
		Trip trip = tripOf(letter.value());
		trip.letter = letter;
		this.history.add(trip, "is left out as superseded");
		this.rules.accounts.leftOut(trip);
		this.rules.newestWins.leftOut(trip);
	}

	void later(long millis, Runnable event) {
		this.events.schedule(() -> {
			try {
				event.run();
			}
			catch (RuntimeException | AssertionError ex) {
				// The timer would keep it in a future that nobody reads.
				this.rules.require(false, "An event has failed: %s", ex);
			}
		}, millis, TimeUnit.MILLISECONDS);
	}

	/** Like {@link #later}, for an event that {@link #isPlanOver} waits for. */
	void plan(long millis, Runnable event) {
		this.plannedUntil = Math.max(this.plannedUntil, millis() + millis + 1_000);
		later(millis, event);
	}

	boolean isPlanOver() {
		return millis() > this.plannedUntil;
	}

	void run(long millis) {
		runAtMost(millis, () -> false);
	}

	/** Runs until all records are finished and committed, and fails if they are not. */
	void finish(long mostMillis) {
		runAtMost(mostMillis, () -> millis() >= this.callsEnd && this.kafka.lag() == 0
				&& this.trips.stream().allMatch(Trip::isFinished));
		run(1_000);
		this.rules.atRest();
	}

	/** Runs until a condition holds, and fails if it does not in time. */
	void runUntil(long mostMillis, BooleanSupplier isDone) {
		if (!runAtMost(mostMillis, isDone)) {
			throw new AssertionError("The condition does not hold after " + mostMillis + " ms");
		}
	}

	/** Runs until a condition holds or the time is over, and returns whether it holds. */
	boolean runAtMost(long mostMillis, BooleanSupplier isDone) {
		long end = millis() + mostMillis;
		while (!isDone.getAsBoolean()) {
			if (millis() >= end) {
				return false;
			}
			work();
			this.events.runDue();
			List.copyOf(this.instances).forEach(Instance::poll);
			this.rules.accounts.polled();
			noteLetters();
			if (millis() - this.looked >= 1_000) {
				this.looked = millis();
				if (this.isWatched) {
					this.rules.look();
				}
			}
			this.rules.requireKept();
		}
		return true;
	}

	/** One step of all threads but those of the consumers. */
	void work() {
		this.clock.advance(Duration.ofMillis(this.step));
		this.kafka.answer();
		this.blockedWorkers.runDue();
		this.rules.calls.update();
		List.copyOf(this.instances).forEach(Instance::work);
	}

	private void noteLetters() {
		while (!this.newLetters.isEmpty()) {
			noteLetter(this.newLetters.remove());
		}
	}

	private void noteLetter(ConsumerRecord<byte[], byte[]> letter) {
		if (String.valueOf(DeadLetter.of(letter).message()).contains("superseded")) {
			leftOut(letter);
			return;
		}
		Trip trip = tripOf(letter.value());
		trip.letter = letter;
		trip.deadLettered = millis();
		this.rules.accounts.deadLettered(trip);
		this.rules.newestWins.deadLettered(trip);
	}

}
