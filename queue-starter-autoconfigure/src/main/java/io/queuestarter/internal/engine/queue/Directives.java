package io.queuestarter.internal.engine.queue;

import java.util.Map;
import java.util.Set;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.queue.limits.Limits;

/**
 * What control tells a queue.
 *
 * @param request the latest {@link PausesAndLimits#request() request} that they answer
 * @param paused lanes and partitions in which no record may start; the empty name is the
 * whole queue
 * @param limits by lane; other lanes have their configured limits
 */
public record Directives(int request, Set<String> paused, Map<String, Limits> limits) {

	/** For a queue without control: they answer every request, and change nothing. */
	public static final Directives NONE = new Directives(Integer.MAX_VALUE, Set.of(), Map.of());

	public Directives {
		paused = OrderedCopy.of(paused);
		limits = OrderedCopy.of(limits);
	}

}
