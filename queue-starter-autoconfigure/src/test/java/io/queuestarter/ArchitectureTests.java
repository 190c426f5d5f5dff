package io.queuestarter;

import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.Timer;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.ThreadPoolExecutor;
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

import io.queuestarter.delivery.Stage;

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
			"QueueConfigurationException", "QueueCircuitKey", "QueueContext", "QueueException", "QueueInbox",
			"QueueLaneListener", "QueueListener", "QueueMonitor", "QueuePayloadMask", "QueueRejectException",
			"QueueRetryException", "QueueSchedule", "QueueSnapshot", "QueueTemplate");

	/**
	 * For each package those that it may use beside itself: only such as stand above it.
	 * The empty name is the root package.
	 */
	private static final Map<String, Set<String>> MAY_USE = Map.ofEntries(
	// @formatter:off
		Map.entry("", Set.of()),
		Map.entry("ledger", Set.of()),
		Map.entry("lock", Set.of()),
		Map.entry("thread", Set.of()),
		Map.entry("dispatch", Set.of("lock")),
		Map.entry("log", Set.of()),
		Map.entry("context", Set.of("", "log")),
		Map.entry("setting", Set.of("", "context")),
		Map.entry("outage", Set.of("context", "lock", "log")),
		Map.entry("delivery", Set.of("", "context", "ledger", "dispatch", "outage", "log")),
		Map.entry("handler", Set.of("", "thread", "context", "delivery", "dispatch", "outage", "log")),
		Map.entry("inbox", Set.of("", "thread", "delivery", "log")),
		Map.entry("push", Set.of("", "thread", "setting", "delivery", "log")),
			Map.entry("spread", Set.of()),
		Map.entry("cluster", Set.of("", "thread")),
		Map.entry("deadletter", Set.of("", "thread", "setting", "cluster", "delivery", "handler", "log")),
		Map.entry("waiting", Set.of("context", "delivery", "dispatch", "deadletter", "outage", "log")),
		Map.entry("settle", Set.of("", "context", "ledger", "delivery", "dispatch", "handler", "deadletter", "waiting", "outage", "log")),
		Map.entry("admission", Set.of("", "setting", "context", "ledger", "delivery", "dispatch", "handler", "deadletter", "waiting", "settle", "outage", "log")),
		Map.entry("crash", Set.of("ledger", "delivery")),
		Map.entry("consumer", Set.of("", "cluster", "crash", "context", "ledger", "delivery", "dispatch", "waiting", "admission")),
		Map.entry("browse", Set.of("", "cluster", "context", "ledger", "deadletter")),
		Map.entry("queue", Set.of("", "thread", "setting", "cluster", "browse", "context", "ledger", "delivery", "dispatch", "handler", "deadletter", "settle",
				"waiting", "admission", "outage", "log", "crash", "consumer", "spread")),
		Map.entry("listener", Set.of("", "thread", "setting", "log", "cluster", "deadletter", "context", "delivery", "handler", "inbox", "browse", "waiting", "consumer", "queue", "spread")),
		Map.entry("send", Set.of("", "thread", "setting", "context", "handler", "queue")),
		Map.entry("jobs", Set.of("", "thread", "setting", "cluster", "context", "ledger", "delivery", "dispatch", "deadletter", "admission", "browse", "queue")),
		Map.entry("observe", Set.of("", "thread", "setting", "cluster", "delivery", "handler", "deadletter", "browse", "jobs", "settle", "admission", "outage", "consumer", "queue")),
		Map.entry("report", Set.of("", "setting", "cluster", "ledger", "delivery", "dispatch", "deadletter", "browse", "jobs", "settle", "outage", "consumer", "queue", "observe")),
			Map.entry("search", Set.of("", "setting", "cluster", "context", "ledger", "delivery", "deadletter", "browse", "queue", "report")),
			Map.entry("actuate", Set.of("", "setting", "cluster", "context", "delivery", "dispatch", "deadletter", "browse", "jobs", "settle", "admission", "outage", "consumer", "queue", "observe", "report", "search")),
		Map.entry("compat", Set.of("", "setting", "deadletter", "settle", "outage", "consumer", "queue", "listener")),
			Map.entry("autoconfigure", Set.of("", "thread", "setting", "cluster", "context", "ledger", "delivery", "dispatch", "handler", "inbox", "deadletter",
				"browse", "jobs", "settle", "outage", "log", "consumer", "queue", "listener", "send", "push", "observe", "report", "actuate", "compat", "spread")),
		Map.entry("test", Set.of("", "thread", "setting", "cluster", "delivery", "handler", "inbox", "deadletter", "waiting", "settle", "outage", "consumer", "queue", "listener", "send"))
	// @formatter:on
	);

	private static final String[] OUTER_PACKAGES = { ROOT + ".push..", ROOT + ".observe..", ROOT + ".actuate..",
			ROOT + ".autoconfigure..", ROOT + ".compat..", ROOT + ".test.." };

	@ArchTest
	static final ArchRule packagesUseOnlyWhatTheTableAllows = classes().should(useOnlyAllowedPackages());

	@ArchTest
	static final ArchRule packagesAreFreeOfCycles = slices().matching(ROOT + ".(*)..").should().beFreeOfCycles();

	@ArchTest
	static final ArchRule onlyThePackageClusterHasKafkaClients = noClasses().that()
		.resideOutsideOfPackage(ROOT + ".cluster..")
		.should()
		.dependOnClassesThat()
		.belongToAnyOf(Admin.class, KafkaConsumer.class, KafkaProducer.class);

	@ArchTest
	static final ArchRule onlyThePackageThreadCreatesThreads = noClasses().that()
		.resideOutsideOfPackage(ROOT + ".thread..")
		.should()
		.accessTargetWhere(DescribedPredicate.describe("a thread inherits from its creator, or is of the common pool",
				ArchitectureTests::startsUncleanThread));

	@ArchTest
	static final ArchRule ledgerIsPureJava = classes().that()
		.resideInAPackage(ROOT + ".ledger..")
		.should()
		.onlyDependOnClassesThat()
		.resideInAnyPackage("java..", "org.jspecify..", "com.google.errorprone.annotations..", ROOT + ".ledger..");

	@ArchTest
	static final ArchRule fourClassesKnowTheKindsOfTopics = noClasses().that()
		.haveNameNotMatching(".*\\.(Stage|Admission|Relief|SideTopics)(\\$.*)?")
		.should()
		.dependOnClassesThat()
		.belongToAnyOf(Stage.Kind.class);

	@ArchTest
	static final ArchRule dispatchIsPureJava = classes().that()
		.resideInAPackage(ROOT + ".dispatch..")
		.should()
		.onlyDependOnClassesThat()
		.resideInAnyPackage("java..", "org.jspecify..", "com.google.errorprone.annotations..", ROOT + ".dispatch..",
				ROOT + ".lock..", ROOT);

	@ArchTest
	static final ArchRule engineKnowsNeitherBootNorMicrometer = noClasses().that()
		.resideOutsideOfPackages(OUTER_PACKAGES)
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
	static final ArchRule publicTypesOfTheRootAreListed = classes().that()
		.resideInAPackage(ROOT)
		.and()
		.areTopLevelClasses()
		.and()
		.arePublic()
		.should(beOneOf(PUBLIC_ROOT_TYPES));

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
		return owner.isAssignableTo(CompletionStage.class) && access.getName().matches(".*Async|delayedExecutor")
				&& !signature.contains(Executor.class.getName());
	}

	private static ArchCondition<JavaClass> useOnlyAllowedPackages() {
		return new ArchCondition<>("use only the packages that the table allows") {

			@Override
			public void check(JavaClass type, ConditionEvents events) {
				String from = stage(type);
				Set<String> allowed = MAY_USE.get(from);
				if (allowed == null) {
					events.add(SimpleConditionEvent.violated(type,
							"Package of %s is not in the table".formatted(type.getName())));
					return;
				}
				for (Dependency dependency : type.getDirectDependenciesFromSelf()) {
					JavaClass target = dependency.getTargetClass().getBaseComponentType();
					if (isOurs(target) && !stage(target).equals(from) && !allowed.contains(stage(target))) {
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
				this.missing.remove(type.getSimpleName());
				if (!names.contains(type.getSimpleName())) {
					events.add(SimpleConditionEvent.violated(type,
							"Public type %s is not in the list".formatted(type.getName())));
				}
			}

			@Override
			public void finish(ConditionEvents events) {
				this.missing.forEach((name) -> events.add(SimpleConditionEvent.violated(name,
						"Listed type %s is not a public type of the root package".formatted(name))));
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

	private static boolean isOurs(JavaClass type) {
		return type.getPackageName().equals(ROOT) || type.getPackageName().startsWith(ROOT + ".");
	}

	/**
	 * Returns the first package segment below the root, empty for the root itself.
	 */
	private static String stage(JavaClass type) {
		String below = type.getPackageName().substring(ROOT.length());
		return below.isEmpty() ? "" : below.substring(1).split("\\.", 2)[0];
	}

}
