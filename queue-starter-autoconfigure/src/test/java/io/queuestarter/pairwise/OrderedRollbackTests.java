package io.queuestarter.pairwise;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

import org.apache.kafka.clients.consumer.Consumer;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.kafka.listener.ConsumerAwareRebalanceListener;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The order holds while a plain consumer replaces an instance. That consumer reads no
 * handover mark, which is why ordered queues hand over no calls (ADR 15).
 */
@ExtendWith(Quiet.class)
class OrderedRollbackTests {

	/** When the plain consumer got each record. */
	private final Map<Trip, Long> received = new HashMap<>();

	/**
	 * The plain consumer joins after the stopping instance could have handed over, and
	 * before the other instance hears of the rebalance.
	 */
	@ParameterizedTest
	@ValueSource(strings = { "key", "partition" })
	void plainConsumerGetsNoKeyThatAStoppingInstanceStillRuns(String ordering) {
		World world = new Setup().with("ordering", ordering).on(2, 6).withReports().start();
		world.run(5_000);
		List<Trip> slow = world.send(6, (trip, number) -> {
			trip.key = "rider";
			trip.millis = 8_000;
		});
		world.send(6, (trip, number) -> trip.key = "rider");
		world.run(500);
		Instance staying = world.instances.get(0);
		staying.member.isBetweenHeartbeats = true;
		staying.timer.schedule(() -> joinPlainConsumer(world, staying), 600, TimeUnit.MILLISECONDS);
		Runnable heartbeat = () -> staying.member.isBetweenHeartbeats = false;
		staying.timer.schedule(heartbeat, 800, TimeUnit.MILLISECONDS);

		Instance stopping = world.instances.get(1);
		world.leave(stopping);
		world.run(1_000);

		assertThat(this.received.keySet()).anyMatch((trip) -> slow.get(trip.partition).processedBy == stopping);
		assertThat(this.received)
			.allSatisfy((trip, millis) -> assertThat(millis).as("Time at which the plain consumer got %s", trip)
				.isGreaterThanOrEqualTo(slow.get(trip.partition).processed));
	}

	private void joinPlainConsumer(World world, Instance staying) {
		Consumer<byte[], byte[]> plain = new FakeConsumer(world.kafka).proxy();
		plain.subscribe(world.sources, new ConsumerAwareRebalanceListener() {
		});
		// The world's own events wait while an instance stops, so this borrows a timer.
		staying.timer.scheduleWithFixedDelay(
				() -> plain.poll(Duration.ZERO)
					.forEach((record) -> this.received.putIfAbsent(world.tripOf(record.value()), world.millis())),
				world.step, world.step, TimeUnit.MILLISECONDS);
	}

}
