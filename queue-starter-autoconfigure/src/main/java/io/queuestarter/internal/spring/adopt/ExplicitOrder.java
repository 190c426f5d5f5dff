package io.queuestarter.internal.spring.adopt;

import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

import org.springframework.kafka.support.Acknowledgment;

import io.queuestarter.internal.engine.handler.AnsweringHandlerMethodFactory;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;

/**
 * The {@code ordering} that the application has set for an adopted listener. A key then
 * waits for the asynchronous result of a method, unless that method takes an
 * {@link Acknowledgment}. Without the setting, only the calls are in order, as in Spring
 * Kafka.
 */
record ExplicitOrder(PlainListener plain, QueueSettings settings) {

	boolean isSet() {
		return this.settings.properties().isOrdered() && origin().source().startsWith("kafka-queue");
	}

	private QueueSettings.Origin origin() {
		return Objects.requireNonNull(this.settings.origins().get("ordering"));
	}

	static boolean acknowledgesByHand(Method method) {
		return List.of(method.getParameterTypes()).contains(Acknowledgment.class);
	}

	/** Whether it is set, but a method may acknowledge its work after the next call. */
	boolean isOfCallsOnly() {
		return isSet() && this.plain.mayFinishLater()
				&& (hasAsyncAcks() || this.plain.registration().takes(Acknowledgment.class));
	}

	/** The setting has no effect on a listener whose return always ends its record. */
	private boolean hasAsyncAcks() {
		return this.plain.properties().isAsyncAcks()
				&& (this.plain.hasManualMode() || this.plain.registration().isAsync());
	}

	/** The reasons why a key could not wait for the listener's work. */
	List<String> obstacles() {
		if (!isSet()) {
			return List.of();
		}
		List<String> causes = new ArrayList<>();
		if (hasAsyncAcks()) {
			causes.add(
					"it has asyncAcks, so its records may finish in any order. Switch off asyncAcks (spring.kafka.listener.async-acks)");
		}
		for (Method method : this.plain.registration().methods()) {
			if (acknowledgesByHand(method) || Registration.isAsync(method)) {
				continue;
			}
			if (AnsweringHandlerMethodFactory.returnsLaterResult(method)) {
				causes.add(method.getName() + " returns " + method.getGenericReturnType().getTypeName()
						+ ", which Spring Kafka does not await. Return a CompletableFuture or Mono");
			}
			else if (this.plain.registration().hasAsyncAnnotation(method)) {
				causes.add(method.getName()
						+ " has @Async and no result to wait for. Remove @Async or return a CompletableFuture");
			}
		}
		return causes.stream()
			.map((cause) -> "Its ordering is '" + origin().value() + "' (" + origin().source() + "), but " + cause
					+ ", or remove that ordering.")
			.toList();
	}

}
