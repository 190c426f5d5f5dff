package io.queuestarter;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.Timer;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaAccess;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaModifier;
import com.tngtech.archunit.core.importer.ImportOption;
import com.tngtech.archunit.junit.AnalyzeClasses;
import com.tngtech.archunit.junit.ArchTest;
import com.tngtech.archunit.lang.ArchCondition;
import com.tngtech.archunit.lang.ArchRule;
import com.tngtech.archunit.lang.ConditionEvents;
import com.tngtech.archunit.lang.SimpleConditionEvent;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.jspecify.annotations.NullMarked;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.AutoConfigureOrder;
import org.springframework.boot.context.properties.bind.DefaultValue;
import org.springframework.core.Ordered;
import org.springframework.util.CustomizableThreadCreator;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.names.ValueParser;
import io.queuestarter.internal.base.thread.BackgroundScheduler;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.queue.runtime.WorkerThreads;
import io.queuestarter.internal.spring.background.BackgroundTasks;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.constructors;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.methods;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

/**
 * Direction, purity and visibility of the packages.
 */
@AnalyzeClasses(packages = ArchitectureTests.ROOT, importOptions = ImportOption.DoNotIncludeTests.class)
class ArchitectureTests {

	static final String ROOT = "io.queuestarter";

	/**
	 * Public top-level types of the root package: what applications import.
	 */
	private static final Set<String> PUBLIC_ROOT_TYPES = Set.of("Ordering", "QueueBatchException", "QueueBusyException",
			"QueueConfigurationException", "QueueCircuitKey", "QueueTenantRate", "QueueContext", "QueueException",
			"QueueInbox", "QueueLaneListener", "QueueListener", "QueueMonitor", "QueuePartialCommitException",
			"QueuePayloadMask", "QueueRegistry", "QueueRejectException", "QueueRetryException", "QueueSchedule",
			"QueueSnapshot", "QueueOutbox", "QueueDeadLetter", "QueueDeadLetterListener", "QueueTemplate");

	private static final String INTERNAL = ROOT + ".internal.";

	/**
	 * Each may use those before it, and the public types outside of them. A part includes
	 * its namesake in {@code internal}.
	 */
	private static final List<String> PARTS = List.of("internal.base", "internal.engine", "internal.control",
			"internal.view", "internal.spring", "actuate", "autoconfigure", "test");

	/** The packages of the engine. Each may use those before it. */
	private static final List<String> ENGINE = Stream
		.of("step", "ledger", "gate", "dispatch", "outage", "spread", "delivery", "pace", "limit", "deferred",
				"journal", "crash", "handler", "copies", "reread", "waiting", "failure", "settle", "admission", "room",
				"consumer", "queue")
		.map("internal.engine."::concat)
		.toList();

	/**
	 * Types in other public packages than the root. The manual or dead letters name them.
	 * QueueObserver alone creates the context beside it.
	 */
	private static final Set<String> KEPT_TYPES = Set.of("context.ContextInterceptor", "delivery.RolledBackException",
			"handler.UndecodableRecordException", "observe.DefaultQueueObservationConvention",
			"observe.QueueObservationContext", "observe.QueueObservationConvention", "observe.QueueObserver",
			"push.BadRecordException", "push.EndpointException", "push.UnauthorizedException",
			"setting.QueueProperties");

	private static final String[] OUTER_PACKAGES = { "..push..", "..observe..", "..actuate..", "..autoconfigure..",
			ROOT + ".test.." };

	@ArchTest
	static final ArchRule partsUseOnlyThoseBelow = classes().should(useOnlyEarlier(PARTS));

	@ArchTest
	static final ArchRule packagesOfTheEngineUseOnlyThoseBelow = classes().should(useOnlyEarlier(ENGINE));

	@ArchTest
	static final ArchRule conditionsReadValuesAsTheBinderDoes = noClasses().should()
		.dependOnClassesThat()
		.haveNameMatching(".*\\.ConditionalOn(Boolean)?Property")
		.because("ConditionalOnSwitch also reads 'on', and a value with a trailing space");

	@ArchTest
	static final ArchRule packagesOfTheEngineAreListed = classes().that()
		.resideInAPackage(INTERNAL + "engine.*..")
		.should()
		.resideInAnyPackage(ENGINE.stream().map((name) -> ROOT + "." + name + "..").toArray(String[]::new));

	@ArchTest
	static final ArchRule typesOutsideOfThePartsAreListed = classes()
		.that(DescribedPredicate.describe("are in no part",
				(JavaClass type) -> placeIn(PARTS, type) < 0 && type.isTopLevelClass()
						&& !type.getName().endsWith("package-info")))
		.should(beOneOf(Stream.concat(PUBLIC_ROOT_TYPES.stream(), KEPT_TYPES.stream()).collect(Collectors.toSet())));

	@ArchTest
	static final ArchRule rootPackageUsesNothingInternal = noClasses().that()
		.resideInAPackage(ROOT)
		.should()
		.dependOnClassesThat()
		.resideInAPackage(INTERNAL + ".");

	/** Every part may use them. Only the interceptor and the observer need a part. */
	@ArchTest
	static final ArchRule keptTypesUseNothingInternal = noClasses().that()
		.resideInAnyPackage(
				Stream.of("delivery", "handler", "push").map((name) -> ROOT + "." + name).toArray(String[]::new))
		.should()
		.dependOnClassesThat()
		.resideInAPackage(INTERNAL + ".");

	@ArchTest
	static final ArchRule settingsUseOnlyTheirDefinitions = noClasses().that()
		.resideInAPackage(ROOT + ".setting")
		.should()
		.dependOnClassesThat(JavaClass.Predicates.resideInAPackage(INTERNAL + ".")
			.and(JavaClass.Predicates.resideOutsideOfPackage(INTERNAL + "base.setting")));

	@ArchTest
	static final ArchRule helpersOfEndpointsAndAutoConfigurationsAreInternal = classes().that()
		.resideInAnyPackage(ROOT + ".actuate..", ROOT + ".autoconfigure..")
		.and()
		.areTopLevelClasses()
		.and()
		.arePublic()
		.should()
		.haveNameMatching(".*(Endpoint|AutoConfiguration|Properties)");

	@ArchTest
	static final ArchRule controlAndViewWaitByTheirClockAndSetNoTimer = noClasses().that()
		.resideInAnyPackage("..control..", "..view..", "..actuate..", "..cluster..")
		.should()
		.accessTargetWhere(DescribedPredicate.describe("it waits for real time",
				(JavaAccess<?> access) -> access.getTarget()
					.getFullName()
					.matches(".*(LockSupport.park|TimeUnit.sleep|ScheduledExecutorService.schedule).*")));

	/**
	 * A delivery, its range and its attempts share one state, so they know each other.
	 */
	@ArchTest
	static final ArchRule packagesAreFreeOfCycles = slices().matching(INTERNAL + "(**)")
		.should()
		.beFreeOfCycles()
		.ignoreDependency(JavaClass.Predicates.resideInAPackage("..engine.delivery"),
				JavaClass.Predicates.resideInAnyPackage("..delivery.range", "..delivery.attempt"));

	@ArchTest
	static final ArchRule onlyThesePackagesChangeThatState = noClasses().that()
		.resideOutsideOfPackage("..engine.delivery..")
		.should()
		.accessTargetWhere(DescribedPredicate
			.describe("a step within a change of state", (JavaAccess<?> access) -> access.getTargetOwner()
				.getPackageName()
				.contains("engine.delivery")
					&& (access.getTargetOwner().getSimpleName() + "." + access.getName()).matches(
							"(Delivery|PolledRecord).(<init>|claim|clear|sequence)|Attempt.<init>|PartitionRange.(settled|released)")));

	/** The application calls {@code QueueSchedule}, outside of any queue. */
	@ArchTest
	static final ArchRule onlyTimeSourceReadsTheSystemClockOrSleeps = noClasses().that()
		.doNotBelongToAnyOf(TimeSource.class, QueueSchedule.class)
		.should()
		.accessTargetWhere(DescribedPredicate.describe("it is the system's time", (JavaAccess<?> access) -> access
			.getTarget()
			.getFullName()
			.matches(
					"java.lang.(System.(nanoTime|currentTimeMillis)|Thread.sleep).*|java.time.\\w+.(now|system).*|java.util.Date.<init>\\(\\)")));

	/**
	 * Two of the exceptions time real deserializers, and two limit warnings about the MDC
	 * and observers.
	 */
	@ArchTest
	static final ArchRule partsBelowSpringAreGivenTheirClock = noClasses().that()
		.resideInAnyPackage("..base..", "..engine..", "..control..", "..view..", "..actuate..")
		.and()
		.haveNameNotMatching(".*\\.(TimeSource|Deserializers|PartDecoder|LogContext|HandlerEnvironment)")
		.should()
		.accessField(TimeSource.class, "SYSTEM");

	/**
	 * Otherwise a seed of the simulation would not repeat its life. The two exceptions
	 * belong to jobs, which it does not run.
	 */
	@ArchTest
	static final ArchRule partsBelowSpringUseRandomnessAndOrderedCopy = noClasses().that()
		.resideInAnyPackage("..base..", "..engine..", "..control..", "..view..")
		.and()
		.haveNameNotMatching(".*\\.(DeadLetterJobs|ResolvedNotes)")
		.should()
		.accessTargetWhere(DescribedPredicate
			.describe("its result or order differs between JVMs", (JavaAccess<?> access) -> access.getTarget()
				.getFullName()
				.matches(
						".*\\.((Set|Map)\\.copyOf|toUnmodifiable(Set|Map)|UUID\\.randomUUID|ThreadLocalRandom\\.current|Math\\.random)\\(.*")));

	/** The engine's check for timeouts belongs to its workers. */
	@ArchTest
	static final ArchRule recurringWorkStandsInOneList = noClasses().that()
		.doNotBelongToAnyOf(BackgroundTasks.class, BackgroundScheduler.class, WorkerThreads.class)
		.should()
		.accessTargetWhere(DescribedPredicate.describe("it schedules recurring work",
				(JavaAccess<?> access) -> access.getName().matches("scheduleWithFixedDelay|scheduleAtFixedRate")
						|| (access.getTargetOwner().isEquivalentTo(BackgroundScheduler.class)
								&& !access.getName().equals("<init>"))));

	@ArchTest
	static final ArchRule onlyThePackageClusterHasKafkaClients = noClasses().that()
		.resideOutsideOfPackage(INTERNAL + "base.cluster..")
		.should()
		.dependOnClassesThat()
		.belongToAnyOf(Admin.class, KafkaConsumer.class, KafkaProducer.class);

	@ArchTest
	static final ArchRule onlyThePackageThreadCreatesThreads = noClasses().that()
		.resideOutsideOfPackage(INTERNAL + "base.thread..")
		.should()
		.accessTargetWhere(DescribedPredicate.describe("a thread inherits from its creator, or is of the common pool",
				ArchitectureTests::startsUncleanThread));

	@ArchTest
	static final ArchRule ledgerIsPureJava = classes().that()
		.resideInAPackage(INTERNAL + "engine.ledger..")
		.should()
		.onlyDependOnClassesThat()
		.resideInAnyPackage("java..", "org.jspecify..", "com.google.errorprone.annotations..",
				INTERNAL + "engine.ledger..");

	@ArchTest
	static final ArchRule threeClassesKnowTheKindsOfTopics = noClasses().that()
		.haveNameNotMatching(".*\\.(TopicRole|Admission|SideTopics)(\\$.*)?")
		.should()
		.dependOnClassesThat()
		.belongToAnyOf(TopicRole.Kind.class);

	@ArchTest
	static final ArchRule dispatchIsPureJava = classes().that()
		.resideInAnyPackage(INTERNAL + "engine.gate..", INTERNAL + "engine.dispatch..")
		.should()
		.onlyDependOnClassesThat()
		.resideInAnyPackage("java..", "org.jspecify..", "com.google.errorprone.annotations..",
				INTERNAL + "engine.gate..", INTERNAL + "engine.dispatch..", INTERNAL + "base.lock..", ROOT);

	@ArchTest
	static final ArchRule engineKnowsNeitherBootNorMicrometer = noClasses().that()
		.resideOutsideOfPackages(OUTER_PACKAGES)
		.and()
		.doNotBelongToAnyOf(ValueParser.class)
		.should()
		.dependOnClassesThat(JavaClass.Predicates.resideInAnyPackage("org.springframework.boot..", "io.micrometer..")
			.and(DescribedPredicate.not(JavaClass.Predicates.equivalentTo(DefaultValue.class))));

	@ArchTest
	static final ArchRule autoConfigurationsAreFinal = classes().that()
		.areAnnotatedWith(AutoConfiguration.class)
		.should()
		.haveModifier(JavaModifier.FINAL);

	/**
	 * Otherwise Spring Boot would also configure Kafka earlier, because their names come
	 * first. A transaction manager for Kafka would then replace that of JPA.
	 */
	@ArchTest
	static final ArchRule autoConfigurationsComeLast = classes().that()
		.areAnnotatedWith(AutoConfiguration.class)
		.should(new ArchCondition<>("have the lowest precedence") {

			@Override
			public void check(JavaClass type, ConditionEvents events) {
				if (type.tryGetAnnotationOfType(AutoConfigureOrder.class)
					.filter((order) -> order.value() == Ordered.LOWEST_PRECEDENCE)
					.isEmpty()) {
					events.add(SimpleConditionEvent.violated(type, type.getName() + " has no @AutoConfigureOrder"));
				}
			}

		});

	@ArchTest
	static final ArchRule autoConfigurationsHaveNoPublicMethod = methods().that()
		.areDeclaredInClassesThat()
		.areAnnotatedWith(AutoConfiguration.class)
		.should()
		.notBePublic();

	@ArchTest
	static final ArchRule autoConfigurationsHaveNoPublicConstructor = constructors().that()
		.areDeclaredInClassesThat()
		.areAnnotatedWith(AutoConfiguration.class)
		.should()
		.notBePublic();

	@ArchTest
	static final ArchRule packagesAreNullMarked = classes().should(resideInNullMarkedPackage());

	private static boolean startsUncleanThread(JavaAccess<?> access) {
		JavaClass owner = access.getTargetOwner();
		String signature = access.getTarget().getFullName();
		boolean creates = access.getName().equals("<init>")
				&& Stream.of(Thread.class, Timer.class, ThreadPoolExecutor.class, CustomizableThreadCreator.class)
					.anyMatch(owner::isAssignableTo);
		if (owner.isAssignableTo(ForkJoinPool.class)) {
			return !access.getName().matches("commonPool|awaitQuiescence");
		}
		if (creates || owner.isEquivalentTo(Executors.class)) {
			return !signature.contains(ThreadFactory.class.getName());
		}
		// A future that overrides such a method gets a bridge, which only calls that
		// method.
		if (owner.equals(access.getOriginOwner()) && access.getOrigin().getModifiers().contains(JavaModifier.BRIDGE)) {
			return false;
		}
		return owner.isAssignableTo(CompletionStage.class) && access.getName().matches(".*Async|delayedExecutor")
				&& !signature.contains(Executor.class.getName());
	}

	private static ArchCondition<JavaClass> useOnlyEarlier(List<String> packages) {
		return new ArchCondition<>("use no later one of " + packages) {

			@Override
			public void check(JavaClass type, ConditionEvents events) {
				int own = placeIn(packages, type);
				for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
					if (own >= 0 && placeIn(packages, dependency.getTargetClass().getBaseComponentType()) > own) {
						events.add(SimpleConditionEvent.violated(dependency, dependency.getDescription()));
					}
				}
			}

		};
	}

	private static ArchCondition<JavaClass> beOneOf(Set<String> names) {
		return new ArchCondition<>("be one of " + names) {

			private final Set<String> missing = new HashSet<>(names);

			@Override
			public void check(JavaClass type, ConditionEvents events) {
				String name = type.getName().substring(ROOT.length() + 1);
				this.missing.remove(name);
				if (!names.contains(name)) {
					events.add(SimpleConditionEvent.violated(type,
							"%s belongs into a part of internal, or into the list".formatted(type.getName())));
				}
			}

			@Override
			public void finish(ConditionEvents events) {
				this.missing.forEach((name) -> events
					.add(SimpleConditionEvent.violated(name, "Listed type %s is gone".formatted(name))));
			}

		};
	}

	private static ArchCondition<JavaClass> resideInNullMarkedPackage() {
		return new ArchCondition<>("reside in a package with @NullMarked in its package-info") {

			@Override
			public void check(JavaClass type, ConditionEvents events) {
				if (!type.getPackage().isAnnotatedWith(NullMarked.class)) {
					events.add(SimpleConditionEvent.violated(type,
							"Package of %s is not null-marked".formatted(type.getName())));
				}
			}

		};
	}

	/** Index of the package that holds a type, or -1. */
	private static int placeIn(List<String> packages, JavaClass type) {
		return IntStream.range(0, packages.size())
			.filter((index) -> Stream.of(ROOT + ".", INTERNAL)
				.anyMatch((prefix) -> type.getName().startsWith(prefix + packages.get(index) + ".")))
			.findAny()
			.orElse(-1);
	}

}
