package io.queuestarter.internal.spring.inbox;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.engine.admission.ProcessedRecords;
import io.queuestarter.internal.engine.delivery.Delivery;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;

/**
 * Tells a lane which of its records the inbox knows, without an attempt.
 * <em>Thread-safe.</em>
 *
 * @param tenantContext runs a lookup with the database and schema of a record's tenant,
 * and returns {@code false} if there are none; {@code null} if all records use the same
 * table, so that one query serves many
 */
public record InboxLookup(Inbox inbox, InboxIds ids,
		@Nullable BiPredicate<ConsumerRecord<byte[], byte[]>, Runnable> tenantContext) implements ProcessedRecords {

	@Override
	public void lookUp(Map<Delivery, ConsumerRecord<byte[], byte[]>> records, BiConsumer<Delivery, Answer> answers) {
		BiPredicate<ConsumerRecord<byte[], byte[]>, Runnable> context = this.tenantContext;
		if (context == null) {
			lookUpTogether(records, answers);
			return;
		}
		// The database of one tenant may be down, and must not hold up the others.
		List<RuntimeException> failures = new ArrayList<>();
		records.forEach((delivery, record) -> {
			try {
				if (!context.test(delivery.range().role().original(record),
						() -> lookUpTogether(Map.of(delivery, record), answers))) {
					answers.accept(delivery, Answer.UNKNOWN);
				}
			}
			catch (RuntimeException ex) {
				failures.add(ex);
			}
		});
		if (!failures.isEmpty()) {
			throw failures.get(0);
		}
	}

	private void lookUpTogether(Map<Delivery, ConsumerRecord<byte[], byte[]>> records,
			BiConsumer<Delivery, Answer> answers) {
		Map<Delivery, List<String>> idsByRecord = new HashMap<>();
		records
			.forEach((delivery, record) -> idsByRecord.put(delivery, this.ids.of(record, delivery.range().role(), 0)));
		Set<String> known = this.inbox
			.findStored(idsByRecord.values().stream().flatMap(Collection::stream).collect(Collectors.toSet()));
		Map<Delivery, String> unfinishedIds = new HashMap<>();
		records.forEach((delivery, record) -> {
			List<String> own = idsByRecord.getOrDefault(delivery, List.of());
			TopicRole role = delivery.range().role();
			if (!Collections.disjoint(known, own)) {
				unfinishedIds.put(delivery, InboxIds.unfinishedId(own.get(0), role.origin(record)));
			}
		});
		Set<String> unfinished = this.inbox.findStored(Set.copyOf(unfinishedIds.values()));
		for (Delivery delivery : records.keySet()) {
			String id = unfinishedIds.get(delivery);
			answers.accept(delivery,
					(id != null) ? (unfinished.contains(id) ? Answer.PARTLY_COMMITTED : Answer.PROCESSED) : Answer.NEW);
		}
	}

}
