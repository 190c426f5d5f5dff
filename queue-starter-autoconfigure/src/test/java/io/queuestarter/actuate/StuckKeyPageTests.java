package io.queuestarter.actuate;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import com.microsoft.playwright.Locator;
import com.microsoft.playwright.Page;
import com.microsoft.playwright.options.AriaRole;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Hold;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.Variant;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * A call ignores its interrupt and holds its key, although its record is a dead letter.
 */
@Tag("slow")
@Variant(of = "StuckCallTests#skipFreesTheKey")
class StuckKeyPageTests extends BrowserVisits {

	@Test
	void operatorFreesOneKeyAndAShutdownOutlastsTheOther() {
		String topic = Broker.newTopic("stuck-key", 1);
		Broker.send(topic, "a", "blocks");
		Broker.send(topic, "a", "behind");
		Handler handler;
		Queue queue;
		try (QueueApp app = QueueApp.of(Handler.class)
			.web()
			.with("topic", topic)
			.with("management.endpoints.web.exposure.include", "queues,queueui,queuedlq,queuejobs,queuesearch")
			.with("management.endpoint.queues.access", "unrestricted")
			.with("management.endpoint.queuedlq.access", "unrestricted")
			.with("management.endpoint.queuejobs.access", "unrestricted")
			.with("kafka-queue.security.write-roles", "*")
			.with("kafka-queue.defaults.retry.max-attempts", 1)
			.with("kafka-queue.defaults.retry.give-up-after", "0s")
			// These are short, to save time.
			.with("kafka-queue.defaults.dispatch.grace", "100ms")
			.with("kafka-queue.defaults.shutdown.drain-timeout", "100ms")
			.with("spring.lifecycle.timeout-per-shutdown-phase", "3s")
			.start()) {
			handler = app.bean(Handler.class);
			queue = app.queue("billing");
			QueueApp.eventually().until(() -> Broker.committedOffset(topic, topic, 0) == 1);

			visit(app, "", null, (page) -> {
				link(page, "billing").click();
				sees(page, "waits for an earlier call that has not returned");
				sees(page, "and their keys wait for them");
				look(page, "stuck-key");
				assertThat(handler.calls).containsExactly("blocks");
				page.getByRole(AriaRole.TABLE, new Page.GetByRoleOptions().setName("Stuck calls"))
					.getByRole(AriaRole.BUTTON, new Locator.GetByRoleOptions().setName("Skip"))
					.click();
				page.getByLabel("Reason, for").fill("INC-7");
				confirm(page, "Skip");
				sees(page, "Skipped " + topic + "-0@0");
			});

			QueueApp.eventually().until(() -> handler.calls.contains("behind"));
			Broker.send(topic, "b", "blocks");
			handler.hold.awaitArrived(2);
		}

		QueueApp.eventually().until(() -> queue.consumers().count() == 0);
		assertThat(queue.figures().stuckCalls()).as("calls that still run").isNotEmpty();
		handler.hold.release();
	}

	static class Handler {

		final Hold hold = new Hold(Duration.ofMinutes(5));

		final List<String> calls = new CopyOnWriteArrayList<>();

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}", ordering = "key", timeout = "5s")
		void charge(String entry) {
			this.calls.add(entry);
			if (entry.equals("blocks")) {
				this.hold.awaitStubbornly();
			}
		}

	}

}
