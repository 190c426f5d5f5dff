package io.queuestarter.internal.engine.pace;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.stream.DoubleStream;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

/**
 * Tests for {@link RateShare}, in virtual time. Instances exchange reports once a second.
 */
class RateShareTests {

	private static final long SECOND = TimeUnit.SECONDS.toNanos(1);

	private final List<Instance> instances = new ArrayList<>();

	private long now;

	@Test
	void busyInstanceGetsWhatTheOthersDoNotUseAndGivesItBack() {
		Instance busy = add(0.4, 1);
		Instance quiet = add(0.3, 0.04);
		Instance idle = add(0.3, 0);

		run(8, () -> true);
		assertThat(busy.part()).isCloseTo(0.935, within(0.001));
		assertThat(quiet.part()).isCloseTo(0.05, within(0.001));

		idle.need = 1;
		run(7, () -> true);
		assertThat(idle.part()).isGreaterThanOrEqualTo(0.3);
		assertThat(busy.part() + idle.part()).isGreaterThan(0.94);
	}

	@Test
	void loansEndWithTheirLenderAndWithARebalance() {
		Instance busy = add(0.5, 1);
		add(0.5, 0);
		run(8, () -> true);

		assertThat(busy.share.currentPart(0.6, this.now)).isEqualTo(0.6);
		run(5, () -> false);
		assertThat(busy.part()).isEqualTo(0.5);
	}

	@Test
	void instanceWhoseFirstRecordsAreStillOnTheWayLendsNothing() {
		add(0.5, 1);
		Instance joined = add(0.5, 0);

		run(2, () -> true);
		joined.need = 1;

		assertThat(joined.part()).isEqualTo(0.5);
	}

	@Test
	void loanWhoseReportIsWrittenLateLastsFromThen() {
		RateShare lender = new RateShare();
		lender.exchange("idle", 0.5, 0, List.of(), -5 * SECOND);
		lender.exchange("idle", 0.5, 0,
				List.of(new RateShare.Peer("busy", Duration.ZERO, new RateShare.Use(0.5, Map.of()))), 0);

		lender.reported(10 * SECOND);

		assertThat(lender.currentPart(0.5, 13 * SECOND)).isCloseTo(0.025, within(0.001));
		assertThat(lender.currentPart(0.5, 14 * SECOND)).isEqualTo(0.5);
	}

	@ParameterizedTest
	@ValueSource(longs = { 1, 2, 3, 4, 5 })
	void partsNeverExceedTheRateWhicheverReportsAreLost(long seed) {
		Random random = new Random(seed);
		DoubleStream.of(0.1, 0.2, 0.3, 0.4).forEach((own) -> add(own, 0));

		for (int round = 0; round < 500; round++) {
			this.instances.get(random.nextInt(4)).need = random.nextBoolean() ? 1 : random.nextDouble() / 4;
			run(1 + random.nextInt(3), () -> random.nextInt(3) > 0);
		}
	}

	private Instance add(double own, double need) {
		Instance instance = new Instance("instance " + this.instances.size(), own);
		instance.need = need;
		this.instances.add(instance);
		return instance;
	}

	private void run(int seconds, BooleanSupplier arrives) {
		for (int turn = 0; turn < seconds * this.instances.size(); turn++) {
			this.now += SECOND / this.instances.size();
			Instance instance = this.instances.get(turn % this.instances.size());
			List<RateShare.Peer> peers = instance.heard.entrySet()
				.stream()
				.map((last) -> new RateShare.Peer(last.getKey(), Duration.ofNanos(this.now - last.getValue().nanos()),
						last.getValue().use()))
				.toList();
			Heard report = new Heard(
					instance.share.exchange(instance.name, instance.own, instance.need, peers, this.now), this.now);
			this.instances.stream()
				.filter((other) -> other != instance && arrives.getAsBoolean())
				.forEach((other) -> other.heard.put(instance.name, report));
			assertThat(this.instances.stream().mapToDouble(Instance::part).sum()).isLessThan(1.000001);
		}
	}

	private record Heard(RateShare.Use use, long nanos) {
	}

	private final class Instance {

		final RateShare share = new RateShare();

		final Map<String, Heard> heard = new HashMap<>();

		final String name;

		final double own;

		double need;

		Instance(String name, double own) {
			this.name = name;
			this.own = own;
		}

		double part() {
			return this.share.currentPart(this.own, RateShareTests.this.now);
		}

	}

}
