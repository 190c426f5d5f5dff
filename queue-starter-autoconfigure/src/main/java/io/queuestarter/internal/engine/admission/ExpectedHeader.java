package io.queuestarter.internal.engine.admission;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.LongAdder;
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

	/**
	 * Records that must lack it before it is reported, because a few may lack it by
	 * chance.
	 */
	private static final int ENOUGH_RECORDS = 10;

	private final String setting;

	private final String name;

	private final LongAdder misses = new LongAdder();

	/** Volatile; set once. */
	private volatile boolean isSeen;

	private ExpectedHeader(String setting, String name) {
		this.setting = setting;
		this.name = name;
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
		if (this.isSeen) {
			return;
		}
		if (LenientHeaders.last(record.headers(), this.name) != null) {
			this.isSeen = true;
		}
		else {
			this.misses.increment();
		}
	}

	/** The text of a finding, if enough records have come and none had the header. */
	public Optional<String> problem() {
		return (this.isSeen || this.misses.sum() < ENOUGH_RECORDS) ? Optional.empty()
				: Optional.of("no record has had the header '" + Text.printable(this.name)
						+ "', so all records count as one tenant or service. Correct " + this.setting
						+ ", or let the producers set that header");
	}

}
