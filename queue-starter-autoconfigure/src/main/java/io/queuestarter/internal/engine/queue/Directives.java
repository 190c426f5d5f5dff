package io.queuestarter.internal.engine.queue;

import java.util.List;
import java.util.Map;
import java.util.Set;

import io.queuestarter.internal.base.repeatable.OrderedCopy;
import io.queuestarter.internal.engine.admission.EndDirective;
import io.queuestarter.internal.engine.ledger.PauseMark;
import io.queuestarter.internal.engine.pace.TenantDirective;
import io.queuestarter.internal.engine.queue.limits.Limits;

/**
 * The pauses, limits and actions on keys that operators have set for a queue. The control
 * layer derives them from the stored commands, and passes them to the engine.
 *
 * @param request number of the latest {@link PausesAndLimits#request() request} that they
 * answer; the queue starts no new record while a later request is open
 * @param paused names of the lanes and partitions in which no record may start; the empty
 * name is the whole queue
 * @param marks the marks for commits, by the name that an operator has paused
 * @param limits limits by lane; other lanes have their configured limits
 * @param endings the keys and tenants whose records are skipped or dead-lettered
 * @param tenants pauses and rates by the full name of the tenant
 */
public record Directives(int request, Set<String> paused, Map<String, PauseMark> marks, Map<String, Limits> limits,
		List<EndDirective> endings, Map<String, TenantDirective> tenants) {

	/**
	 * For a queue that reads no commands: these directives answer every request, and
	 * change nothing.
	 */
	public static final Directives NONE = new Directives(Integer.MAX_VALUE, Set.of(), Map.of(), Map.of(), List.of(),
			Map.of());

	public Directives {
		paused = OrderedCopy.of(paused);
		marks = OrderedCopy.of(marks);
		limits = OrderedCopy.of(limits);
		tenants = OrderedCopy.of(tenants);
	}

}
