package io.queuestarter.mainjob;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.core.env.Environment;

import io.queuestarter.QueueContext;
import io.queuestarter.QueueLaneListener;
import io.queuestarter.QueueListener;

/**
 * A service as users write it. The first word of a payment's id says how it fails. It
 * uses no class of the tests, so that it can be packaged alone.
 */
@EnableAutoConfiguration
public class PaymentService {

	private final Path folder;

	PaymentService(Environment environment) {
		this.folder = Path.of(environment.getRequiredProperty("folder"));
	}

	public static void main(String[] args) {
		ProcessHandle.current().parent().orElseThrow().onExit().thenRun(() -> Runtime.getRuntime().halt(1));
		SpringApplication.run(PaymentService.class, args);
	}

	/** With more than two processors, this uses the JDK's common pool. */
	@QueueListener(id = "billing", topics = "${topic}", groupId = "${topic}")
	CompletableFuture<Void> charge(Payment payment, QueueContext context) {
		return CompletableFuture.runAsync(() -> {
			boolean fails = payment.id().startsWith("bad") ? !Files.exists(this.folder.resolve("repaired"))
					: payment.id().startsWith("flaky") && context.attempt() < 3;
			note(fails ? "failed" : "charged", payment);
			if (fails) {
				throw new IllegalStateException("Declined");
			}
		}, CompletableFuture.delayedExecutor(20, TimeUnit.MILLISECONDS));
	}

	@QueueLaneListener(queue = "billing", lane = "test")
	void pretend(Payment payment) {
		note("pretended", payment);
	}

	private void note(String outcome, Payment payment) {
		try {
			Files.writeString(this.folder.resolve(outcome), payment.id() + " " + System.currentTimeMillis() + "\n",
					StandardOpenOption.CREATE, StandardOpenOption.APPEND);
		}
		catch (IOException ex) {
			throw new UncheckedIOException(ex);
		}
	}

	record Payment(String id) {
	}

}
