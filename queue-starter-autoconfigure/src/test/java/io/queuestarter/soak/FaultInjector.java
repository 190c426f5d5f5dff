package io.queuestarter.soak;

import java.util.List;
import java.util.concurrent.TimeUnit;

import io.queuestarter.soak.check.FaultKind;
import io.queuestarter.soak.service.Workload;
import io.queuestarter.testkit.BrokerProcess;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.Relay;

/** Carries out the steps of a {@link FaultPlan}. */
final class FaultInjector {

	private final SoakSystem system;

	FaultInjector(SoakSystem system) {
		this.system = system;
	}

	String targetOf(FaultPlan.Step step) {
		return switch (step.kind()) {
			case KILL_INSTANCE, FREEZE_INSTANCE, ISOLATE_INSTANCE, MERGE_LETTERS ->
				this.system.instances().get(step.target()).name();
			case KILL_BROKER, FREEZE_BROKER -> Integer.toString(step.target());
			case RESET_CONNECTIONS, CUT_DATABASE -> "all";
			case DEPLOY -> "b,c";
		};
	}

	/** Returns when the fault is repaired. */
	void inject(FaultPlan.Step step) throws InterruptedException {
		List<SoakInstance> all = this.system.instances();
		SoakInstance instance = all.get(step.target());
		BrokerProcess broker = this.system.brokers().get(step.target());
		switch (step.kind()) {
			case KILL_INSTANCE -> hold(step, instance.process()::kill, instance::start);
			case FREEZE_INSTANCE -> hold(step, instance.process()::freeze, instance.process()::thaw);
			case ISOLATE_INSTANCE -> hold(step, () -> instance.toBrokers().forEach(Relay::stall),
					() -> instance.toBrokers().forEach(Relay::heal));
			case RESET_CONNECTIONS -> resetConnections(step.seconds());
			case KILL_BROKER -> hold(step, broker::kill, broker::restart);
			case FREEZE_BROKER -> hold(step, broker::freeze, broker::thaw);
			case CUT_DATABASE -> hold(step, () -> all.forEach((each) -> each.toDatabase().refuse()),
					() -> all.forEach((each) -> each.toDatabase().heal()));
			case DEPLOY -> all.subList(1, all.size()).forEach(FaultInjector::replace);
			case MERGE_LETTERS -> merge(instance);
		}
		if (step.kind() == FaultKind.KILL_BROKER || step.kind() == FaultKind.FREEZE_BROKER) {
			this.system.awaitBrokers();
		}
		else if (step.kind() == FaultKind.KILL_INSTANCE) {
			instance.awaitActuator();
		}
	}

	private static void hold(FaultPlan.Step step, Runnable cause, Runnable repair) throws InterruptedException {
		cause.run();
		TimeUnit.SECONDS.sleep(step.seconds());
		repair.run();
	}

	private void resetConnections(int seconds) throws InterruptedException {
		for (int second = 0; second < seconds; second++) {
			this.system.instances().forEach((instance) -> instance.toBrokers().forEach(Relay::cut));
			TimeUnit.SECONDS.sleep(1);
		}
	}

	private static void replace(SoakInstance instance) {
		instance.process().terminate();
		instance.process().awaitEnd();
		instance.start();
		instance.awaitActuator();
	}

	/**
	 * A refusal is no failure of the soak. If no merge ever runs, the checker reports the
	 * letters as lost.
	 */
	static void merge(SoakInstance instance) {
		for (String queue : Workload.QUEUES_WITH_POISON) {
			Http.Answer answer = instance.startMerge(queue);
			if (answer.status() >= 300) {
				System.out.printf("The merge of %s was refused with %d: %s%n", queue, answer.status(), answer.body());
			}
		}
	}

}
