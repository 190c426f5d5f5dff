package io.queuestarter.internal.base.thread;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.context.event.EventListener;
import org.springframework.kafka.config.KafkaListenerEndpointRegistry;
import org.springframework.kafka.event.ConsumerStartedEvent;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueTemplate;
import io.queuestarter.internal.control.jobs.model.JobAction;
import io.queuestarter.internal.control.jobs.model.JobTarget;
import io.queuestarter.internal.engine.queue.QueueState;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A caller has a tenant in an inheritable thread-local, and a class loader that sees no
 * library. Neither may reach a queue's threads or clients.
 */
@Tag("broker")
class CleanThreadsTests {

	private static final ThreadLocal<String> TENANT = new InheritableThreadLocal<>();

	private final String topic = Broker.newTopic("clean", 1);

	private final QueueApp.Builder builder = QueueApp.of(Billing.class).with("topic", this.topic);

	private final Seen clean = new Seen(null, getClass().getClassLoader());

	@Test
	void mergePassesNothingOnToHandlers() {
		Broker.send(this.topic, null, "bad");
		try (QueueApp app = this.builder.start()) {
			DeadLetter.await(this.topic, 1);
		}
		try (QueueApp app = this.builder.start()) {
			QueueApp.eventually().until(() -> app.queue(Charges.ID).state() == QueueState.RUNNING);
			asStranger(() -> Charges.runJob(app, JobAction.MERGE, JobTarget.HANDLER));
			Broker.sendNumbers(this.topic, 1, 100);

			awaitClean(app, 101);
		}
	}

	@Test
	void startAndSendPassNothingOn() {
		try (QueueApp app = this.builder.with("started", false).start()) {
			asStranger(() -> {
				app.bean(KafkaListenerEndpointRegistry.class).getListenerContainer(Charges.ID).start();
				app.bean(QueueTemplate.class).send(this.topic, "bad").join();
			});

			DeadLetter.await(this.topic, 1);
			awaitClean(app, 1);
			assertThat(app.bean(Billing.class).consumers).containsExactly(this.clean);
		}
	}

	private void awaitClean(QueueApp app, int calls) {
		QueueApp.eventually().until(() -> app.bean(Billing.class).handlers.size() == calls);
		assertThat(app.bean(Billing.class).handlers).containsOnly(this.clean);
	}

	private void asStranger(Runnable call) {
		TENANT.set("operator");
		Thread.currentThread().setContextClassLoader(ClassLoader.getPlatformClassLoader());
		try {
			call.run();
		}
		finally {
			TENANT.remove();
			Thread.currentThread().setContextClassLoader(this.clean.loader());
		}
	}

	record Seen(String tenant, ClassLoader loader) {

		static Seen now() {
			return new Seen(TENANT.get(), Thread.currentThread().getContextClassLoader());
		}

	}

	static class Billing {

		final List<Seen> handlers = new CopyOnWriteArrayList<>();

		final List<Seen> consumers = new CopyOnWriteArrayList<>();

		@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", autoStartup = "${started:true}")
		void charge(String value, QueueContext context) {
			this.handlers.add(Seen.now());
			if (value.equals("bad") && context.mergeCount() == 0) {
				throw new QueueRejectException("Declined");
			}
		}

		@EventListener
		void started(ConsumerStartedEvent event) {
			this.consumers.add(Seen.now());
		}

	}

}
