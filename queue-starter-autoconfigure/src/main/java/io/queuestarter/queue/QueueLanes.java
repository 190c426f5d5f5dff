package io.queuestarter.queue;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.DoubleSupplier;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

import org.jspecify.annotations.Nullable;

import io.queuestarter.QueueException;
import io.queuestarter.consumer.Foreign;
import io.queuestarter.consumer.IntakeCounts;
import io.queuestarter.consumer.LaneSorter;
import io.queuestarter.deadletter.DeadLetterPublisher;
import io.queuestarter.deadletter.DeadLetterReason;
import io.queuestarter.deadletter.Destination;
import io.queuestarter.deadletter.Failure;
import io.queuestarter.delivery.ByteBudget;
import io.queuestarter.delivery.Delivery;
import io.queuestarter.delivery.DeliveryState;
import io.queuestarter.delivery.TimeSource;
import io.queuestarter.dispatch.LimitReason;
import io.queuestarter.outage.CircuitState;
import io.queuestarter.settle.Interventions;
import io.queuestarter.settle.Outcomes;
import io.queuestarter.settle.Routes;
import io.queuestarter.settle.SideTopics;

/**
 * The lanes of a queue that this instance serves. Each lane has its own engine; they
 * share the byte budget, the counters and the dead-letter publisher. A queue without
 * lanes has one. <em>Thread-safe.</em>
 */
final class QueueLanes implements LaneSorter.Actions {

	/** Only for a record that the schedule topic refuses. */
	private static final Failure NOT_SCHEDULED = new Failure(DeadLetterReason.REFUSED, 0,
			new QueueException("Could not be scheduled", null));

	/**
	 * Surplus records of a tenant that are written to the side topic at the same time.
	 */
	private static final int MOST_WRITES = 1000;

	private final QueueSettings settings;

	private final String group;

	private final TimeSource time;

	private final List<QueueEngine> engines = new ArrayList<>();

	private final List<Routes> routes = new ArrayList<>();

	/** Routes of records whose lane is not served. */
	private final Routes foreign;

	private final DeadLetterPublisher deadLetters;

	private final ByteBudget bytes;

	private final IntakeCounts intakeCounts = new IntakeCounts();

	private final Outcomes outcomes;

	/** Whether slots are shared between tenants, in any lane. */
	private final boolean hasTenants;

	QueueLanes(QueueSettings settings, String group, SideTopics sideTopics, QueueRuntime runtime,
			DeadLetterPublisher deadLetters, Runnable roomListener, DoubleSupplier share, Consumer<Throwable> fatal) {
		this.settings = settings;
		this.group = group;
		this.time = runtime.time();
		this.bytes = new ByteBudget(settings.limits().bytes(), roomListener);
		this.deadLetters = deadLetters;
		this.foreign = routes(settings, sideTopics);
		for (Map.Entry<String, QueueSettings> lane : settings.lanes().settings(settings).entrySet()) {
			Routes own = routes(lane.getValue(), sideTopics);
			this.routes.add(own);
			this.engines.add(new QueueEngine(lane.getKey(), lane.getValue(), group, own, this.deadLetters, runtime,
					roomListener, share, fatal));
		}
		this.hasTenants = this.engines.stream()
			.anyMatch((engine) -> engine.settings().workers().tenantHeader() != null);
		this.outcomes = new Outcomes(this.engines.stream().map(QueueEngine::outcomes).toList());
	}

	private static Routes routes(QueueSettings lane, SideTopics sideTopics) {
		return new Routes(sideTopics, lane.deadLetters().enabled() ? lane.deadLetters().topic() : null);
	}

	private Routes routes(Delivery delivery) {
		return delivery.context().isServed() ? this.routes.get(delivery.context().index()) : this.foreign;
	}

	/** Dead-letter topic of a record, or null if it has none. */
	@Nullable Destination deadLetterOf(Delivery delivery) {
		return routes(delivery).deadLetter(delivery);
	}

	/** Dead-letter topics of all lanes and of records whose lane is not served. */
	Stream<String> deadLetterTopics(String source) {
		Stream<QueueSettings> foreign = (this.settings.lanes().foreign() == Foreign.DEAD_LETTER)
				? Stream.of(this.settings) : Stream.empty();
		return Stream.concat(this.engines.stream().map(QueueEngine::settings), foreign)
			.map(QueueSettings::deadLetters)
			.filter(QueueSettings.DeadLetterTopic::enabled)
			.map((letters) -> letters.topic().replace("{topic}", source))
			.distinct();
	}

	/** Engines in index order. */
	List<QueueEngine> engines() {
		return this.engines;
	}

	/** Engine of a record whose lane is served. */
	QueueEngine engine(Delivery delivery) {
		return this.engines.get(delivery.context().index());
	}

	/** Creates the sorter of a new consumer. */
	LaneSorter intake() {
		LaneSettings lanes = this.settings.lanes();
		return new LaneSorter(lanes.rules(), this.engines.stream().map(QueueEngine::dispatcher).toList(),
				lanes.foreign(), lanes.zone(), this.group, this);
	}

	@Override
	public void redirect(Delivery delivery, Foreign foreign) {
		String topic = this.settings.lanes().forwardTopic();
		String lane = delivery.context().lane();
		Destination destination = (foreign == Foreign.FORWARD && topic != null)
				? new Destination(Destination.Kind.FORWARD,
						topic.replace("{topic}", delivery.assignment().stage().source()).replace("{lane}", lane))
				: this.foreign.deadLetter(delivery);
		if (destination != null && delivery.move(DeliveryState.QUEUED, DeliveryState.DEAD_LETTERING)) {
			this.deadLetters.publish(delivery, new Failure(DeadLetterReason.FOREIGN_LANE, 0,
					new QueueException("Lane '" + lane + "' is not served here", null)), destination);
		}
	}

	@Override
	public List<Delivery> withinShares(List<Delivery> records) {
		if (!this.hasTenants) {
			return records;
		}
		return records.stream()
			.filter((delivery) -> !delivery.context().isServed() || engine(delivery).admits(delivery)
					|| this.deadLetters.waiting() >= MOST_WRITES
					|| !engine(delivery).settler().interventions().moveAside(delivery))
			.toList();
	}

	@Override
	public void schedule(Delivery delivery, Duration time) {
		Destination destination = this.routes.get(delivery.context().index()).later(delivery, time);
		if (destination == null) {
			rest(delivery, time);
		}
		else if (delivery.move(DeliveryState.QUEUED, DeliveryState.DEAD_LETTERING)) {
			delivery.waitsUntil(this.time.nanoTime() + time.toNanos());
			this.deadLetters.publish(delivery, NOT_SCHEDULED, destination);
		}
	}

	@Override
	public void rest(Delivery delivery, Duration time) {
		engine(delivery).settler().rest(delivery, time);
	}

	void start() {
		this.engines.forEach(QueueEngine::start);
	}

	void stop() {
		this.engines.forEach(QueueEngine::stop);
	}

	void close() {
		this.engines.forEach(QueueEngine::stopTimeouts);
		this.deadLetters.close();
		this.engines.forEach(QueueEngine::close);
	}

	/**
	 * Does with a record what an operator wants. Returns false if the record was settled
	 * meanwhile, or cannot be dead-lettered.
	 */
	boolean carryOut(Command command, Delivery delivery) {
		// A record of a lane that is not served here can hold up its partition, too.
		QueueEngine engine = this.engines.get(Math.max(0, delivery.context().index()));
		Interventions interventions = engine.settler().interventions();
		String why = command.toString();
		Destination letters = deadLetterOf(delivery);
		return switch (command.action()) {
			case RETRY -> interventions.retry(delivery, why);
			case DEAD_LETTER -> letters != null && interventions.deadLetter(delivery, letters, why);
			case SKIP -> interventions.skip(delivery, why);
			case PAUSE -> throw new IllegalArgumentException("Not for a record: " + command);
		};
	}

	/** Whether all instances of the group share a rate. */
	boolean isRateShared() {
		return this.engines.stream()
			.map((engine) -> engine.settings().workers().rate())
			.anyMatch((rate) -> rate != null && rate.isShared());
	}

	/** Whether an operator has paused the queue. */
	boolean isPausedByOperator() {
		return this.engines.stream().allMatch((engine) -> engine.dispatcher().isPaused());
	}

	/** Whether all lanes are paused. */
	boolean isPaused() {
		return this.engines.stream().allMatch((engine) -> engine.circuits().isPaused());
	}

	List<CircuitState> circuitStates() {
		return this.engines.stream().flatMap((engine) -> engine.circuits().states().stream()).toList();
	}

	LimitReason limitReason() {
		return this.engines.stream()
			.map(QueueEngine::limitReason)
			.max(Comparator.naturalOrder())
			.orElse(LimitReason.MAX_IN_FLIGHT);
	}

	int sum(ToIntFunction<QueueEngine> number) {
		return this.engines.stream().mapToInt(number).sum();
	}

	DeadLetterPublisher deadLetters() {
		return this.deadLetters;
	}

	ByteBudget bytes() {
		return this.bytes;
	}

	IntakeCounts intakeCounts() {
		return this.intakeCounts;
	}

	Outcomes outcomes() {
		return this.outcomes;
	}

}
