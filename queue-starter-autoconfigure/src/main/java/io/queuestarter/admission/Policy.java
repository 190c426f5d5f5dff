package io.queuestarter.admission;

import java.util.function.BooleanSupplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.Ordering;
import io.queuestarter.context.Foreign;
import io.queuestarter.context.ZoneRule;
import io.queuestarter.waiting.Routes;

/**
 * The settings of a queue that decide whether a record runs.
 *
 * @param group its consumer group
 * @param ordering its order
 * @param foreign what happens to records of lanes that are not served
 * @param forwardTopic name of the topic for {@link Foreign#FORWARD}, or {@code null}
 * @param foreignRoutes dead-letter topic of such records
 * @param zone what happens to records of other zones
 * @param hasNoRate whether this instance has no share of the group's rate now
 */
public record Policy(String group, Ordering ordering, Foreign foreign, @Nullable String forwardTopic,
		Routes foreignRoutes, ZoneRule zone, BooleanSupplier hasNoRate) {

	boolean isOrdered() {
		return this.ordering != Ordering.UNORDERED;
	}

}
