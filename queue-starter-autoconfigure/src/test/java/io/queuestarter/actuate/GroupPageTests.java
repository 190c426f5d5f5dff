package io.queuestarter.actuate;

import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

import com.microsoft.playwright.Page;
import com.microsoft.playwright.assertions.PlaywrightAssertions;
import com.microsoft.playwright.options.RequestOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import io.queuestarter.testkit.Balancer;
import io.queuestarter.testkit.Charges;
import io.queuestarter.testkit.Checkout;
import io.queuestarter.testkit.ChildJvm;
import io.queuestarter.testkit.CompanyRig;
import io.queuestarter.testkit.Effort;
import io.queuestarter.testkit.Http;
import io.queuestarter.testkit.Http.Answer;
import io.queuestarter.testkit.QueueApp;
import io.queuestarter.testkit.RigService;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * The page behind a round-robin balancer, with three instances on the secured cluster.
 */
@Tag("slow")
class GroupPageTests extends BrowserVisits {

	private static final String MARKUP = "<img src=x onerror=console.error('hacked')>";

	/** The balancer must ask each instance. */
	private static final int RELOADS = Effort.of(3, 6, 6);

	private final RigService service = RigService.on(CompanyRig.standard());

	@Test
	void operatorSeesAndSteersAllInstancesWhileOneIsKilled(@TempDir Path folder) throws IOException {
		this.refusals = "502";
		this.service.grantAll()
			.rig()
			.ask((admin) -> admin.createPartitions(Map.of(this.service.name(), NewPartitions.increaseTo(3))).all());
		Map<String, String> properties = new HashMap<>(this.service.properties());
		properties.put("spring.kafka.consumer.properties.session.timeout.ms", "15000");
		try (ChildJvm third = ChildJvm.start(Checkout.class, folder.resolve("third.log"),
				properties.entrySet().stream().map(Object::toString).toList());
				QueueApp first = Checkout.exposed(this.service.app(Checkout.class)).start();
				QueueApp second = Checkout.exposed(this.service.app(Checkout.class)).start();
				Balancer balancer = new Balancer(List.of(port(first), port(second), port(third)))) {
			RigService.patiently()
				.until(() -> first.queue(Charges.ID).partitions().size() == 1
						&& second.queue(Charges.ID).partitions().size() == 1
						&& Http.actuator(first).get("queues/charges").at("/summary/all/complete").equals("true"));
			int partition = 3 - Stream.of(first, second)
				.mapToInt((app) -> app.queue(Charges.ID).partitions().get(0).partition().partition())
				.sum();
			String name = this.service.name() + "-" + partition;
			this.service.send("stuck " + MARKUP, 1,
					(record) -> new ProducerRecord<>(record.topic(), partition, "4711", record.value()));
			this.service.send("bad ", 300);

			visit(balancer.address() + "/actuator/queueui", null, (page) -> {
				seesTheStuckRecord(page, name);
				changesALimit(page, first, second);
				controlsAJob(page);
				link(page, "Queues").click();
				link(page, Charges.ID).click();
				sees(page, "3 instances");
				third.kill();
				sees(page, "No instance reports on 1 of 3 partitions");
				look(page, "silent");
				RigService.patiently()
					.until(() -> first.bean(Checkout.class).hold.arrived()
							+ second.bean(Checkout.class).hold.arrived() > 0);
				link(page, name).click();
				command(page, "Skip");
				sees(page, "The instance that has the record has carried it out.");
				link(page, "Overview").click();
				sees(page, "2 instances");
				sees(page, "dead letters are unresolved");
			});
		}
	}

	private static void seesTheStuckRecord(Page page, String partition) {
		sees(page, "The call for " + partition + "@0 has run for");
		link(page, "Show it").click();
		for (int look = 0; look < RELOADS; look++) {
			page.reload();
			sees(page, "in io.queuestarter.testkit.Hold.await");
		}
		link(page, "Find a record").click();
		page.getByLabel("Search for").fill("4711");
		button(page, "Search").click();
		sees(page, "4711: stuck " + MARKUP);
		sees(page, "running");
		look(page, "search");
	}

	private static void changesALimit(Page page, QueueApp... apps) {
		link(page, "Overview").click();
		page.locator("#limits-summary").click();
		button(page, "Change: Records in flight").click();
		page.getByLabel("Reason").fill(MARKUP);
		page.getByLabel("New value").fill("7");
		confirm(page, "Change");
		sees(page, "Changed. All 3 instances follow it.");
		sees(page, "by anonymous: " + MARKUP);
		assertThat(apps).allSatisfy((app) -> assertThat(app.queue(Charges.ID).figures().maxInFlight()).isEqualTo(7));
		PlaywrightAssertions.assertThat(page.locator("canvas")).hasCount(4);
		look(page, "group");
	}

	private static void controlsAJob(Page page) {
		page.request()
			.post(page.url().replaceFirst("queueui.*", "queuedlq/charges"), RequestOptions.create()
				.setData(Map.of("action", "merge", "dryRun", false, "rate", 1, "contains", "bad")));
		link(page, "Jobs").click();
		sees(page, "running");
		button(page, "Pause").click();
		sees(page, "pause requested");
		button(page, "Resume").click();
		sees(page, "resume requested");
		button(page, "Cancel").click();
		for (int look = 0; look < RELOADS; look++) {
			sees(page, "cancelled");
			page.reload();
		}
	}

	@Test
	void withoutPermissionForReportsRecordsAreProcessedAndThePageHasTheCommand() {
		this.service.grant((resource, operation) -> !resource.startsWith("queue-reports"));
		try (QueueApp first = Checkout.exposed(this.service.app(Checkout.class)).start();
				QueueApp second = Checkout.exposed(this.service.app(Checkout.class)).start()) {
			RigService.patiently()
				.until(() -> first.queue(Charges.ID).partitions().size() == 1
						&& second.queue(Charges.ID).partitions().size() == 1);
			this.service.send("fine", 100);
			this.service.awaitCommitted(100);

			visit(first, "", null, (page) -> {
				link(page, Charges.ID).click();
				sees(page, "This instance knows nothing of 1 of 2 partitions.");
				page.getByText("Other instances may be missing here").click();
				sees(page, "--topic queue-reports-" + this.service.name());
				look(page, "denied");
			});
			Answer future = Http.actuator(first)
				.post("queues/charges", Map.of("action", "skip", "reason", "x", "target",
						second.queue(Charges.ID).partitions().get(0).partition() + "@50"));
			assertThat(future.status()).isEqualTo(404);
			assertThat(Charges.findings(first)).isEmpty();
		}
	}

	private static String port(QueueApp app) {
		return app.context().getEnvironment().getProperty("local.server.port");
	}

	private static String port(ChildJvm process) {
		Pattern line = Pattern.compile("Port ([0-9]+)\\.");
		return RigService.duringStartup().until(() -> line.matcher(process.output()), Matcher::find).group(1);
	}

}
