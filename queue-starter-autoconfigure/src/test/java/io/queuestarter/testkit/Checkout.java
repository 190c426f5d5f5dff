package io.queuestarter.testkit;

import java.net.ConnectException;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Stream;

import org.springframework.boot.actuate.audit.AuditEvent;
import org.springframework.boot.actuate.audit.listener.AuditApplicationEvent;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.event.EventListener;

import io.queuestarter.QueueListener;
import io.queuestarter.QueueRejectException;
import io.queuestarter.QueueRetryException;

/**
 * An instance with the queue "charges" and all endpoints. The first word of a payload
 * decides its fate.
 */
@Configuration(proxyBeanMethods = false)
public class Checkout {

	/** Keeps the records "stuck". */
	public final Hold hold = new Hold(Duration.ofMinutes(20));

	/** Payloads that were processed. */
	public final Collection<String> processed = new ConcurrentLinkedQueue<>();

	/** Audit events. */
	public final List<AuditEvent> audited = new CopyOnWriteArrayList<>();

	/** Whether the records "bad" and "down" succeed. */
	public volatile boolean isRepaired;

	/** Runs an instance with a web server in its own process. */
	public static void main(String[] args) {
		ChildJvm.endWithParent();
		QueueApp.Builder app = exposed(QueueApp.of(Checkout.class));
		Stream.of(args)
			.map((argument) -> argument.split("=", 2))
			.forEach((property) -> app.with(property[0], property[1]));
		System.out.println("Port " + app.start().context().getEnvironment().getProperty("local.server.port") + ".");
	}

	/** An instance on the shared broker. */
	public static QueueApp.Builder app(String topic) {
		return exposed(QueueApp.of(Checkout.class)).with("topic", topic);
	}

	public static QueueApp.Builder exposed(QueueApp.Builder app) {
		return app.web()
			.with("management.endpoints.web.exposure.include", "queues,queueui,queuedlq,queuejobs,queuesearch")
			.with("management.endpoint.queues.access", "unrestricted")
			.with("management.endpoint.queuedlq.access", "unrestricted")
			.with("management.endpoint.queuejobs.access", "unrestricted")
			.with("kafka-queue.security.write-roles", "*")
			.with("kafka-queue.dlq.show-payloads", "always")
			.with("spring.kafka.consumer.heartbeat-interval", "500ms")
			.with("server.shutdown", "immediate")
			.with("kafka-queue.defaults.shutdown.drain-timeout", "200ms");
	}

	@QueueListener(id = Charges.ID, topics = "${topic}", groupId = "${topic}", timeout = "20m")
	void charge(String value) throws InterruptedException, ConnectException {
		if (value.startsWith("stuck")) {
			this.hold.await();
		}
		if (value.startsWith("bad") && !this.isRepaired) {
			throw new QueueRejectException("Declined");
		}
		if (value.startsWith("down") && !this.isRepaired) {
			throw new ConnectException("Refused");
		}
		if (value.startsWith("later")) {
			throw new QueueRetryException(Duration.ofMinutes(30));
		}
		this.processed.add(value);
	}

	@EventListener
	void keep(AuditApplicationEvent event) {
		this.audited.add(event.getAuditEvent());
	}

}
