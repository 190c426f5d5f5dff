package io.queuestarter.internal.actuate.content;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.Stream;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.control.commands.TenantPlan;
import io.queuestarter.internal.engine.dispatch.ShareLoad;
import io.queuestarter.internal.engine.ledger.Digests;
import io.queuestarter.internal.engine.queue.LaneEngine;
import io.queuestarter.internal.engine.queue.Queue;
import io.queuestarter.internal.engine.queue.settings.QueueSettings;
import io.queuestarter.internal.view.report.status.TenantStatus;

/**
 * Finds the name behind the id of a tenant: in a command, in this instance's memory, or
 * in the header of a reported record. Pages ask every second, and the reported records
 * keep changing, so found names are kept. <em>Thread-safe.</em>
 */
public final class TenantNames {

	private static final int MAX_KEPT = 1_000;

	private static final int MAX_KEPT_LENGTH = 1_000;

	/** By id, the least recently used first. */
	@GuardedBy("this")
	private final Map<String, String> kept = new LinkedHashMap<>(16, 0.75f, true);

	/**
	 * The full name of a tenant. Records without the header are always shown as such.
	 * That reveals nothing, and may point to a misspelt setting.
	 * @return {@code null} if the user may not see it, or it cannot be read in time
	 */
	public @Nullable String find(TenantStatus tenant, GroupContents contents) {
		Queue queue = contents.queue();
		if (tenant.id().equals(TenantStatus.idOf(queue, ""))) {
			return "";
		}
		if (!contents.view().shown()) {
			return null;
		}
		String known = recall(tenant.id());
		if (known != null) {
			return known;
		}
		Predicate<String> isName = (name) -> TenantStatus.idOf(queue, name).equals(tenant.id());
		Optional<String> found = Stream.concat(queue.pausesAndLimits().tenants().keySet().stream(),
				queue.engines().stream().flatMap((lane) -> lane.dispatcher().shares().stream()).map(ShareLoad::name))
			.filter((name) -> isName.test(name) && !Digests.mayBeDigest(name))
			.findAny()
			.or(() -> Stream.of(tenant.position(), tenant.errorPosition())
				.flatMap((position) -> Stream.ofNullable(read(position, tenant, contents)))
				.filter(isName)
				.findFirst());
		found.ifPresent((name) -> keep(tenant.id(), name));
		return found.orElse(null);
	}

	/** A name as the user may see it: hidden, masked and cut like any header. */
	public static Excerpt shown(@Nullable String name, TenantStatus tenant, GroupContents contents) {
		if (name == null) {
			return contents.view().shown() ? Excerpt.NOTHING : Excerpt.HIDDEN;
		}
		return name.isEmpty() ? new Excerpt("", null, false)
				: contents.view().of("header:" + headerOf(tenant, contents.queue()), name);
	}

	/**
	 * The name in a command, which covers all lanes. If they have different headers, it
	 * is shown only if their masks agree.
	 */
	public static Excerpt shownOfCommand(String name, GroupContents contents) {
		if (name.isEmpty()) {
			return new Excerpt("", null, false);
		}
		if (contents.view().shown() && Digests.mayBeDigest(name)) {
			return Excerpt.NOTHING;
		}
		List<Excerpt> shown = TenantPlan.headersOf(contents.queue())
			.values()
			.stream()
			.map((header) -> contents.view().of("header:" + header, name))
			.distinct()
			.toList();
		return (shown.size() == 1) ? shown.getFirst() : Excerpt.HIDDEN;
	}

	/** The name for a verdict, or null if it is hidden or unknown. */
	public @Nullable String inVerdict(TenantStatus tenant, GroupContents contents) {
		return GroupContents.inVerdict(shown(find(tenant, contents), tenant, contents));
	}

	private static @Nullable String read(@Nullable String position, TenantStatus tenant, GroupContents contents) {
		int at = (position != null) ? position.lastIndexOf('@') : -1;
		if (position == null || at < 0 || !position.substring(at + 1).matches("\\d{1,18}")) {
			return null;
		}
		ConsumerRecord<byte[], byte[]> record = contents.record(position.substring(0, at),
				Long.parseLong(position.substring(at + 1)));
		return (record != null) ? LenientHeaders.text(record.headers(), headerOf(tenant, contents.queue())) : null;
	}

	/** For a lane that only other instances serve, the queue's header is assumed. */
	private static String headerOf(TenantStatus tenant, Queue queue) {
		QueueSettings settings = queue.engines()
			.stream()
			.filter((lane) -> lane.lane().equals(tenant.lane()))
			.map(LaneEngine::settings)
			.findAny()
			.orElse(queue.settings());
		return Objects.requireNonNullElse(settings.properties().sharingHeader(), "");
	}

	private synchronized @Nullable String recall(String id) {
		return this.kept.get(id);
	}

	private synchronized void keep(String id, String name) {
		if (name.length() <= MAX_KEPT_LENGTH) {
			this.kept.put(id, name);
		}
		if (this.kept.size() > MAX_KEPT) {
			this.kept.remove(this.kept.keySet().iterator().next());
		}
	}

}
