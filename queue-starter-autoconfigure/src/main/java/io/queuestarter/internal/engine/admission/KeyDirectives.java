package io.queuestarter.internal.engine.admission;

import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.engine.copies.Destination;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.DeliveryOrder;
import io.queuestarter.internal.engine.delivery.DeliveryState;
import io.queuestarter.internal.engine.delivery.RecordHolder;
import io.queuestarter.internal.engine.delivery.StartRequest;
import io.queuestarter.internal.engine.journal.RecordJournal;
import io.queuestarter.internal.engine.settle.RecordInterventions;
import io.queuestarter.internal.engine.waiting.Routes;

/**
 * Skips or dead-letters the records of one lane that an {@link EndDirective} covers. A
 * record with a place in an order ends when its turn has come, so the finished records of
 * a key stay a prefix. No attempt starts. <em>Thread-safe; never blocks.</em>
 */
public final class KeyDirectives implements RecordHolder {

	private final RecordInterventions interventions;

	private final Routes routes;

	private final RecordJournal journal;

	private final TimeSource time;

	/** Volatile; those of all lanes, by their order key. */
	private volatile Map<Object, List<KeyDirective>> inForce = Map.of();

	/** Volatile; the directives for tenants. */
	private volatile List<TenantEndDirective> ofTenants = List.of();

	public KeyDirectives(RecordInterventions interventions, Routes routes, RecordJournal journal, TimeSource time) {
		this.interventions = interventions;
		this.routes = routes;
		this.journal = journal;
		this.time = time;
	}

	/** Sets the directives. The first that covers a record decides. */
	public void set(List<EndDirective> directives) {
		this.inForce = only(KeyDirective.class, directives).collect(Collectors.groupingBy(KeyDirective::orderKey));
		this.ofTenants = only(TenantEndDirective.class, directives).toList();
	}

	private static <T> Stream<T> only(Class<T> type, List<EndDirective> directives) {
		return directives.stream().filter(type::isInstance).map(type::cast);
	}

	/**
	 * The admission rule that ends a tenant's record when it is polled, so that it needs
	 * no slot, no rate and no move. It is not for an ordered source, whose records end in
	 * turn.
	 */
	public @Nullable AdmissionDecision check(Delivery delivery) {
		TenantEndDirective directive = ofTenant(delivery);
		if (directive == null || delivery.waits().isWithFormerOwner()
				|| (directive.outcome() == KeyOutcome.DEAD_LETTER && this.routes.deadLetter(delivery) == null)) {
			return null;
		}
		return (covered, parked, copyWriter) -> end(covered, directive);
	}

	/** Whether an operator has ended a record. Takes no lock. */
	boolean covers(Delivery delivery) {
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		boolean hasDirectives = !this.inForce.isEmpty() || !this.ofTenants.isEmpty();
		return (hasDirectives && record != null && covering(delivery, record) != null)
				|| this.interventions.isGivenUp(delivery);
	}

	@Override
	public boolean admitOrPark(StartRequest request) {
		Delivery delivery = request.delivery();
		if (!covers(delivery) || !(endIfCovered(delivery)
				|| (this.interventions.isGivenUp(delivery) && this.interventions.giveUpForOperator(delivery)))) {
			return true;
		}
		// It is still queued only if its content was dropped just now.
		delivery.requestRefetch();
		return false;
	}

	/**
	 * Ends the first unfinished record of a key if a directive covers it, whether it
	 * waits or runs. Dropped content is fetched first, because only that has the exact
	 * key.
	 * @return {@code false} if no directive covers the record
	 */
	public boolean endIfCovered(Delivery delivery) {
		ConsumerRecord<byte[], byte[]> record = delivery.record();
		if (record == null) {
			if (!delivery.polled().hasRestoreAction()) {
				delivery.polled().refetchThen(() -> endIfCovered(delivery));
			}
			return true;
		}
		EndDirective directive = covering(delivery, record);
		return directive != null && end(delivery, directive);
	}

	private boolean end(Delivery delivery, EndDirective directive) {
		return switch (directive.outcome()) {
			case SKIP -> skip(delivery, directive);
			case DEAD_LETTER -> deadLetter(delivery, directive);
		};
	}

	/** A skip never drops what another directive saves as a dead letter. */
	private @Nullable EndDirective covering(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		EndDirective ofKey = this.inForce.isEmpty() ? null : ofKey(delivery, record);
		EndDirective ofTenant = ofTenant(delivery);
		return (ofKey == null || (ofTenant != null && ofKey.outcome() == KeyOutcome.SKIP)) ? ofTenant : ofKey;
	}

	private @Nullable TenantEndDirective ofTenant(Delivery delivery) {
		for (TenantEndDirective directive : this.ofTenants) {
			if (directive.covers(delivery)) {
				return directive;
			}
		}
		return null;
	}

	private @Nullable KeyDirective ofKey(Delivery delivery, ConsumerRecord<byte[], byte[]> record) {
		return this.inForce.getOrDefault(DeliveryOrder.keyOf(delivery.source(), record.key()), List.of())
			.stream()
			.filter((directive) -> directive.covers(delivery, record, this.time))
			.findFirst()
			.orElse(null);
	}

	private boolean skip(Delivery delivery, EndDirective directive) {
		if (this.interventions.skip(delivery, directive.why(), directive.ended()::claim)) {
			this.journal.skipped(delivery, directive.action());
		}
		return true;
	}

	/** A deployment may have removed the dead-letter topic. The record then runs. */
	private boolean deadLetter(Delivery delivery, EndDirective directive) {
		Destination letters = this.routes.deadLetter(delivery);
		// A failed write is repeated anyway, after a delay.
		if (letters != null && delivery.state() != DeliveryState.COPY_FAILED) {
			this.interventions.deadLetter(delivery, letters, directive.why(), directive.ended()::claim);
		}
		return letters != null;
	}

}
