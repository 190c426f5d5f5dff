package io.queuestarter.internal.engine.admission;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.setting.QueueProperties;

/**
 * Detects that the configured tenant or circuit key header is on no record, for example
 * because its name is misspelled. All records would then silently count as one tenant or
 * service. <em>Thread-safe.</em>
 */
public final class ExpectedHeader {

	private final String setting;

	private final String name;

	private final ExpectedPart part;

	private ExpectedHeader(String setting, String name) {
		this.setting = setting;
		this.name = name;
		this.part = new ExpectedPart((record) -> LenientHeaders.last(record.headers(), name) != null);
	}

	/**
	 * The tenant and circuit key headers of a lane, each name once.
	 * @param ofAllLanes the headers so far, by name; new headers are added, so that lanes
	 * with the same header share one object
	 */
	public static List<ExpectedHeader> allOf(QueueProperties lane, Map<String, ExpectedHeader> ofAllLanes) {
		return Stream
			.of(of("dispatch.tenant-header", lane.dispatch().tenantHeader()),
					of("circuit-breaker.key-header", lane.circuitBreaker().keyHeader()))
			.flatMap(Optional::stream)
			.map((header) -> ofAllLanes.computeIfAbsent(header.name, (name) -> header))
			.distinct()
			.toList();
	}

	private static Optional<ExpectedHeader> of(String setting, @Nullable String name) {
		return (name != null && !name.isEmpty()) ? Optional.of(new ExpectedHeader(setting, name)) : Optional.empty();
	}

	public void observe(ConsumerRecord<?, ?> record) {
		this.part.observe(record);
	}

	/** The text of a finding, if enough records have come and none had the header. */
	public Optional<String> problem() {
		return !this.part.isMissing() ? Optional.empty()
				: Optional.of("no record has had the header '" + Text.printable(this.name)
						+ "', so all records count as one tenant or service. Correct " + this.setting
						+ ", or let the producers set that header");
	}

}
