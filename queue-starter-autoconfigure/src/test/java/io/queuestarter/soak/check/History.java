package io.queuestarter.soak.check;

import java.util.List;
import java.util.Map;

/**
 * What has happened in a soak. All times are milliseconds since 1970, by the clock that
 * all its processes share.
 *
 * @param sent the records that Kafka has acknowledged
 * @param calls the calls of each record, in the order of their starts
 * @param letters one entry for each dead letter
 * @param effects one entry for each row that the handler with the inbox has committed
 * @param faults what the soak has done to the system
 * @param samples the resources in use
 * @param sessions the session timeout of each queue
 */
public record History(List<Sent> sent, Map<Id, List<Call>> calls, List<Id> letters, List<Id> effects,
		List<Fault> faults, List<Sample> samples, Map<String, Long> sessions) {

	public List<Call> callsOf(Id id) {
		return this.calls.getOrDefault(id, List.of());
	}

	/** When the first record was acknowledged. */
	public long start() {
		return this.sent.stream().mapToLong(Sent::acknowledged).min().orElse(0);
	}

	/** When the last record was acknowledged. */
	public long end() {
		return this.sent.stream().mapToLong(Sent::acknowledged).max().orElse(0);
	}

	public record Id(String queue, long number) {

		@Override
		public String toString() {
			return this.queue + " " + this.number;
		}

	}

	// "due" is 0 unless the record is scheduled.
	public record Sent(Id id, String key, int partition, long offset, long acknowledged, long due) {

		/** From when the record may run. */
		public long ready() {
			return Math.max(this.acknowledged, this.due);
		}

	}

	// A call whose process ended first is UNFINISHED, and ends with the last line of that
	// process.
	public record Call(Id id, String instance, int merges, long start, long end, Result result) {
	}

	public enum Result {

		SUCCEEDED, FAILED, REJECTED, INTERRUPTED, UNFINISHED

	}

	// The target names an instance or a broker.
	public record Fault(FaultKind kind, String target, long start, long end) {
	}

	public record Sample(long time, Resource resource, String instance, double value) {
	}

	public enum Resource {

		HEAP, THREADS, CONNECTIONS, TOPICS

	}

}
