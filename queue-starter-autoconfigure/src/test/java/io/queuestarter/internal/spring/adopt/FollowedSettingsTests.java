package io.queuestarter.internal.spring.adopt;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

import ch.qos.logback.classic.Level;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.ObservationRegistry;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.Deserializer;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.scope.ScopedObject;
import org.springframework.aop.support.DelegatingIntroductionInterceptor;
import org.springframework.aop.target.HotSwappableTargetSource;
import org.springframework.beans.BeanUtils;
import org.springframework.kafka.core.DefaultKafkaConsumerFactory;
import org.springframework.kafka.event.NonResponsiveConsumerEvent;
import org.springframework.kafka.listener.CommonContainerStoppingErrorHandler;
import org.springframework.kafka.listener.CommonErrorHandler;
import org.springframework.kafka.listener.ConcurrentMessageListenerContainer;
import org.springframework.kafka.listener.ContainerProperties;
import org.springframework.kafka.listener.DefaultErrorHandler;
import org.springframework.kafka.listener.RetryListener;
import org.springframework.kafka.support.Acknowledgment;
import org.springframework.scheduling.concurrent.ThreadPoolTaskExecutor;
import org.springframework.security.authentication.TestingAuthenticationToken;
import org.springframework.security.core.context.SecurityContextHolder;
import org.springframework.security.task.DelegatingSecurityContextAsyncTaskExecutor;
import org.springframework.util.Assert;
import org.springframework.util.backoff.FixedBackOff;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;

/**
 * Settings whose effect {@link SameResultsTests} cannot see. Most tests run a plain and
 * an adopted listener, and expect the same of both.
 */
@Tag("broker")
class FollowedSettingsTests {

	private final String topic = Broker.newTopic("followed", 2);

	private final List<Side> sides = List.of(new Side("plain"), new Side("adopted"));

	private final CountDownLatch release = new CountDownLatch(1);

	private final QueueApp.Builder builder = QueueApp.of()
		.with("kafka-queue.adopt", this.topic + "-adopted")
		.logging("io.queuestarter", Level.WARN);

	private QueueApp app;

	@AfterEach
	void stop() {
		this.release.countDown();
		Optional.ofNullable(this.app).ifPresent(QueueApp::close);
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void acknowledgementsOfARebalanceListenerAreCommitted(boolean areAsync) {
		send(0, "a", "b", "c", "d", "e");
		start(Listeners.OfRecord::new, (side) -> {
			side.properties().setAsyncAcks(areAsync);
			side.onRebalance(() -> {
				side.acknowledgments.forEach(Acknowledgment::acknowledge);
				side.acknowledgments.clear();
				side.seen.add("revoked");
			}, () -> side.seen.add("assigned"));
		});

		eventually((side) -> assertThat(side.calls).hasSize(5));
		this.sides.forEach((side) -> side.container().enforceRebalance());
		eventually((side) -> assertThat(side.seen).hasSize(3));
		eventually((side) -> assertThat(side.committed()).isEqualTo(5));
		send(0, "f");
		eventually((side) -> assertThat(side.calls).endsWith("f"));
		this.app.close();

		eventually((side) -> {
			assertThat(side.committed()).isEqualTo(6);
			assertThat(side.calls).hasSize(6);
			assertThat(side.seen).containsExactly("assigned", "revoked", "assigned", "revoked");
		});
	}

	@Test
	void acknowledgementAtAStopCountsAlthoughAnotherCallOutlastsTheDrain() {
		this.builder.with("kafka-queue.listeners." + this.topic + "-adopted.shutdown.drain-timeout", "200ms");
		send(0, "a", "b", "hangs");
		start(Listeners.OfRecord::new, (side) -> {
			side.properties().setAsyncAcks(true);
			side.onRebalance(() -> side.acknowledgments.forEach(Acknowledgment::acknowledge),
					() -> side.seen.add("assigned"));
		});
		eventually((side) -> assertThat(side.calls).hasSize(3));

		this.sides.get(1).container().stop();

		QueueApp.eventually().until(() -> this.sides.get(1).committed() == 2);
	}

	@Test
	void hangingCallIsReportedAndKeepsACooperativeRebalanceListenerWaiting() {
		List<NonResponsiveConsumerEvent> events = new CopyOnWriteArrayList<>();
		send(0, "hangs");
		start(Listeners.OfPayload::new, (side) -> {
			side.bean.factory.getConsumerFactory()
				.updateConfigs(Map.of("partition.assignment.strategy", CooperativeStickyAssignor.class.getName()));
			side.properties().setMonitorInterval(1);
			side.properties().setNoPollThreshold(30);
			side.bean.factory.setApplicationEventPublisher((event) -> {
				if (event instanceof NonResponsiveConsumerEvent silent) {
					events.add(silent);
				}
			});
			side.onRebalance(() -> side.seen.add("revoked"), () -> side.seen.add("assigned"));
		});
		eventually((side) -> assertThat(side.calls).hasSize(1));
		Consumer<Side> isReported = (side) -> assertThat(events)
			.anyMatch((event) -> event.getContainer(Object.class) == side.container());

		events.clear();
		eventually(isReported);
		assertThat(events).allMatch((event) -> event.getTimeSinceLastPoll() > 1_500);

		this.sides.forEach((side) -> side.container().enforceRebalance());
		QueueApp.eventually()
			.during(Duration.ofSeconds(1))
			.until(() -> this.sides.stream().allMatch((side) -> side.seen.size() == 1));
		this.release.countDown();
		eventually((side) -> assertThat(side.seen).containsExactly("assigned", "assigned"));
	}

	@ParameterizedTest
	@ValueSource(booleans = { false, true })
	void subclassOfTheConsumerFactorySetsItsPropertiesAndItsInstancesWin(boolean forcesAutoCommit) {
		try (var producer = new KafkaProducer<>(
				Map.of("bootstrap.servers", Broker.bootstrap(), "transactional.id", this.topic), new StringSerializer(),
				new StringSerializer())) {
			producer.initTransactions();
			producer.beginTransaction();
			producer.send(new ProducerRecord<>(this.topic, 0, null, "aborted"));
			producer.flush();
			producer.abortTransaction();
		}
		send(0, "HANGS");
		Deserializer<String> lowering = (name, bytes) -> new String(bytes, StandardCharsets.UTF_8)
			.toLowerCase(Locale.ROOT);

		start(Listeners.OfPayload::new, (side) -> {
			side.bean.factory.setContainerCustomizer((container) -> container.getContainerProperties()
				.getKafkaConsumerProperties()
				.put("value.deserializer", StringDeserializer.class.getName()));
			side.bean.factory.setConsumerFactory(new DefaultKafkaConsumerFactory<String, String>(
					Map.of("fetch.max.wait.ms", 20), lowering, lowering) {

				@Override
				protected org.apache.kafka.clients.consumer.Consumer<String, String> createKafkaConsumer(
						Map<String, Object> properties) {
					properties.putAll(Map.of("bootstrap.servers", Broker.bootstrap(), "isolation.level",
							"read_committed", "auto.offset.reset", "earliest", "enable.auto.commit", forcesAutoCommit,
							"auto.commit.interval.ms", 1));
					return super.createKafkaConsumer(properties);
				}

			});
		});

		eventually((side) -> assertThat(side.calls).containsExactly("hangs"));
		QueueApp.eventually().during(Duration.ofSeconds(1)).until(() -> this.sides.get(1).committed() <= 2);
		eventually(
				(side) -> assertThat(side.bean.factory.getConsumerFactory().getValueDeserializer()).isSameAs(lowering));
	}

	@ParameterizedTest
	@ValueSource(classes = { Listeners.OfPayload.class, Listeners.OfList.class })
	void errorHandlerAndConcurrencyOfTheRegistrysContainerApplyAtItsNextStart(Class<Listeners.Base> style) {
		start(() -> BeanUtils.instantiateClass(style), (side) -> side.bean.factory.setAutoStartup(false));
		for (Side side : this.sides) {
			DefaultErrorHandler handler = side.recovering("late");
			side.container().setCommonErrorHandler(handler);
			side.container().setConcurrency(2);
			side.container().start();
			assertThat(side.container().getCommonErrorHandler()).isSameAs(handler);
		}
		eventually((side) -> assertThat(side.container().getContainers())
			.allMatch((child) -> child.getAssignedPartitions().size() == 1));

		send(0, "hangs");
		eventually((side) -> assertThat(side.calls).hasSize(1));
		send(1, "fails");

		eventually((side) -> assertThat(side.seen).containsExactly("late"));
	}

	@Test
	void lateSettingThatCannotBeFollowedIsNamedOnce() {
		start(Listeners.OfPayload::new, (side) -> {
			side.bean.factory.setAutoStartup(false);
			side.bean.factory.setCommonErrorHandler(side.recovering("former"));
		});
		Side adopted = this.sides.get(1);

		adopted.container().setCommonErrorHandler(new CommonContainerStoppingErrorHandler());
		adopted.container().getContainerProperties().setIdleBetweenPolls(10);
		((DefaultKafkaConsumerFactory<String, String>) adopted.bean.factory.getConsumerFactory())
			.setValueDeserializer(new StringDeserializer());
		adopted.container().start();
		send(0, "fails");
		QueueApp.eventually().until(() -> adopted.seen.contains("former"));
		adopted.container().stop();
		adopted.container().start();

		assertThat(this.app.log().texts(Level.WARN).toString()).containsOnlyOnce("setCommonErrorHandler has no effect")
			.containsOnlyOnce("idleBetweenPolls")
			.containsOnlyOnce("former deserializers");
	}

	@Test
	void executorGivesCallsAndRebalancesTheContextOfTheThreadThatStartedThem() {
		ThreadLocal<String> tenant = new ThreadLocal<>();
		ThreadPoolTaskExecutor pool = new ThreadPoolTaskExecutor();
		pool.setCorePoolSize(1);
		pool.setTaskDecorator((task) -> new FutureTask<>(() -> {
			tenant.set("acme");
			task.run();
			tenant.remove();
		}, null));
		this.builder.prepare((context) -> context.registerBean("pool", ThreadPoolTaskExecutor.class, () -> pool))
			.with("kafka-queue.listeners." + this.topic + "-adopted.ordering", "unordered")
			.with("kafka-queue.listeners." + this.topic + "-adopted.dispatch.max-in-flight", 20);
		Broker.sendNumbers(this.topic, 2, 200);
		SecurityContextHolder.getContext().setAuthentication(new TestingAuthenticationToken("ada", ""));
		try {
			start(Listeners.OfPayload::new, (side) -> {
				Runnable note = () -> side.seen
					.add(SecurityContextHolder.getContext().getAuthentication().getName() + " of " + tenant.get());
				side.properties().setListenerTaskExecutor(new DelegatingSecurityContextAsyncTaskExecutor(pool));
				side.bean.code = (values, none) -> note.run();
				side.onRebalance(note, note);
			});
		}
		finally {
			SecurityContextHolder.clearContext();
		}

		eventually((side) -> assertThat(side.seen).hasSize(201).containsOnly("ada of acme"));
		assertThat(this.app.log().texts(Level.WARN)).noneMatch((line) -> line.contains("listenerTaskExecutor"));
		this.sides.forEach((side) -> side.container().stop());
	}

	@ParameterizedTest
	@CsvSource({ "true, true, false, true", "false, false, false, false", "false, false, , true" })
	void callIsTimedAndTracedUnlessObservationIsSwitchedOff(boolean isBatch, boolean isObserved, String property,
			boolean hasSpan) {
		if (property != null) {
			this.builder.with("spring.kafka.listener.observationEnabled", property);
		}
		MeterRegistry meters = new SimpleMeterRegistry();
		ObservationRegistry observations = ObservationRegistry.create();
		observations.observationConfig().observationHandler((context) -> {
			context.put("span", true);
			return false;
		});
		this.builder.prepare((context) -> {
			context.registerBean(MeterRegistry.class, () -> meters);
			context.registerBean(ObservationRegistry.class, () -> observations);
		});
		send(0, "a");

		start(isBatch ? Listeners.OfList::new : Listeners.OfPayload::new, (side) -> {
			side.properties().setObservationEnabled(isObserved);
			side.bean.code = (values,
					none) -> side.seen.add("span " + Optional.ofNullable(observations.getCurrentObservation())
						.filter((current) -> current.getContext().containsKey("span"))
						.isPresent());
		});

		QueueApp.eventually()
			.until(() -> meters.find("kafka.queue.process").timers().stream().mapToLong(Timer::count).sum() == 1);
		assertThat(this.sides.get(1).seen).containsExactly("span " + hasSpan);
	}

	@Test
	void errorHandlerOfAScopeIsFollowedThroughARefresh() {
		Map<Side, HotSwappableTargetSource> scopes = new HashMap<>();
		send(0, "fails");
		start(Listeners.OfPayload::new, (side) -> {
			scopes.put(side, new HotSwappableTargetSource(side.recovering("first")));
			side.bean.factory.setCommonErrorHandler(scopedProxy(scopes.get(side)));
		});
		eventually((side) -> assertThat(side.seen).containsExactly("first"));

		scopes.forEach((side, scope) -> scope.swap(side.recovering("second")));
		send(0, "fails");

		eventually((side) -> assertThat(side.seen).containsExactly("first", "second"));
	}

	@ParameterizedTest
	@ValueSource(classes = { Listeners.OfPayload.class, Listeners.OfList.class })
	@Variant(of = "errorHandlerAndConcurrencyOfTheRegistrysContainerApplyAtItsNextStart")
	void recordIsDeadLetteredIfARefreshAddsARecovererTooLate(Class<Listeners.Base> style) {
		send(0, "fails");
		start(() -> BeanUtils.instantiateClass(style), (side) -> {
			DefaultErrorHandler skipping = new DefaultErrorHandler(new FixedBackOff(0, 0));
			HotSwappableTargetSource scope = new HotSwappableTargetSource(skipping);
			skipping.setRetryListeners(mock(RetryListener.class, (call) -> {
				if (call.getMethod().getName().equals("recovered")) {
					scope.swap(side.recovering("late"));
				}
				return null;
			}));
			side.bean.factory.setCommonErrorHandler(scopedProxy(scope));
		});

		eventually((side) -> assertThat(side.committed()).isEqualTo(1));

		assertThat(this.sides.get(1).seen).isEmpty();
		assertThat(this.app.queue(this.topic + "-adopted").copyWriter().counts().published()).isEqualTo(1);
	}

	/** Built as Spring builds the proxy of a scoped bean. */
	private static CommonErrorHandler scopedProxy(HotSwappableTargetSource scope) {
		ProxyFactory proxy = new ProxyFactory();
		proxy.setTargetSource(scope);
		proxy.setProxyTargetClass(true);
		proxy.addAdvice(new DelegatingIntroductionInterceptor(new ScopedObject() {

			@Override
			public Object getTargetObject() {
				return scope.getTarget();
			}

			@Override
			public void removeFromScope() {
				throw new UnsupportedOperationException();
			}

		}));
		return (CommonErrorHandler) proxy.getProxy();
	}

	private void start(Supplier<Listeners.Base> style, Consumer<Side> setUp) {
		for (Side side : this.sides) {
			side.bean = style.get().on(this.topic, this.topic + "-" + side.name, side::call);
			setUp.accept(side);
			this.builder.prepare(side.bean::register);
		}
		this.app = this.builder.start();
	}

	private void eventually(Consumer<Side> assertion) {
		this.sides
			.forEach((side) -> QueueApp.eventually().alias(side.name).untilAsserted(() -> assertion.accept(side)));
	}

	private void send(int partition, String... values) {
		Broker.sendAll(Stream.of(values)
			.map((value) -> new ProducerRecord<>(this.topic, partition, null, Broker.bytes(value))));
	}

	/** The plain or the adopted listener. */
	private final class Side {

		private final String name;

		private final List<String> calls = new CopyOnWriteArrayList<>();

		private final List<Acknowledgment> acknowledgments = new CopyOnWriteArrayList<>();

		private final List<String> seen = new CopyOnWriteArrayList<>();

		private Listeners.Base bean;

		Side(String name) {
			this.name = name;
		}

		void call(List<String> values, Acknowledgment acknowledgment) throws InterruptedException {
			this.acknowledgments.add(acknowledgment);
			this.calls.addAll(values);
			Assert.state(!values.contains("hangs") || FollowedSettingsTests.this.release.await(2, TimeUnit.MINUTES),
					"not released");
			Assert.state(!values.contains("fails"), "declined");
		}

		DefaultErrorHandler recovering(String note) {
			return new DefaultErrorHandler((record, error) -> this.seen.add(note), new FixedBackOff(0, 0));
		}

		void onRebalance(Runnable revoked, Runnable assigned) {
			properties().setConsumerRebalanceListener(new Listeners.OfRebalances(revoked, assigned));
		}

		ContainerProperties properties() {
			return this.bean.factory.getContainerProperties();
		}

		ConcurrentMessageListenerContainer<String, String> container() {
			return this.bean.containerIn(FollowedSettingsTests.this.app);
		}

		long committed() {
			return Broker.committedOffset(this.bean.id, this.bean.topic, 0);
		}

	}

}
