package io.queuestarter.internal.engine.queue;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.kafka.support.KafkaUtils;

import io.queuestarter.Ordering;
import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.admission.InboxQuestions;
import io.queuestarter.internal.engine.admission.KeyDirectives;
import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.admission.LetterTurns;
import io.queuestarter.internal.engine.admission.MaxAgeRule;
import io.queuestarter.internal.engine.admission.NewestOfKey;
import io.queuestarter.internal.engine.admission.ProcessedRecords;
import io.queuestarter.internal.engine.admission.RecordCosts;
import io.queuestarter.internal.engine.admission.StartCheck;
import io.queuestarter.internal.engine.admission.TenantSurplus;
import io.queuestarter.internal.engine.admission.WaitTimes;
import io.queuestarter.internal.engine.copies.KafkaCopyWriter;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.RecordAge;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.dispatch.BatchRunner;
import io.queuestarter.internal.engine.dispatch.Batching;
import io.queuestarter.internal.engine.dispatch.Dispatcher;
import io.queuestarter.internal.engine.dispatch.Scoping;
import io.queuestarter.internal.engine.dispatch.TaskRunner;
import io.queuestarter.internal.engine.dispatch.limit.ConcurrencyLimit;
import io.queuestarter.internal.engine.handler.AttemptOpener;
import io.queuestarter.internal.engine.handler.BatchOrder;
import io.queuestarter.internal.engine.handler.EarlierPasses;
import io.queuestarter.internal.engine.handler.decode.ContentDecoders;
import io.queuestarter.internal.engine.handler.pool.PoolUser;
import io.queuestarter.internal.engine.limit.LaneLimits;
import io.queuestarter.internal.engine.outage.Circuits;
import io.queuestarter.internal.engine.pace.TenantDelays;
import io.queuestarter.internal.engine.pace.TenantDirective;
import io.queuestarter.internal.engine.pace.TenantPace;
import io.queuestarter.internal.engine.pace.TenantPaces;
import io.queuestarter.internal.engine.pace.TenantRates;
import io.queuestarter.internal.engine.queue.limits.Limits;
import io.queuestarter.internal.engine.queue.limits.Rates;
import io.queuestarter.internal.engine.queue.runtime.CpuLimiter;
import io.queuestarter.internal.engine.queue.runtime.LaneTimer;
import io.queuestarter.internal.engine.queue.runtime.QueueRuntime;
import io.queuestarter.internal.engine.queue.runtime.WorkerThreads;
import io.queuestarter.internal.engine.queue.runtime.cpu.LaneGate;
import io.queuestarter.internal.engine.queue.runtime.cpu.WatchedLane;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.engine.settle.ListenerDecisions;
import io.queuestarter.internal.engine.settle.Outcomes;
import io.queuestarter.internal.engine.settle.Settler;
import io.queuestarter.internal.engine.settle.StuckHandlers;
import io.queuestarter.internal.engine.settle.TenantFailures;
import io.queuestarter.internal.engine.waiting.ParkedRecords;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.setting.QueueProperties;

/**
 * Creates and connects the components that run the records of one lane: dispatcher,
 * workers, circuit breakers, and the settler, which acts on the result of each attempt.
 * It applies the limits and pauses of operators to them, and runs their periodic checks,
 * such as for timeouts. A queue without lanes has one engine. All consumers of the queue
 * share it. <em>Thread-safe.</em>
 */
public final class LaneEngine {

	private static final Logger LOGGER = LoggerFactory.getLogger(LaneEngine.class);

	private static final long MIN_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);

	private static final long MAX_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

	/** Longest time between two checks if the lane has a rate limit. */
	private static final long REFILL_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

	/** Longest time between two checks if the concurrency limit is adaptive. */
	private static final long ADAPTIVE_CHECK_INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

	private final String lane;

	private final QueueSettings settings;

	private final QueueRuntime runtime;

	private final WorkerThreads workers;

	private final LaneTimer timer;

	private final @Nullable CpuLimiter cpuLimiter;

	private final @Nullable LaneGate gate;

	private final Dispatcher<Delivery> dispatcher;

	private final Rates rates;

	private final TenantRates tenantRates;

	/** Null without {@code tenant-header}. */
	private final @Nullable TenantPaces paces;

	/**
	 * Volatile; the task that refills the rate limiter, or null if the lane has no rate
	 * limit.
	 */
	private volatile @Nullable Runnable refill;

	/** Volatile; written under this object's lock. */
	private volatile Limits limits;

	/** Volatile; the limits after the last change that added slots, or null. */
	private volatile @Nullable Limits raisedLimits;

	/** Guarded by this object's lock; whether the timer is set for rates of tenants. */
	private boolean hasTenantRates;

	private final Lane parts;

	private final StartCheck startCheck;

	private final KeyDirectives keyDirectives;

	private final @Nullable LetterTurns letterTurns;

	private final WaitTimes waitTimes;

	private final ConcurrencyLimit concurrencyLimit;

	private final LaneLimiters limiters;

	private final PoolUser poolUser;

	private final Outcomes outcomes;

	private final EarlierPasses passes;

	private final ParkedRecords parkedRecords;

	private final Circuits circuits;

	private final StuckHandlers stuckHandlers;

	private final Settler settler;

	/** Volatile; set before the container starts, unless the handler takes batches. */
	private volatile @Nullable TaskRunner<Delivery> runner;

	/** Volatile; set before the container starts, if the handler takes batches. */
	private volatile @Nullable BatchRunner<Delivery> batchRunner;

	/**
	 * Volatile; the container's concurrency, if the queue is an adopted
	 * {@code @KafkaListener}. Set before each start.
	 */
	private volatile int concurrency;

	/**
	 * Volatile; runs a worker on the calling thread, in the context that the listener
	 * expects. Set before each start.
	 */
	private volatile Executor workerContext = Runnable::run;

	/** Volatile; set together with the handler. */
	private volatile @Nullable ContentDecoders contentDecoders;

	/**
	 * Creates an engine.
	 * @param routes side and dead-letter topics of the lane
	 * @param copyWriter writes records to these topics
	 * @param time the clock of the queue, which knows how far it differs from the
	 * broker's
	 * @param capacityListener called when a full buffer can take records again
	 * @param fatal called with an error after which the queue must stop
	 */
	LaneEngine(String lane, QueueSettings settings, String group, Routes routes, KafkaCopyWriter copyWriter,
			QueueRuntime runtime, TimeSource time, Runnable capacityListener, Rates rates, TenantRates tenantRates,
			Consumer<Throwable> fatal) {
		this.lane = lane;
		this.settings = settings;
		this.runtime = runtime;
		this.workers = runtime.workers(settings);
		this.timer = new LaneTimer(this.workers, runtime.time()::nanoTime, this::runPeriodicChecks);
		DeliveryOrder order = DeliveryOrder.of(settings.properties().ordering());
		this.cpuLimiter = runtime.cpuLimiter(settings);
		this.dispatcher = new Dispatcher<>(settings.properties().dispatch().maxInFlight(),
				settings.limits().records() / 2, (worker) -> startWorker(group, worker), this::run, capacityListener,
				order, batching(), new Scoping<>(Delivery::scope, settings.properties().sharingHeader() != null,
						runtime.time()::nanoTime));
		this.dispatcher.allowRuns(Delivery::isSettled);
		this.rates = rates;
		this.tenantRates = tenantRates;
		String tenantHeader = settings.properties().dispatch().tenantHeader();
		this.paces = (tenantHeader != null)
				? TenantPaces.of(this.dispatcher, tenantHeader, tenantRates, runtime.timer(), time) : null;
		this.outcomes = new Outcomes(List.of(), copyWriter.journal());
		this.passes = new EarlierPasses(group, copyWriter.journal());
		this.concurrency = settings.concurrency();
		this.limits = Limits.of(settings, runtime.shares(), this.concurrency);
		this.refill = rates.limit(this.dispatcher, this.limits);
		this.concurrencyLimit = new ConcurrencyLimit(this.dispatcher,
				settings.properties().dispatch().adaptive().enabled(), runtime.time().nanoTime());
		this.circuits = runtime.circuits(settings);
		this.parkedRecords = new ParkedRecords(runtime.timer(), this.dispatcher,
				new LaneLimits(this.dispatcher, this.circuits, limitsOfTenants(), time), time);
		if (settings.properties().ordering() == Ordering.LATEST) {
			this.dispatcher.supersedeBy(new NewestOfKey(this.outcomes));
		}
		this.circuits.onChange(() -> this.concurrencyLimit.beginSlowStart(runtime.time().nanoTime()));
		QueueSettings.Retry retry = settings.retry();
		this.stuckHandlers = new StuckHandlers(this.dispatcher, settings.properties().dispatch().grace(),
				settings.properties().dispatch().maxLeaked(), runtime.time());
		this.settler = new Settler(settings.id(), retry.rule(), retry.backoff(), routes, copyWriter, this.dispatcher,
				this.concurrencyLimit, this.parkedRecords, this.stuckHandlers, this.outcomes, time, fatal);
		if (this.paces != null) {
			this.settler.holdTenantsIn(this.paces.delays());
		}
		RecordAge age = new RecordAge(settings.properties().delay(), settings.followsSchedules(), time);
		MaxAgeRule maxAge = settings.properties().maxAge().isZero() ? null
				: new MaxAgeRule(settings.properties(), age, routes, this.parkedRecords, copyWriter, this.outcomes);
		this.parts = new Lane(this.dispatcher, this.circuits, this.parkedRecords, routes, this.settler,
				settings.properties().timeout(), settings.properties().sharingHeader(),
				settings.properties().dispatch().tenantHeader() != null,
				TenantSurplus.of(settings.properties(), this.dispatcher, this.paces), maxAge,
				RecordCosts.of(settings.properties().dispatch().rate(), time));
		this.keyDirectives = new KeyDirectives(this.settler.interventions(), routes, copyWriter.journal(), time);
		this.letterTurns = (order != null) ? new LetterTurns(order, this.parts) : null;
		this.startCheck = new StartCheck(this.dispatcher, this.circuits, this.parkedRecords, this.stuckHandlers, order,
				runtime.freezeDetector(), maxAge, this.keyDirectives, this.letterTurns);
		this.waitTimes = new WaitTimes(age);
		this.poolUser = new LanePoolUser(settings.id(), () -> callsOf(this.limits),
				() -> callsOf(limitsBeforeLowering()),
				() -> this.limits.maxInFlight() < limitsBeforeLowering().maxInFlight());
		this.gate = newGate();
		this.limiters = new LaneLimiters(this.concurrencyLimit, this.gate, this::attempts);
		if (this.gate != null) {
			this.dispatcher.limitCalls(this.gate);
		}
		// A push queue may get fewer slots than its settings say, so that its requests
		// fit into the heap.
		if (this.limits.maxInFlight() < this.dispatcher.size()) {
			resize(this.limits.maxInFlight());
		}
	}

	/** Null if no header identifies tenants. */
	private LaneLimits.@Nullable OfTenants limitsOfTenants() {
		QueueProperties properties = this.settings.properties();
		// A batch mixes tenants, so its result says nothing about one of them.
		return (properties.sharingHeader() != null) ? new LaneLimits.OfTenants(this.paces,
				TenantSurplus.limitOf(properties), this.paces != null && properties.batch() == null) : null;
	}

	/**
	 * The batch settings, or null if records run singly. If the slots of an adopted
	 * listener are derived from its concurrency, at most that many batches run at once.
	 */
	private @Nullable Batching<Delivery> batching() {
		QueueProperties.Batch batch = this.settings.properties().batch();
		int calls = this.settings.concurrency();
		return (batch != null) ? new Batching<>(batch.size(), batch.linger().toNanos(),
				(records) -> Objects.requireNonNull(this.batchRunner).run(records),
				(calls > 0) ? calls : Integer.MAX_VALUE) : null;
	}

	private void startWorker(String group, Runnable worker) {
		markBusy();
		this.workers.execute(() -> runIn(group, worker));
	}

	/** Notes that the lane has a record, which needs its periodic checks. */
	void markBusy() {
		this.timer.markBusy();
	}

	/** Notes that the queue holds records, which may belong to this lane. */
	void keepBusy() {
		this.timer.keepBusy();
	}

	/**
	 * Runs a worker with the group id that Spring Kafka adds as a header. The id is set
	 * once per worker, because doing it per record would slow down quick handlers.
	 */
	private void runIn(String group, Runnable worker) {
		KafkaUtils.setConsumerGroupId(group);
		try {
			this.workerContext.execute(worker);
		}
		finally {
			KafkaUtils.clearConsumerGroupId();
			if (this.cpuLimiter != null) {
				this.cpuLimiter.leave();
			}
		}
	}

	private boolean run(Delivery delivery, int slot) {
		if (this.cpuLimiter != null) {
			this.cpuLimiter.enter();
		}
		return Objects.requireNonNull(this.runner).run(delivery, slot);
	}

	/**
	 * Limits the calls that compute, unless the application has chosen their number, or
	 * an operator has raised it. For virtual threads, it must also have chosen the number
	 * of carriers, because no more calls can compute than there are carriers.
	 */
	private @Nullable LaneGate newGate() {
		boolean isVirtual = this.settings.isVirtual();
		if (callsOf(this.limits) > 0
				&& (!isVirtual || System.getProperty("jdk.virtualThreadScheduler.parallelism") != null)) {
			return null;
		}
		int slots = this.limits.maxInFlight();
		return this.runtime.newGate(this.settings,
				new WatchedLane(isVirtual, () -> !isVirtual && this.limits.maxInFlight() > slots,
						() -> this.limits.timeout(), this.dispatcher::tryCatchUp));
	}

	/** Whether records wait for a processor, so that more slots would not help. */
	public boolean isShortOfProcessors() {
		return this.gate != null && this.gate.isShortOfProcessors();
	}

	/** Name of the lane. */
	public String lane() {
		return this.lane;
	}

	/** Creates the rule for the order within its batches. */
	public BatchOrder newBatchOrder() {
		return new BatchOrder(DeliveryOrder.of(this.settings.properties().ordering()));
	}

	/** Lets the inbox decide whether a record that is too old was processed before. */
	public void askBeforeExpiry(ProcessedRecords inbox) {
		MaxAgeRule maxAge = this.parts.maxAge();
		if (maxAge != null) {
			maxAge.askFirst(new InboxQuestions(this.settings.id(), inbox, this.workers, this.runtime.time(),
					(delivery) -> this.dispatcher.isPaused() || delivery.waits().isScopePaused()
							|| this.parkedRecords.limits().partitions().covers(delivery),
					maxAge::end));
		}
	}

	/** Sets what calls the handler, which is known only after the lane was created. */
	public void bind(TaskRunner<Delivery> runner) {
		this.runner = runner;
	}

	/** Sets what calls a handler that takes batches. */
	public void bind(BatchRunner<Delivery> runner) {
		this.batchRunner = runner;
	}

	public QueueSettings settings() {
		return this.settings;
	}

	/**
	 * Since when slow records hold most slots while quick records wait, or null if they
	 * do not.
	 */
	public @Nullable Instant slowRecordsSince() {
		return this.settler.slowRecords().since();
	}

	/**
	 * Whether {@code tenant-header} tells records apart.
	 * @return {@code false} if it is not set, or if no recent record had that header
	 */
	public boolean hasTenants() {
		return this.parts.hasTenants()
				&& this.dispatcher.shares().stream().anyMatch((tenant) -> !tenant.name().isEmpty());
	}

	/**
	 * The decoders that show the content of records to operators, or null without a
	 * handler.
	 */
	public @Nullable ContentDecoders contentDecoders() {
		return this.contentDecoders;
	}

	public void setContentDecoders(ContentDecoders decoders) {
		this.contentDecoders = decoders;
	}

	/**
	 * The rate in force for a tenant, and why its records are held.
	 * @param tenant its full name, or the name that {@link Delivery#tenant()} gives
	 */
	public TenantPace paceOf(String tenant) {
		return (this.paces != null) ? this.paces.of(tenant) : TenantPace.FREE;
	}

	/** Null without {@code tenant-header}. */
	public @Nullable TenantDelays tenantDelays() {
		return (this.paces != null) ? this.paces.delays() : null;
	}

	public StuckHandlers stuckHandlers() {
		return this.stuckHandlers;
	}

	public Circuits circuits() {
		return this.circuits;
	}

	/**
	 * The components that are needed to decide whether a record of this lane runs, waits
	 * or moves.
	 */
	Lane parts() {
		return this.parts;
	}

	/** Starts or restarts the dispatcher and the timeout checks. */
	void start() {
		synchronized (this) {
			this.timer.start(checkPeriodNanos());
		}
		this.dispatcher.start();
	}

	/**
	 * The periodic checks run ten times per handler timeout. The interval is at least 10
	 * ms and at most 500 ms; the maximum is lower with a rate limit or an adaptive limit.
	 */
	private long checkPeriodNanos() {
		long longest = (this.refill != null || (this.paces != null && this.tenantRates.apply())) ? REFILL_NANOS
				: this.settings.properties().dispatch().adaptive().enabled() ? ADAPTIVE_CHECK_INTERVAL_NANOS
						: MAX_CHECK_INTERVAL_NANOS;
		return Math.max(MIN_CHECK_INTERVAL_NANOS, Math.min(this.limits.timeout().toNanos() / 10, longest));
	}

	/** The limits in force, including the changes by operators. */
	public Limits limits() {
		return this.limits;
	}

	/** The limits without changes by operators. */
	public Limits configuredLimits() {
		return Limits.of(this.settings, this.runtime.shares(), this.concurrency);
	}

	/** The lane as a user of connection pools. */
	public PoolUser poolUser() {
		return this.poolUser;
	}

	private Limits limitsBeforeLowering() {
		Limits configured = configuredLimits();
		Limits raised = this.raisedLimits;
		return (raised != null && raised.maxInFlight() > configured.maxInFlight()
				&& this.limits.maxInFlight() != configured.maxInFlight()) ? raised : configured;
	}

	/** The number of parallel calls that a limit allows, or 0 if it is the default. */
	private int callsOf(Limits chosen) {
		int slots = chosen.maxInFlight();
		boolean isSet = slots != this.settings.properties().dispatch().maxInFlight()
				|| this.settings.isSetFor(this.lane, "dispatch.max-in-flight");
		return isSet ? Math.max(1, slots / this.dispatcher.batchSize()) : 0;
	}

	/**
	 * Takes the concurrency and the thread context from the container of an adopted
	 * {@code @KafkaListener}. The number of slots changes when the limits are next
	 * applied, which happens at each start before any record runs.
	 */
	void followContainer(int consumers, Executor context) {
		this.workerContext = context;
		this.concurrency = consumers;
		if (this.settings.concurrency() > 0) {
			this.dispatcher.maxConcurrentBatches(consumers);
		}
	}

	int concurrency() {
		return this.concurrency;
	}

	/** Changes the limits. Running attempts continue, and keep their deadline. */
	synchronized void setLimits(Limits next) {
		Limits before = this.limits;
		if (next.equals(before)) {
			return;
		}
		if (next.maxInFlight() > before.maxInFlight()) {
			this.raisedLimits = next;
		}
		this.limits = next;
		this.refill = this.rates.limit(this.dispatcher, next);
		if (next.maxInFlight() != before.maxInFlight()) {
			resize(next.maxInFlight());
		}
		this.timer.restart(checkPeriodNanos());
	}

	/** Applies what operators have set for tenants, to all lanes. */
	synchronized void setTenants(Map<String, TenantDirective> directives) {
		this.tenantRates.set(directives);
		if (this.paces != null && this.tenantRates.apply() != this.hasTenantRates) {
			this.hasTenantRates = this.tenantRates.apply();
			this.timer.restart(checkPeriodNanos());
		}
	}

	private void resize(int slots) {
		this.stuckHandlers.grow(slots);
		this.stuckHandlers.maxLeaked(this.settings.maxLeaked(slots));
		this.concurrencyLimit.resize(slots);
		TenantSurplus tenants = this.parts.tenantSurplus();
		if (tenants != null) {
			tenants.resize(slots);
		}
	}

	/** Returns whether the lane needs the next checks soon. */
	private boolean runPeriodicChecks() {
		try {
			Runnable currentRefill = this.refill;
			if (currentRefill != null) {
				currentRefill.run();
			}
			this.tenantRates.updateIfDue();
			if (this.cpuLimiter != null) {
				this.cpuLimiter.expireTurns();
			}
			this.circuits.followBreakers();
			this.circuits.endIdlePauses();
			this.settler.runPeriodicChecks();
			QueueProperties.Retry retry = this.settings.properties().retry();
			if (retry.giveUpOnTenants() && !this.dispatcher.isPaused()) {
				this.settler.interventions().giveUpOnPausedTenants(retry.giveUpAfter());
			}
			if (this.parts.maxAge() != null && !this.dispatcher.isPaused()) {
				this.parts.maxAge().askInboxIfDue();
			}
			this.concurrencyLimit.update(this.runtime.time().now().toEpochMilli(), this.runtime.time().nanoTime());
			this.dispatcher.catchUp();
			return !isEmpty() || hasLimitThatFollowsTime();
		}
		catch (Throwable ex) {
			// An exception would cancel the scheduled task.
			LOGGER.error("Queue '{}' could not check all timeouts or start all workers; it tries again",
					this.settings.id(), ex);
			return true;
		}
	}

	/** Whether a limit measures the time without records, or recovers in it. */
	private boolean hasLimitThatFollowsTime() {
		return this.refill != null || this.parts.sharingHeader() != null || this.concurrencyLimit.followsTime()
				|| this.parkedRecords.limits().busy().size() > 0;
	}

	private boolean isEmpty() {
		return this.dispatcher.inFlight() == 0 && this.dispatcher.waiting() == 0 && this.stuckHandlers.leaked() == 0
				&& this.parkedRecords.waiting() == 0
				&& (this.parts.maxAge() == null || !this.parts.maxAge().awaitsInbox());
	}

	/** Starts no further records; records in flight continue. */
	void stop() {
		this.dispatcher.stop();
	}

	/**
	 * Pauses or resumes the lane, for any reason but an outage. Time spent paused does
	 * not count as time in which records fail. After the pause, the limit starts low and
	 * rises with each success. Must not be called concurrently.
	 */
	void pause(boolean isPaused) {
		if (isPaused == this.dispatcher.isPaused()) {
			return;
		}
		this.circuits.pausedByOperator(isPaused);
		if (!isPaused) {
			this.concurrencyLimit.beginSlowStart(this.runtime.time().nanoTime());
		}
		this.dispatcher.pause(isPaused);
	}

	/** Closes the components that do not stop with the container. */
	void close() {
		stopPeriodicChecks();
		this.stuckHandlers.close();
		if (this.gate != null) {
			this.gate.close();
		}
		this.workers.close();
	}

	void stopPeriodicChecks() {
		this.timer.stop();
	}

	public Dispatcher<Delivery> dispatcher() {
		return this.dispatcher;
	}

	LaneLimiters limiters() {
		return this.limiters;
	}

	/** The attempts in flight. Those that start or end meanwhile may be missed. */
	public List<Attempt> attempts() {
		List<Attempt> attempts = new ArrayList<>();
		this.dispatcher.forEachInFlight((delivery) -> Optional.ofNullable(delivery.attempt()).ifPresent(attempts::add));
		return attempts;
	}

	ConcurrencyLimit concurrencyLimit() {
		return this.concurrencyLimit;
	}

	/**
	 * Creates the object that begins an attempt, with its timeout, for a record that has
	 * a slot.
	 */
	public AttemptOpener opener() {
		return new AttemptOpener(this.settler, this.runtime.time(), () -> this.limits.timeout(),
				this.settings.properties().maxTimeout(), this.startCheck, this.waitTimes::started);
	}

	public TenantFailures tenantFailures() {
		return this.settler.tenantFailures();
	}

	public WaitTimes waitTimes() {
		return this.waitTimes;
	}

	Outcomes outcomes() {
		return this.outcomes;
	}

	ParkedRecords parkedRecords() {
		return this.parkedRecords;
	}

	/** The merged letters that wait for their check, or null in an unordered queue. */
	@Nullable LetterTurns letterTurns() {
		return this.letterTurns;
	}

	Settler settler() {
		return this.settler;
	}

	public EarlierPasses passes() {
		return this.passes;
	}

	/** Receives what an adopted {@code @KafkaListener} decides about its records. */
	public ListenerDecisions decisions() {
		return this.settler.listenerDecisions();
	}

	public KeyDirectives keyDirectives() {
		return this.keyDirectives;
	}

}
