package io.queuestarter.actuate;

import org.junit.jupiter.api.Test;
import org.openapitools.client.ApiClient;
import org.openapitools.client.ApiException;
import org.openapitools.client.api.DefaultApi;
import org.openapitools.client.model.CommandRequest;
import org.openapitools.client.model.Job;
import org.openapitools.client.model.LetterRequest;
import org.openapitools.client.model.LetterResult;
import org.openapitools.client.model.LimitRequest;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.DeadLetter;
import io.queuestarter.testkit.QueueApp;

import static org.assertj.core.api.Assertions.assertThat;

/** Operates a queue through the Java client that OpenAPI Generator makes by default. */
class GeneratedClientTests {

	@Test
	void clientReadsTheAnswersAndStartsAMerge() throws ApiException {
		String topic = Broker.newTopic("generated", 1);
		try (QueueApp app = Checkout.exposed(QueueApp.of(Billing.class)).with("topic", topic).start()) {
			DefaultApi api = new DefaultApi(new ApiClient().setBasePath("http://localhost:"
					+ app.context().getEnvironment().getProperty("local.server.port") + "/actuator"));
			Broker.send(topic, "order-1", "declined");
			DeadLetter.await(topic, 1);
			app.bean(Billing.class).isRepaired = true;

			assertThat(api.listQueues().getQueues()).hasSize(1);
			assertThat(api.getQueue("billing", true).getSettings()).isNotEmpty();
			assertThat(api.getHistory("billing")).isNotNull();
			assertThat(api.getPartition("billing", topic + "-0")).isNotNull();
			assertThat(api.countLetters()).isNotNull();
			assertThat(api.getLetter("billing", 0, 0L, null).getKey()).isEqualTo("order-1");
			assertThat(api.searchRecords("billing", "order-1", null, null, null, null, null).getRecords()).hasSize(1);
			assertThat(api.changeLimit("billing", "rate", new LimitRequest().value("50").reason("INC-7")).getCommand())
				.isNotNull();
			assertThat(api.sendCommand("billing", new CommandRequest().action(CommandRequest.ActionEnum.RESUME)))
				.isNotNull();
			assertThat(api.actOnLetters("billing", new LetterRequest().action(LetterRequest.ActionEnum.GIVE_UP))
				.getRecords()).isZero();

			LetterResult plan = api.actOnLetters("billing",
					new LetterRequest().action(LetterRequest.ActionEnum.MERGE).key("order-1"));
			Job job = api.actOnLetters("billing",
					new LetterRequest().action(LetterRequest.ActionEnum.MERGE).planId(plan.getPlanId()).dryRun(false))
				.getJob();

			QueueApp.eventually().until(() -> api.getJob(job.getId()).getMoved() == 1);
			assertThat(api.listJobs().getJobs()).hasSize(1);
		}
	}

	static class Billing {

		volatile boolean isRepaired;

		@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
		void charge(String order) {
			if (!this.isRepaired) {
				throw new QueueRejectException("Declined");
			}
		}

	}

}
