package io.queuestarter.internal.actuate.content;

import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;

import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.QueueException;
import io.queuestarter.internal.base.cluster.LogSpan;
import io.queuestarter.internal.base.cluster.TopicState;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.base.names.Spelling;
import io.queuestarter.internal.control.browse.scan.LetterScanner;
import io.queuestarter.internal.control.commands.TenantPlan;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.view.report.status.TenantStatus;

/**
 * Tells an operator whose command names a tenant that has not been seen, and so may be
 * misspelt. The instances forget idle tenants, so the latest records count, too.
 */
public final class UnseenTenant {

	private static final Logger LOGGER = LoggerFactory.getLogger(UnseenTenant.class);

	private static final int MAX_RECORDS = 20_000;

	private static final Duration TIMEOUT = Duration.ofSeconds(3);

	private UnseenTenant() {
	}

	/**
	 * Sentences that each end with a space, or an empty text if the tenant has been seen.
	 * May wait for the broker.
	 * @param tenant as a command has it
	 */
	public static String warning(String tenant, GroupContents contents) {
		Queue queue = contents.queue();
		String id = TenantStatus.idOf(queue, tenant);
		if (contents.group()
			.fresh()
			.stream()
			.flatMap((report) -> report.status().tenants().listed().stream())
			.anyMatch((listed) -> listed.id().equals(id) && (listed.backlog() > 0 || listed.error() != null))) {
			return "";
		}
		Set<String> seen = new TreeSet<>();
		try {
			readLatest(queue, tenant, seen);
		}
		catch (QueueException ex) {
			LOGGER.debug("The latest records of queue '{}' could not be read", queue.id(), ex);
			return "Whether this tenant exists could not be checked. ";
		}
		return seen.contains(tenant) ? "" : "No such tenant has been seen in the waiting or the latest records."
				+ suggestion(tenant, seen, contents) + " ";
	}

	private static void readLatest(Queue queue, String wanted, Set<String> seen) {
		Set<String> headers = Set.copyOf(TenantPlan.headersOf(queue).values());
		try (LetterScanner scanner = LetterScanner.openRecurring(queue.cluster())) {
			Map<TopicPartition, LogSpan> spans = new HashMap<>(scanner.spans(
					TopicState.visiblePartitionsOf(queue.cluster().topics().readable(queue.topics().sources())),
					TIMEOUT));
			int each = Math.max(1, MAX_RECORDS / Math.max(1, spans.size()));
			spans.replaceAll((partition, log) -> new LogSpan(Math.max(log.start(), log.end() - each), log.end()));
			scanner.scan(spans, TIMEOUT, (record) -> {
				headers.forEach((header) -> seen
					.add(Digests.ifLong(Objects.toString(LenientHeaders.text(record.record().headers(), header), ""))));
				return !seen.contains(wanted);
			});
		}
	}

	/** Another spelling of the typed name reveals nothing, so everybody may see it. */
	private static String suggestion(String tenant, Collection<String> seen, GroupContents contents) {
		return seen.stream()
			.filter((name) -> !name.isEmpty() && name.equalsIgnoreCase(tenant))
			.findFirst()
			.map((name) -> " Did you mean '" + Text.printable(name) + "'?")
			.orElseGet(() -> {
				String similar = seen.stream()
					.filter((name) -> Spelling.similarity(lower(tenant), lower(name)) > 0)
					.max(Comparator.comparingInt((name) -> Spelling.similarity(lower(tenant), lower(name))))
					.orElse(null);
				String shown = (similar != null)
						? GroupContents.inVerdict(TenantNames.shownOfCommand(similar, contents)) : null;
				return (shown != null) ? " Did you mean '" + shown + "'?"
						: (similar != null) ? " One has a similar name, which you may not see." : "";
			});
	}

	private static String lower(String name) {
		return name.toLowerCase(Locale.ROOT);
	}

}
