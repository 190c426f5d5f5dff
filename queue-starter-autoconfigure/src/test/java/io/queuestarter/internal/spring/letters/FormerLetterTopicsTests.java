package io.queuestarter.internal.spring.letters;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.util.Assert;

import io.queuestarter.QueueDeadLetter;
import io.queuestarter.QueueDeadLetterListener;
import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/** Two queues share a group, and so do their dead-letter listeners. */
@Tag("slow")
class FormerLetterTopicsTests {

	private final String trips = Broker.newTopic("former", 1);

	private final String mails = Broker.newTopic("beside", 1);

	@Test
	void listenerFinishesItsEarlierTopicAndLeavesThatOfItsNeighbour() {
		String group = this.trips + ".letters";
		try (QueueApp app = app(Billing.class, Mail.class).start()) {
			app.bean(Billing.class).isBroken = true;
			List.of(this.trips, this.mails).forEach((topic) -> Broker.send(topic, "unread", "unread"));
			List.of(this.trips, this.mails).forEach(DeadLetter::awaitOne);
			QueueApp.eventually()
				.until(() -> Broker.committed(group, this.trips + "-dlq", 0) != null
						&& Broker.committed(group, this.mails + "-dlq", 0) != null);
		}

		try (QueueApp app = app(Billing.class).with("kafka-queue.defaults.dlq.topic", "{topic}-failed").start()) {
			Broker.send(this.trips, "new", "new");

			QueueApp.eventually()
				.until(() -> Broker.committedSum(group, this.trips + "-dlq") == 1
						&& Broker.committedSum(group, this.trips + "-failed") == 1);
			assertThat(app.bean(Billing.class).calls).containsExactlyInAnyOrder("unread", "new");
			assertThat(app.queue("billing-letters").partitions()).extracting((view) -> view.partition().topic())
				.containsExactlyInAnyOrder(this.trips + "-dlq", this.trips + "-failed");
		}
	}

	private QueueApp.Builder app(Class<?>... beans) {
		return QueueApp.of(beans).with("trips", this.trips).with("mails", this.mails);
	}

	static class Billing {

		final List<String> calls = new CopyOnWriteArrayList<>();

		volatile boolean isBroken;

		@QueueListener(id = "billing", topics = "${trips}", groupId = "${trips}")
		void charge(String trip) {
			throw new QueueRejectException("Declined");
		}

		@QueueDeadLetterListener(queue = "billing")
		void failed(QueueDeadLetter letter) {
			Assert.state(!this.isBroken, "No such order");
			this.calls.add(letter.key());
		}

	}

	static class Mail {

		@QueueListener(id = "mail", topics = "${mails}", groupId = "${trips}")
		void send(String mail) {
			throw new QueueRejectException("Bounced");
		}

		@QueueDeadLetterListener(queue = "mail")
		void failed(QueueDeadLetter letter) {
			throw new IllegalStateException("No such address");
		}

	}

}
