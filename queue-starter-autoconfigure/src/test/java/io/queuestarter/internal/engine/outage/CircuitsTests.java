package io.queuestarter.internal.engine.outage;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import io.github.resilience4j.circuitbreaker.CircuitBreaker;
import io.github.resilience4j.circuitbreaker.CircuitBreaker.EventPublisher;
import io.github.resilience4j.circuitbreaker.CircuitBreakerConfig;
import io.github.resilience4j.circuitbreaker.CircuitBreakerRegistry;
import io.github.resilience4j.core.EventProcessor;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

import io.queuestarter.test.ManualClock;
import io.queuestarter.testkit.Records;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.ArgumentMatchers.any;
import static org.mockito.ArgumentMatchers.anyLong;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

@ExtendWith(OutputCaptureExtension.class)
class CircuitsTests {

	private static final long SECOND = Duration.ofSeconds(1).toNanos();

	private static final IllegalStateException DOWN = new IllegalStateException("down");

	private final Traffic traffic = mock();

	private final ManualClock clock = new ManualClock();

	private final CircuitBreakerRegistry registry = CircuitBreakerRegistry.ofDefaults();

	@Test
	void fiftyOutagesInARowBeginAPause(CapturedOutput output) {
		Circuit circuit = circuits(null).of(null);

		fail(circuit, 49, true);
		circuit.succeeded(null, now(), now());
		fail(circuit, 49, true);
		assertThat(circuit.isPaused()).isFalse();
		fail(circuit, 1, true);

		assertThat(circuit.isPaused()).isTrue();
		assertThat(circuit.state().reason()).startsWith("java.lang.IllegalStateException at ");
		assertThat(output).containsOnlyOnce(
				"Queue 'orders' paused after repeated failures, last: java.lang.IllegalStateException at ");
	}

	@Test
	void registryHasOnlyAHashOfAKeyThatIsATenant() {
		this.registry.circuitBreaker("orders.configured");
		Circuits circuits = new Circuits(
				new OutageSettings("orders", "provider", "tenant", true, true, false, false, false), this.registry,
				null, this.clock);
		for (String names : List.of("acme acme", "configured configured", "visa acme")) {
			ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>("trips", 0, 0, null, null);
			record.headers().add("provider", names.split(" ")[0].getBytes(StandardCharsets.UTF_8));
			record.headers().add("tenant", names.split(" ")[1].getBytes(StandardCharsets.UTF_8));
			assertThat(circuits.of(record).state().name()).isEqualTo("orders." + names.split(" ")[0]);
		}

		assertThat(this.registry.getAllCircuitBreakers()).map((breaker) -> breaker.getName())
			.containsExactlyInAnyOrder("orders", "orders.44090656db01", "orders.configured", "orders.visa");
		circuits.release(Set.of());
		assertThat(this.registry.getAllCircuitBreakers()).hasSize(1);
	}

	@Test
	void failuresOfCallsFromBeforeASuccessBeginNoPause() {
		Circuit circuit = circuits(null).of(null);
		long before = now();
		this.clock.advance(Duration.ofMillis(1));
		circuit.succeeded(null, now(), now());
		for (int failure = 0; failure < 250; failure++) {
			circuit.failed(new FailedCall(before, now(), DOWN, true, true, true, null), this.traffic);
		}
		fail(circuit, 49, true);
		assertThat(circuit.isPaused()).isFalse();
		fail(circuit, 1, true);
		assertThat(circuit.isPaused()).isTrue();
	}

	@Test
	void eachRunningCallOutweighsFiftyFailures() {
		given(this.traffic.runningSince(anyLong(), any())).willReturn(2);
		Circuit circuit = circuits(null).of(null);
		fail(circuit, 149, true);
		assertThat(circuit.isPaused()).isFalse();
		fail(circuit, 1, true);
		assertThat(circuit.isPaused()).isTrue();
	}

	@Test
	void twoHundredFailuresOfAnyKindInARowBeginAPause() {
		Circuit circuit = circuits(null).of(null);

		fail(circuit, 199, false);
		circuit.succeeded(null, now(), now());
		fail(circuit, 199, false);
		assertThat(circuit.isPaused()).isFalse();
		fail(circuit, 1, false);

		assertThat(circuit.isPaused()).isTrue();
	}

	@Test
	void oneAttemptASecondIsMadeDuringAPauseAndTheFirstThatSucceedsEndsIt(CapturedOutput output) {
		Circuit circuit = circuits(null).of(null);
		long before = now();
		fail(circuit, 50, true);

		assertThat(start(circuit)).isFalse();
		this.clock.advance(Duration.ofSeconds(1));
		assertThat(start(circuit)).isTrue();
		assertThat(start(circuit)).isFalse();
		long hanging = now();
		this.clock.advance(Duration.ofSeconds(1));
		assertThat(start(circuit)).as("although the first has not ended").isTrue();
		circuit.succeeded(null, before - 1, now());
		assertThat(circuit.isPaused()).as("it began before the pause").isTrue();

		circuit.succeeded(null, hanging, now());

		assertThat(circuit.isPaused()).isFalse();
		assertThat(start(circuit)).isTrue();
		assertThat(circuit.state()).isEqualTo(new CircuitState("orders", false, null, null));
		assertThat(output).contains("Queue 'orders' resumed after a pause of 2 s");
	}

	@Test
	void clockOfWorkStandsStillDuringPauses() {
		Circuits circuits = circuits(null);
		Circuit circuit = circuits.of(null);
		CircuitBreaker breaker = this.registry.circuitBreaker("orders");
		this.clock.advance(Duration.ofSeconds(1));
		long before = circuit.workingNanos(null, now());
		breaker.transitionToOpenState();
		circuits.followBreakers();
		assertThat(circuit.isPaused()).isTrue();
		this.clock.advance(Duration.ofHours(1));
		assertThat(circuit.workingNanos(null, now())).isEqualTo(before);
		breaker.transitionToClosedState();
		circuits.followBreakers();
		assertThat(circuit.isPaused()).isFalse();
		this.clock.advance(Duration.ofSeconds(2));

		assertThat(circuit.workingNanos(null, now()) - before).isEqualTo(2 * SECOND);
	}

	@Test
	void breakerThatIsForcedOpenIsLeftToWhoDidIt() {
		Circuit circuit = circuits(null).of(null);
		this.registry.circuitBreaker("orders").transitionToForcedOpenState();
		this.clock.advance(Duration.ofSeconds(5));

		assertThat(start(circuit)).isFalse();
		circuit.succeeded(null, now(), now());

		assertThat(circuit.isPaused()).isTrue();
	}

	@Test
	void breakerThatIsDisabledNeverPauses() {
		Circuit circuit = circuits(null).of(null);
		this.registry.circuitBreaker("orders").transitionToDisabledState();

		fail(circuit, 1_000, true);

		assertThat(circuit.isPaused()).isFalse();
	}

	@Test
	void applicationConfiguresWhenTheBreakerOpens() {
		this.registry.circuitBreaker("orders",
				CircuitBreakerConfig.custom().minimumNumberOfCalls(4).failureRateThreshold(50).build());
		Circuit circuit = circuits(null).of(null);

		circuit.succeeded(null, now(), now());
		circuit.succeeded(null, now(), now());
		fail(circuit, 2, true);

		assertThat(circuit.isPaused()).isTrue();
	}

	@Test
	void noEventIsBuiltForAnAttemptUnlessSomebodyListens() {
		circuits(null);

		EventPublisher publisher = this.registry.circuitBreaker("orders").getEventPublisher();

		assertThat(((EventProcessor<?>) publisher).hasConsumers()).isFalse();
	}

	@Test
	void recordsOfOneKeyShareACircuit() {
		Circuits circuits = circuits("provider");
		this.registry.circuitBreaker("orders.visa").transitionToOpenState();

		assertThat(start(circuits.of(record("visa")))).isFalse();
		assertThat(start(circuits.of(record("mastercard")))).isTrue();
		assertThat(circuits.of(record("visa"))).isSameAs(circuits.of(record("visa")));
		assertThat(circuits.of(record(null))).isSameAs(circuits.of(null));
		assertThat(circuits.isPaused()).as("intake goes on").isFalse();
	}

	@Test
	void breakerOfAKeyIsConfiguredLikeTheInstance() {
		this.registry.circuitBreaker("orders", CircuitBreakerConfig.custom().failureRateThreshold(7).build());
		Circuits circuits = circuits("provider");

		circuits.of(record("visa"));

		assertThat(this.registry.circuitBreaker("orders.visa").getCircuitBreakerConfig().getFailureRateThreshold())
			.isEqualTo(7);
	}

	@Test
	void keysBeyondAHundredShareOneCircuit() {
		Circuits circuits = circuits("provider");

		IntStream.range(0, 10_000).forEach((key) -> circuits.of(record("key-" + key)));

		assertThat(circuits.states()).hasSizeLessThanOrEqualTo(102);
		assertThat(circuits.of(record("key-9998"))).isSameAs(circuits.of(record("key-9999")));
	}

	@Test
	void keyThatCannotBeToldIsNoKey() {
		Circuits circuits = new Circuits(new OutageSettings("orders", null), this.registry, (record) -> {
			throw new IllegalStateException("no key");
		}, new ManualClock());

		assertThat(circuits.of(record("visa"))).isSameAs(circuits.of(null));
	}

	@Test
	void keyThatThrowsACheckedExceptionOrAnErrorIsNoKey() {
		for (Throwable error : List.of(new IOException("no key"), new AssertionError(), new NoClassDefFoundError())) {
			Circuits circuits = new Circuits(new OutageSettings("orders", null), this.registry, (record) -> {
				throw CircuitsTests.<RuntimeException>sneak(error);
			}, new ManualClock());

			assertThat(circuits.of(record("visa"))).isSameAs(circuits.of(null));
		}
	}

	@Test
	void registryThatThrowsOnANewBreakerLeavesTheCommonOne() {
		Circuits circuits = circuits("provider");
		this.registry.getEventPublisher().onEntryAdded((event) -> {
			throw new IllegalStateException("no breaker");
		});

		assertThat(circuits.of(record("visa"))).isNotNull().extracting((circuit) -> start(circuit)).isEqualTo(true);
	}

	@Test
	void eventConsumerThatThrowsChangesNothing() {
		this.registry.circuitBreaker("orders", CircuitBreakerConfig.custom().minimumNumberOfCalls(10).build())
			.getEventPublisher()
			.onEvent((event) -> {
				throw CircuitsTests.<RuntimeException>sneak(new IOException("no event"));
			});
		Circuit circuit = circuits(null).of(null);

		circuit.succeeded(null, SECOND, 2 * SECOND);
		for (int failure = 0; failure < 9; failure++) {
			circuit.failed(new FailedCall(SECOND, 2 * SECOND, DOWN, true, true, true, null), this.traffic);
		}

		assertThat(circuit.isPaused()).isTrue();
	}

	@Test
	void eventConsumerThatHangsHoldsUpNoOtherOutcome() throws InterruptedException {
		CountDownLatch hangs = new CountDownLatch(1);
		CountDownLatch over = new CountDownLatch(1);
		this.registry.circuitBreaker("orders").getEventPublisher().onError((event) -> {
			hangs.countDown();
			try {
				over.await();
			}
			catch (InterruptedException ex) {
				Thread.currentThread().interrupt();
			}
		});
		Circuit circuit = circuits(null).of(null);
		Thread hanging = new Thread(
				() -> circuit.failed(new FailedCall(SECOND, 2 * SECOND, DOWN, true, true, true, null), this.traffic));
		hanging.start();
		assertThat(hangs.await(30, TimeUnit.SECONDS)).isTrue();

		Thread other = new Thread(() -> circuit.succeeded(null, 3 * SECOND, 4 * SECOND));
		other.start();
		other.join(30_000);
		boolean heldUp = other.isAlive();
		over.countDown();
		hanging.join();

		assertThat(heldUp).isFalse();
		assertThat(this.registry.circuitBreaker("orders").getMetrics().getNumberOfSuccessfulCalls()).isOne();
	}

	@SuppressWarnings("unchecked")
	private static <E extends Throwable> E sneak(Throwable error) throws E {
		throw (E) error;
	}

	@Test
	void inventedKeysDoNotTakeTheBreakersOfOthersForGood() {
		Circuits circuits = circuits("provider");
		IntStream.range(0, 150).forEach((number) -> circuits.of(record("invented-" + number)));
		assertThat(circuits.of(record("visa")).state().name()).isEqualTo("orders.others");

		this.clock.advance(Duration.ofMinutes(10));

		assertThat(circuits.of(record("visa")).state().name()).isEqualTo("orders.visa");
		assertThat(this.registry.getAllCircuitBreakers()).hasSizeLessThan(5);
	}

	@Test
	void nameOfABreakerIsShortAndPrintable() {
		assertThat(circuits("provider").of(record("visa\nERROR " + "x".repeat(900_000))).state().name())
			.startsWith("orders.visa?ERROR x")
			.hasSizeLessThan(120);
	}

	private Circuits circuits(@Nullable String header) {
		return new Circuits(new OutageSettings("orders", header), this.registry, null, this.clock);
	}

	private long now() {
		return this.clock.nanoTime();
	}

	private void fail(Circuit circuit, int times, boolean isOutage) {
		for (int i = 0; i < times; i++) {
			circuit.failed(new FailedCall(now(), now(), DOWN, isOutage, true, true, null), this.traffic);
		}
	}

	private static ConsumerRecord<byte[], byte[]> record(@Nullable String provider) {
		ConsumerRecord<byte[], byte[]> record = Records.record(Records.partition(0), 0, 10);
		if (provider != null) {
			record.headers().add("provider", provider.getBytes(StandardCharsets.UTF_8));
		}
		return record;
	}

	/** Starts a record, if it may run or be the trial. */
	private static boolean start(Circuit circuit) {
		OutagePause pause = circuit.pauseOfAll();
		if (!pause.followBreaker()) {
			return true;
		}
		boolean isTrial = pause.isTrialDue();
		if (isTrial) {
			pause.trialStarted();
			pause.noteLasting();
		}
		return isTrial;
	}

}
