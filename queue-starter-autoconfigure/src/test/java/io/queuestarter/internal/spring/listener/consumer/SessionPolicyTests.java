package io.queuestarter.internal.spring.listener.consumer;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.autoconfigure.Settings;
import io.queuestarter.testkit.LogLines;

import static org.assertj.core.api.Assertions.assertThat;

/** The timers that {@code takeover-time} leads to, with each group protocol. */
class SessionPolicyTests {

	private final List<CompletableFuture<Map<String, String>>> requests = new ArrayList<>();

	private long nanos;

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			                              |                             | 1   | 8000  | 500  | 36600
			takeover-time=20s             |                             | 1   | 20000 | 1250 | 36600
			takeover-time=2m              |                             | 1   | 120000 |     | 36600
			                              | session.timeout.ms=13000    | 1   |       | 500  | 11000
			                              | heartbeat.interval.ms=1000  | 1   | 8000  |      | 36200
			                              | heartbeat.interval.ms=10000 | 1   | 30000 |      | 38000
			                              | heartbeat.interval.ms=20000 | 1   |       |      | 40000
			ordering=key                  |                             | 1   |       | 500  | 36600
			                              | group.instance.id=pod-1     | 1   |       | 500  | 36600
			takeover-time=8s ordering=key | group.instance.id=pod-1     | 1   | 8000  | 500  | 36600
			                              |                             | 50  | 8000  | 500  | 36600
			                              |                             | 200 | 8000  | 2000 | 36600
			                              |                             | 900 | 9000  |      | 36600
			""")
	void classicProtocolGetsTheTimersThatTheApplicationHasNotSet(String keys, String kafka, int consumers,
			String session, String heartbeat, long patience) {
		ClassicSession policy = new ClassicSession(Settings.of(parse(keys), false),
				new ConsumerSettings(parse(kafka), new Properties()), consumers, new AtomicBoolean());

		Properties added = policy.applyTo(new Properties());

		assertThat(added.getProperty("session.timeout.ms")).isEqualTo(session);
		assertThat(added.getProperty("heartbeat.interval.ms")).isEqualTo(heartbeat);
		assertThat(policy.patience()).hasMillis(patience);
		assertThat(policy.fallBack()).isEqualTo(session != null);
		assertThat(policy.applyTo(new Properties()).getProperty("session.timeout.ms"))
			.isEqualTo((session != null) ? "45000" : null);
	}

	@ParameterizedTest
	@CsvSource(delimiter = '|', textBlock = """
			takeover-time=8s | session.timeout.ms=45000    | 45000 ms after a crash.*session.timeout.ms wins
			takeover-time=8s | heartbeat.interval.ms=10000 | 30000 ms after a crash.*three heartbeats of 10000 ms
			takeover-time=8s | heartbeat.interval.ms=1000  |
			                 | session.timeout.ms=45000    |
			""")
	void ownTakeoverTimeThatDoesNotApplyIsWarnedOf(String keys, String kafka, String warning) {
		ConsumerSettings settings = new ConsumerSettings(parse(kafka), new Properties());
		ClassicSession policy = new ClassicSession(Settings.of(parse(keys), false), settings, 1, new AtomicBoolean());

		try (LogLines lines = LogLines.of(ClassicSession.class.getName(), Level.WARN)) {
			policy.warnIfOverruled(settings);

			assertThat(lines.texts(Level.WARN)).hasSize((warning != null) ? 1 : 0)
				.allSatisfy((line) -> assertThat(line).containsPattern(warning));
		}
	}

	@ParameterizedTest
	@CsvSource({ ",1", "group.instance.id=pod-1,0" })
	void staticMemberIsNotAdvisedToShortenItsSession(String kafka, int advice) {
		try (LogLines lines = LogLines.of(BrokerSession.class.getName(), Level.INFO)) {
			ofBroker(null, kafka).longestSilence();
			this.requests.get(0)
				.complete(Map.of("consumer.session.timeout.ms", "45000", "consumer.heartbeat.interval.ms", "5000"));

			assertThat(lines.texts(Level.INFO)).hasSize(advice);
		}
	}

	@Test
	void consumerProtocolFollowsTheBroker() {
		BrokerSession policy = ofBroker(null, null);
		assertThat(policy.longestSilence()).hasMillis(36_600);

		this.requests.get(0)
			.complete(Map.of("consumer.session.timeout.ms", "8000", "consumer.heartbeat.interval.ms", "500"));
		this.nanos += TimeUnit.MINUTES.toNanos(1);
		policy.longestSilence();
		this.requests.get(1).completeExceptionally(new DisconnectException());

		assertThat(policy.longestSilence()).hasMillis(6_500);
		assertThat(policy.isShortened()).isTrue();
		assertThat(policy.patience()).hasMillis(36_600);
		assertThat(this.requests).hasSize(2);
	}

	@ParameterizedTest
	@CsvSource({ ",36600", "takeover-time=8s,6500", "takeover-time=2m,36600" })
	void deniedConfigurationIsMentionedOnceAndRarelyRequested(String keys, long silence) {
		BrokerSession policy = ofBroker(keys, null);
		try (LogLines lines = LogLines.of(BrokerSession.class.getName(), Level.INFO)) {
			for (int minute = 0; minute < 90; minute++) {
				assertThat(policy.longestSilence()).hasMillis(silence);
				this.requests
					.forEach((request) -> request.completeExceptionally(new GroupAuthorizationException("denied")));
				this.nanos += TimeUnit.MINUTES.toNanos(1);
			}

			assertThat(this.requests).hasSize(2);
			assertThat(lines.texts(Level.INFO)).singleElement()
				.asString()
				.contains("takeover-time", "DESCRIBE_CONFIGS");
		}
	}

	private BrokerSession ofBroker(String keys, String kafka) {
		return new BrokerSession(Settings.of(parse(keys), false), new ConsumerSettings(parse(kafka), new Properties()),
				() -> {
					this.requests.add(new CompletableFuture<>());
					return this.requests.get(this.requests.size() - 1);
				}, () -> this.nanos);
	}

	private static Map<String, Object> parse(String pairs) {
		return Stream.ofNullable(pairs)
			.flatMap((text) -> Stream.of(text.split(" ")))
			.map((pair) -> pair.split("="))
			.collect(Collectors.toMap((pair) -> pair[0], (pair) -> pair[1]));
	}

}
