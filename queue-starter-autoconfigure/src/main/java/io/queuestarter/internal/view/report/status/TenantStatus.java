package io.queuestarter.internal.view.report.status;

import java.nio.charset.StandardCharsets;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;

import io.queuestarter.internal.engine.delivery.Digests;
import io.queuestarter.internal.engine.dispatch.TenantLoad;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * The slots of a tenant, on one instance or on all. Reports hold no header values, so the
 * tenant has an id instead of its name.
 *
 * @param id short hash of group, queue and name
 */
public record TenantStatus(String id, String lane, int inFlight) {

	/**
	 * Each instance reports more tenants than the web page shows, so that the sums over
	 * all instances are nearly complete.
	 */
	private static final int MAX_REPORTED = 10;

	private static final int ID_LENGTH = 8;

	/** The tenants with most slots on this instance. */
	public static List<TenantStatus> largest(Queue queue) {
		return queue.engines()
			.stream()
			.flatMap((lane) -> lane.dispatcher()
				.tenants()
				.stream()
				.sorted(Comparator.comparingInt(TenantLoad::inFlight).thenComparingDouble(TenantLoad::slots).reversed())
				.limit(MAX_REPORTED)
				.map((load) -> new TenantStatus(idOf(queue, load.name()), lane.lane(), load.inFlight())))
			.sorted(Comparator.comparingInt(TenantStatus::inFlight).reversed())
			.limit(MAX_REPORTED)
			.toList();
	}

	/**
	 * The id of a tenant: eight hexadecimal digits, which are the same on all instances.
	 */
	public static String idOf(Queue queue, String name) {
		String text = String.join("\n", queue.group(), queue.id(), name);
		return HexFormat.of()
			.formatHex(Digests.sha256().digest(text.getBytes(StandardCharsets.UTF_8)))
			.substring(0, ID_LENGTH);
	}

}
