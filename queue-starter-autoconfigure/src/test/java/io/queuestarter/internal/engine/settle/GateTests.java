package io.queuestarter.internal.engine.settle;

import java.net.ConnectException;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;

import org.assertj.core.api.InstanceOfAssertFactories;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.QueueBusyException;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.WaitReason;
import io.queuestarter.internal.engine.delivery.attempt.Attempt;
import io.queuestarter.internal.engine.gate.Grant;
import io.queuestarter.internal.engine.gate.Limit;
import io.queuestarter.internal.engine.gate.Line;
import io.queuestarter.internal.engine.gate.Obstacle;
import io.queuestarter.internal.engine.gate.Scope;
import io.queuestarter.internal.engine.settle.ManualLane.Option;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The gate is asked before a record gets a slot, and treats all scopes alike.
 */
class GateTests {

	private static final Exception DOWN = new ConnectException("refused");

	private ManualLane lane = new ManualLane(100);

	@ParameterizedTest
	@CsvSource({ ",", "visa,", ", acme", "visa, acme" })
	void recordsInAnOutageGetNoSlotButOneEachSecond(String provider, String tenant) {
		this.lane = (tenant != null) ? new ManualLane(100, Option.TENANTS) : this.lane;
		Attempt first = this.lane.start("provider", provider, "tenant", tenant);
		first.handled();
		first.circuit().pauseOfAll().pause(DOWN);

		List<Delivery> records = submit(30, "provider", provider, "tenant", tenant);

		assertThat(this.lane.slotsGiven).isOne();
		assertThat(records).allMatch((each) -> each.waitsFor() == WaitReason.OUTAGE && each.attempts() == 0);
		assertThat(this.lane.parkedRecords.waiting()).isEqualTo(30);
		assertThat(this.lane.dispatcher.buffered()).isZero();

		IntStream.range(0, 30).forEach((tenth) -> this.lane.pass(Duration.ofMillis(100)));
		assertThat(this.lane.slotsGiven).isEqualTo(1 + 3);

		running(records).getFirst().attempt().handled();
		assertThat(running(records)).hasSize(29);
		assertThat(this.lane.slotsGiven).isEqualTo(1 + 30);
		assertThat(this.lane.parkedRecords.waiting()).isZero();
	}

	@ParameterizedTest
	@CsvSource({ "visa,", ", acme", "visa, acme" })
	void recordsOfABusyScopeGetNoSlotBeyondItsLimit(String provider, String tenant) {
		this.lane = (tenant != null) ? new ManualLane(100, Option.TENANTS) : this.lane;
		this.lane.start("provider", provider, "tenant", tenant)
			.failed(new QueueBusyException(Duration.ofSeconds(1), null));

		List<Delivery> records = submit(30, "provider", provider, "tenant", tenant);
		Delivery other = this.lane.submit("provider", "amex", "tenant", "other");

		assertThat(running(records)).hasSize(7);
		assertThat(records.getLast().waitsFor()).isEqualTo(WaitReason.TENANT);
		assertThat(other.state()).isEqualTo(DeliveryState.IN_FLIGHT);
		assertThat(this.lane.slotsGiven).isEqualTo(1 + 7 + 1);
	}

	@Test
	void retryOfAPausedPartitionGetsNoSlotUntilThePauseEnds() {
		Attempt first = this.lane.start();
		first.failed(new IllegalStateException());
		pausePartitions(first.delivery().source().toString());

		this.lane.pass(Duration.ofSeconds(1));
		assertThat(first.delivery().waitsFor()).isEqualTo(WaitReason.PAUSE);
		assertThat(this.lane.slotsGiven).isOne();

		pausePartitions();
		assertThat(ManualLane.running(first.delivery()).attempt()).isEqualTo(2);
	}

	@Test
	void pauseOfAPartitionOutranksAnOutageAndGetsNoTrial() {
		this.lane.circuit().pauseOfAll().pause(DOWN);
		Delivery record = this.lane.submit();
		pausePartitions(record.source().toString());

		this.lane.pass(Duration.ofSeconds(5));
		assertThat(record.waitsFor()).isEqualTo(WaitReason.PAUSE);
		assertThat(this.lane.slotsGiven).isZero();
		assertThat(this.lane.parkedRecords.limits().outages().snapshot()).as("what give-up takes").isEmpty();

		pausePartitions();
		assertThat(this.lane.parkedRecords.limits().outages().snapshot()).containsExactly(record);
		this.lane.pass(Duration.ofMillis(100));
		assertThat(record.state()).isEqualTo(DeliveryState.IN_FLIGHT);
	}

	@Test
	void keyKeepsItsOrderThroughAnOutage() {
		this.lane = new ManualLane(100, Option.ORDERED);
		List<Delivery> records = submit(5, "key", "k");
		this.lane.circuit().pauseOfAll().pause(DOWN);
		ManualLane.running(records.getFirst()).failed(DOWN);
		assertThat(records).extracting(Delivery::waitsFor)
			.containsExactly(WaitReason.OUTAGE, WaitReason.KEY, WaitReason.KEY, WaitReason.KEY, WaitReason.KEY);

		this.lane.pass(Duration.ofSeconds(1));

		for (Delivery record : records) {
			assertThat(running(records)).containsExactly(record);
			record.attempt().handled();
		}
	}

	/** CONTRIBUTING.md shows this limit. */
	@Test
	void limitOfOneClassHoldsItsScopeAndGivesTheReason() {
		AtomicBoolean isNight = new AtomicBoolean(true);
		this.lane.dispatcher.gate().add(new NightlyBreak(isNight::get));

		Delivery held = this.lane.submit("provider", "bank");
		this.lane.start("provider", "visa");
		this.lane.pass(Duration.ofSeconds(1));
		assertThat(held.waitsFor()).isEqualTo(WaitReason.PAUSE);
		assertThat(this.lane.slotsGiven).isOne();

		isNight.set(false);
		this.lane.pass(Duration.ofMillis(100));
		assertThat(ManualLane.running(held).attempt()).isOne();
	}

	@Test
	void limitThatGrantsLeastIsTheReason() {
		this.lane = new ManualLane(1);
		this.lane.start();
		Delivery record = this.lane.submit();
		Map<Obstacle, Integer> grants = new EnumMap<>(Map.of(Obstacle.SCOPE_PAUSE, 2, Obstacle.SCOPE_RATE, 1));
		for (Obstacle reason : List.of(Obstacle.SCOPE_RATE, Obstacle.SCOPE_PAUSE)) {
			this.lane.dispatcher.gate().add(new Limit<>() {

				@Override
				public Grant grant(Line line) {
					return new Grant(grants.get(reason), reason);
				}

			});
		}

		assertThat(record.waitsFor()).isEqualTo(WaitReason.SLOT);
		grants.put(Obstacle.SCOPE_RATE, 0);
		assertThat(record.waitsFor()).isEqualTo(WaitReason.RATE);
		grants.put(Obstacle.SCOPE_PAUSE, 0);
		assertThat(record.waitsFor()).isEqualTo(WaitReason.PAUSE);
	}

	@Test
	void scopesWithoutRecordsAndEndedPausesAreForgotten() {
		this.lane = new ManualLane(100, Option.TENANTS);
		this.lane.circuit().pauseOfAll().pause(DOWN);
		List<Delivery> records = IntStream.range(0, 1_000)
			.mapToObj((number) -> this.lane.submit("tenant", "t" + number))
			.toList();
		records.subList(1, 1_000).forEach(Delivery::release);

		this.lane.pass(Duration.ofSeconds(1));
		ManualLane.running(records.getFirst()).handled();
		this.lane.pass(Duration.ofSeconds(1));

		assertThat(this.lane.parkedRecords.waiting()).isZero();
		assertThat(this.lane.dispatcher).extracting("lines.lines").isEqualTo(Map.of());
		assertThat(this.lane.dispatcher).extracting("lines.scopes", InstanceOfAssertFactories.MAP)
			.containsOnlyKeys(Scope.LANE);
		assertThat(this.lane.parkedRecords).extracting("limits.outages.closing").isEqualTo(Map.of());
	}

	private void pausePartitions(String... names) {
		this.lane.parkedRecords.limits().partitions().pause(Set.of(names));
	}

	private List<Delivery> submit(int count, String... headers) {
		return IntStream.range(0, count).mapToObj((index) -> this.lane.submit(headers)).toList();
	}

	private static List<Delivery> running(List<Delivery> records) {
		return records.stream().filter((each) -> each.state() == DeliveryState.IN_FLIGHT).toList();
	}

	record NightlyBreak(BooleanSupplier isNight) implements Limit<Delivery> {

		@Override
		public @Nullable Grant grant(Line line) {
			boolean isClosed = "bank".equals(line.scope().key()) && this.isNight.getAsBoolean();
			return isClosed ? new Grant(0, Obstacle.SCOPE_PAUSE) : null;
		}

	}

}
