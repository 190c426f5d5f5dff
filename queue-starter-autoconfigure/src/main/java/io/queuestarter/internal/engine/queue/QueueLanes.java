package io.queuestarter.internal.engine.queue;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.names.WrittenRate;
import io.queuestarter.internal.base.setting.Foreign;
import io.queuestarter.internal.engine.admission.Admission;
import io.queuestarter.internal.engine.admission.AdmissionSettings;
import io.queuestarter.internal.engine.admission.ExpectedHeader;
import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.admission.NeighbourRule;
import io.queuestarter.internal.engine.consumer.intake.HeapShare;
import io.queuestarter.internal.engine.consumer.intake.IntakeCounts;
import io.queuestarter.internal.engine.consumer.intake.LaneSorter;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.copies.KafkaCopyWriter;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.range.ByteBudget;
import io.queuestarter.internal.engine.pace.TenantRates;
import io.queuestarter.internal.engine.queue.limits.Rates;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.settings.LaneSettings;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.room.BacklogStrategies;
import io.queuestarter.internal.engine.room.PartitionUnblocker;
import io.queuestarter.internal.engine.room.QueuedSurplus;
import io.queuestarter.internal.engine.settle.Outcomes;
import io.queuestarter.internal.engine.settle.RecordInterventions;
import io.queuestarter.internal.engine.waiting.Refetcher;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.internal.engine.waiting.SideTopics;
import io.queuestarter.setting.QueueProperties;

/**
 * The lanes of a queue that this instance serves. Each lane has its own
 * {@link LaneEngine}, which runs its records. The lanes share the byte budget, the
 * counters, the writer of copies, and the admission, which decides whether a record runs,
 * waits or moves. A queue without lanes has one engine. <em>Thread-safe.</em>
 */
public final class QueueLanes {

	private final QueueSettings settings;

	private final AtomicInteger run = new AtomicInteger();

	private final List<LaneEngine> engines = new ArrayList<>();

	private final KafkaCopyWriter copyWriter;

	private final ByteBudget bytes;

	private final HeapShare heapShare;

	private final IntakeCounts intakeCounts;

	private final Outcomes outcomes;

	private final Rates rates;

	private final TenantRates tenantRates;

	private final Admission admission;

	/**
	 * The tenant and circuit headers that the settings name, by name. They are watched to
	 * report a header that no record has. Not changed after construction.
	 */
	private final Map<String, ExpectedHeader> headers = new TreeMap<>();

	/** The expected headers of each lane, by the index of the lane. */
	private final List<List<ExpectedHeader>> headersOfLanes = new ArrayList<>();

	/**
	 * Creates an engine for each served lane.
	 * @param neighbours recognizes the copies of other consumer groups, which are skipped
	 * @param capacityListener called when a full buffer can take records again
	 * @param share this instance's part of the source partitions, by which a group-wide
	 * rate is divided
	 * @param fatal called with an error after which the queue must stop
	 */
	QueueLanes(QueueSettings settings, String group, SideTopics sideTopics, NeighbourRule neighbours,
			QueueRuntime runtime, TimeSource time, KafkaCopyWriter copyWriter, Runnable capacityListener,
			DoubleSupplier share, Consumer<Throwable> fatal) {
		this.settings = settings;
		this.intakeCounts = new IntakeCounts(settings.id());
		this.rates = new Rates(share, time);
		String tenantRate = settings.properties().dispatch().tenantRate();
		this.tenantRates = new TenantRates(settings.id(),
				(tenantRate != null) ? WrittenRate.parse(tenantRate).perSecond() : null,
				settings.hasTenants() ? runtime.tenantRate() : null,
				runtime.threadPerTask("queue-" + settings.id() + "-rates"), share, time);
		this.heapShare = runtime.shares().add(settings);
		this.bytes = new ByteBudget(settings.limits().bytes(), this.heapShare::buffer, capacityListener);
		this.copyWriter = copyWriter;
		for (Map.Entry<String, QueueSettings> lane : settings.lanes().settings(settings).entrySet()) {
			this.headersOfLanes.add(ExpectedHeader.allOf(lane.getValue().properties(), this.headers));
			Routes own = routes(lane.getValue(), sideTopics);
			this.engines.add(new LaneEngine(lane.getKey(), lane.getValue(), group, own, this.copyWriter, runtime, time,
					capacityListener, this.rates, this.tenantRates, fatal));
		}
		int defaultLane = this.engines.stream().map(LaneEngine::lane).toList().indexOf(settings.lanes().defaultLane());
		this.admission = new Admission(this.engines.stream().map(LaneEngine::parts).toList(),
				this.engines.stream().map(LaneEngine::keyDirectives).toList(),
				new AdmissionSettings(group, settings.properties(), settings.onUnknownLane(),
						routes(settings, sideTopics), () -> this.rates.hasNoShare() || this.tenantRates.hasNoShare(),
						neighbours, defaultLane, settings.followsSchedules(), settings.adopted() != null),
				copyWriter, time);
		this.outcomes = new Outcomes(this.engines.stream().map(LaneEngine::outcomes).toList(), copyWriter.journal());
	}

	private static Routes routes(QueueSettings lane, SideTopics sideTopics) {
		return new Routes(sideTopics, lane.properties().dlq().enabled() ? lane.properties().dlq().topic() : null);
	}

	/** Dead-letter topics of all lanes and of records whose lane is not served. */
	public Stream<String> deadLetterTopics(String source) {
		Stream<QueueSettings> foreign = (this.settings.onUnknownLane() == Foreign.DEAD_LETTER)
				? Stream.of(this.settings) : Stream.empty();
		return Stream.concat(this.engines.stream().map(LaneEngine::settings), foreign)
			.map((lane) -> lane.properties().dlq())
			.filter(QueueProperties.Dlq::enabled)
			.map((letters) -> letters.topic().replace("{topic}", source))
			.distinct();
	}

	/** Engines in index order. */
	List<LaneEngine> engines() {
		return this.engines;
	}

	/**
	 * Creates the unblocker of a new consumer.
	 * @param mayReread whether a record is certainly the same when it is read again
	 * @param moveLogLimit limits the log lines about moved records
	 */
	PartitionUnblocker newUnblocker(Refetcher refetcher, BooleanSupplier mayReread, LogLimit moveLogLimit,
			long nowNanos) {
		List<Lane> lanes = this.engines.stream().map(LaneEngine::parts).toList();
		return new PartitionUnblocker(
				new BacklogStrategies.Settings(this.settings.properties().ordering(), this.settings.deferring(),
						this.settings.readsLetters(), mayReread, partyHeaders()),
				lanes, refetcher, new QueuedSurplus(lanes, this.admission.surplusRule(), this.copyWriter), moveLogLimit,
				nowNanos);
	}

	/** The headers that name the tenant, lane and circuit of a record. */
	public List<String> partyHeaders() {
		String ofLanes = this.settings.lanes().served().isEmpty() ? null : this.settings.properties().lanes().header();
		return Stream.concat(this.headers.keySet().stream(), Stream.ofNullable(ofLanes)).distinct().sorted().toList();
	}

	/** Creates the sorter by which a new consumer submits its records to the lanes. */
	LaneSorter newSorter() {
		LaneSettings lanes = this.settings.lanes();
		return new LaneSorter(lanes.rules(), this.engines.stream().map(LaneEngine::dispatcher).toList(),
				this.settings.properties().zone().own() != null,
				(this.headers.isEmpty() && this.engines.size() == 1) ? this.admission::admits : this::admits);
	}

	/**
	 * Wakes the lane of a record, notes whether the record has the expected headers, and
	 * returns whether it may run now. A missing header does not affect the answer.
	 */
	public boolean admits(Delivery delivery) {
		if (delivery.context().isServed()) {
			this.engines.get(delivery.context().index()).markBusy();
			ConsumerRecord<byte[], byte[]> record = delivery.record();
			if (record != null) {
				this.headersOfLanes.get(delivery.context().index()).forEach((header) -> header.observe(record));
			}
		}
		return this.admission.admits(delivery);
	}

	/** Describes each tenant or circuit header that no record has had. */
	public List<String> missingHeaders() {
		return this.headers.values().stream().flatMap((header) -> header.problem().stream()).toList();
	}

	/**
	 * Describes the lanes whose {@code max-in-flight} does not fit into the heap, if any.
	 */
	public Optional<String> heapProblem() {
		List<String> cures = new ArrayList<>();
		for (LaneEngine engine : this.engines) {
			int fitting = engine.concurrencyLimit().tasksThatFitHeap();
			if (fitting > 0) {
				QueueProperties.Batch batch = engine.settings().properties().batch();
				cures.add("dispatch.max-in-flight"
						+ (this.settings.lanes().served().isEmpty() ? "" : " of lane '" + engine.lane() + "'")
						+ " from " + engine.limits().maxInFlight() + " to " + fitting
						+ ((batch != null && batch.size() > fitting) ? " (batch.size, too)" : ""));
			}
		}
		return cures.isEmpty() ? Optional.empty() : Optional
			.of("the heap has no room for as many calls as max-in-flight allows. The queue runs fewer since a former owner has crashed,  "
					+ "but the next instance to start may crash again. Lower " + String.join(" and ", cures)
					+ ", or enlarge the heap");
	}

	public HeapShare heapShare() {
		return this.heapShare;
	}

	/**
	 * Decides whether a record runs.
	 */
	public Admission admission() {
		return this.admission;
	}

	/** The rate limits of all lanes. */
	public Rates rates() {
		return this.rates;
	}

	/** The rates and pauses of the tenants. */
	public TenantRates tenantRates() {
		return this.tenantRates;
	}

	void start() {
		this.run.incrementAndGet();
		this.admission.reset();
		// The first lane also handles the records of lanes that are not served here.
		this.engines.getFirst().markBusy();
		this.engines.forEach(LaneEngine::start);
	}

	void stop() {
		this.engines.forEach(LaneEngine::stop);
	}

	/** A number that rises with each start, and when the lanes are closed. */
	int runNumber() {
		return this.run.get();
	}

	void close() {
		this.run.incrementAndGet();
		this.engines.forEach(LaneEngine::stopPeriodicChecks);
		this.copyWriter.close();
		this.engines.forEach(LaneEngine::close);
	}

	/** Retries, skips or dead-letters a record on request. */
	public RecordInterventions interventionsFor(Delivery delivery) {
		// A record of a lane that is not served here has no engine, but can hold up its
		// partition, too. The first engine handles it.
		return this.engines.get(Math.max(0, delivery.context().index())).settler().interventions();
	}

	/**
	 * Dead-letters a record that crashes the process. Returns false if it has no
	 * dead-letter topic.
	 */
	boolean deadLetterCrashing(Delivery delivery, String why) {
		Destination letters = this.admission.deadLetterOf(delivery);
		if (letters != null) {
			this.engines.get(delivery.context().index())
				.settler()
				.interventions()
				.deadLetterForCrash(delivery, letters, why);
		}
		return letters != null;
	}

	int sum(ToIntFunction<LaneEngine> number) {
		return this.engines.stream().mapToInt(number).sum();
	}

	KafkaCopyWriter copyWriter() {
		return this.copyWriter;
	}

	/**
	 * Bytes of unsettled records, over all partitions.
	 */
	public ByteBudget bytes() {
		return this.bytes;
	}

	/**
	 * Counters of polled records.
	 */
	public IntakeCounts intakeCounts() {
		return this.intakeCounts;
	}

	Outcomes outcomes() {
		return this.outcomes;
	}

}
