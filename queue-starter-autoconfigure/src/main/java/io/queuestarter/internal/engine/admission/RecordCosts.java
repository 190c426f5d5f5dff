package io.queuestarter.internal.engine.admission;

import java.time.Duration;
import java.util.HexFormat;
import java.util.regex.Pattern;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.clock.TimeSource;
import io.queuestarter.internal.base.context.LenientHeaders;
import io.queuestarter.internal.base.log.LogLimit;
import io.queuestarter.internal.base.log.Text;
import io.queuestarter.internal.base.names.WrittenRate;
import io.queuestarter.setting.QueueProperties.Rate;

/**
 * Reads what the records of a lane count towards {@code dispatch.rate.cost}. A record
 * without a valid cost still runs. It counts like the costliest recent record, and at
 * least as one second of the rate. <em>Thread-safe.</em>
 */
public final class RecordCosts {

	private static final Logger LOGGER = LoggerFactory.getLogger(RecordCosts.class);

	/** The last 1,000 to 2,000 records with a valid cost count as recent. */
	private static final int GENERATION = 1_000;

	private static final Pattern DECIMAL = Pattern.compile("\\+?\\d{1,20}(\\.\\d{1,20})?([eE][+-]?\\d{1,2})?");

	/** A number of four or eight bytes that is not negative. */
	private static final Pattern BINARY = Pattern.compile("0x[0-7](\\p{XDigit}{7}|\\p{XDigit}{15})");

	private final String header;

	private final double perSecond;

	/**
	 * A higher number is no cost, but a timestamp or an id. It would stop the queue for
	 * days.
	 */
	private final double maxCost;

	private final LogLimit logLimit;

	@GuardedBy("this")
	private double highest;

	@GuardedBy("this")
	private double highestBefore;

	@GuardedBy("this")
	private int count;

	private RecordCosts(String header, WrittenRate rate, TimeSource time) {
		this.header = header;
		this.perSecond = rate.perSecond();
		this.maxCost = Math.max(rate.perSecond() * Duration.ofDays(1).toSeconds(), 10 * rate.amount().doubleValue());
		this.logLimit = new LogLimit(time::nanoTime);
	}

	/** Returns null if no cost is limited. */
	public static @Nullable RecordCosts of(Rate rate, TimeSource time) {
		return (rate.cost() != null && rate.costHeader() != null)
				? new RecordCosts(rate.costHeader(), WrittenRate.parse(rate.cost()), time) : null;
	}

	float of(ConsumerRecord<?, ?> record) {
		String text = LenientHeaders.text(record.headers(), this.header);
		double cost = (text != null) ? parse(text) : Double.NaN;
		if (cost <= this.maxCost) {
			remember(cost);
			return (float) cost;
		}
		float estimate = (float) estimate();
		this.logLimit.warn(LOGGER,
				"Record {}-{}@{} counts as a cost of {}, because its header '{}' is {}. Let the producer set a number from 0 to {}",
				record.topic(), record.partition(), record.offset(), estimate, this.header,
				(text != null) ? "'" + Text.printable(text) + "'" : "missing", (long) this.maxCost);
		return estimate;
	}

	private static double parse(String text) {
		if (DECIMAL.matcher(text).matches()) {
			return Double.parseDouble(text);
		}
		return BINARY.matcher(text).matches() ? (double) HexFormat.fromHexDigitsToLong(text.substring(2)) : Double.NaN;
	}

	private synchronized void remember(double cost) {
		this.highest = Math.max(this.highest, cost);
		if (++this.count == GENERATION) {
			this.highestBefore = this.highest;
			this.highest = 0;
			this.count = 0;
		}
	}

	private synchronized double estimate() {
		return Math.max(this.perSecond, Math.max(this.highest, this.highestBefore));
	}

}
