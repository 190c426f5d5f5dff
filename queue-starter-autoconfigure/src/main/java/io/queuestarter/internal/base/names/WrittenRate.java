package io.queuestarter.internal.base.names;

import java.math.BigDecimal;
import java.math.MathContext;
import java.text.Normalizer;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A rate as providers state it: {@code 50}, {@code 0.5}, {@code 30/m}, {@code 100/15m},
 * {@code 1000 requests per hour} or {@code 60k tpm}. A plain number is per second.
 * Settings, commands and endpoints all use it, so a text means the same everywhere. Zero
 * is a valid rate, which a caller may refuse.
 *
 * @param amount how many in each period
 * @param period a whole number of seconds
 */
public record WrittenRate(BigDecimal amount, Duration period) {

	/** Describes the valid texts, for error messages. */
	public static final String FORMAT = "a rate such as 50, 0.5, 30/m or 1000/h";

	private static final int MAX_LENGTH = 60;

	private static final int MAX_PADDED_LENGTH = 1_000;

	private static final long MAX_PER_SECOND = 1_000_000_000_000L;

	/** The number, 'k' for thousands or 'm' for millions, and the rest. */
	private static final Pattern PARTS = Pattern
		.compile("\\+?([.,]?\\d(?:[\\d.,'_ ]*\\d)?(?:e[+-]?\\d{1,2})?)(k(?![a-z])|m(?=[ /]))? ?(.*)");

	/** An optional word for what is counted, and the period. */
	private static final Pattern PER = Pattern.compile("(?:(?:r|req|request|record|call|event|msg|message|token)s? ?)?"
			+ "(?:/ ?|per |an? |every )(\\d{1,6})? ?([a-z]+)\\.?");

	/** Such as 'rps' and 'tpm'. */
	private static final Pattern ACRONYM = Pattern.compile("[rqt]p([smhd])");

	/** 1,000 is one in some countries, and a thousand in others. */
	private static final Pattern AMBIGUOUS = Pattern.compile("[1-9]\\d{0,2}[.,]\\d{3}");

	/** Thousands that are set apart, and a fraction after another separator. */
	private static final Pattern GROUPED = Pattern
		.compile("([1-9]\\d{0,2}([.,'_ ])\\d{3}(?:\\2\\d{3})*)((?!\\2)[.,]\\d+)?");

	private static final List<Unit> UNITS = List.of(new Unit("s", 1), new Unit("m", 60), new Unit("h", 3600),
			new Unit("d", 86_400));

	public WrittenRate {
		amount = amount.stripTrailingZeros();
	}

	/**
	 * Reads a rate.
	 * @throws IllegalArgumentException if the text is none. Its message names cause and
	 * fix without quoting the text, and fits after "it must be".
	 */
	public static WrittenRate parse(String text) {
		require(text.length() <= MAX_PADDED_LENGTH, FORMAT);
		String plain = Normalizer.normalize(Quotes.strip(text), Normalizer.Form.NFKC)
			.replace('\u2019', '\'')
			.replaceAll("\\s+", " ");
		Matcher parts = PARTS.matcher(plain.toLowerCase(Locale.ROOT));
		require(plain.length() <= MAX_LENGTH && parts.matches(), FORMAT);
		require(!plain.matches(".*/ ?\\d* ?M"), "written with /m or /min, because M may be a minute or a month");
		boolean isMillions = "m".equals(parts.group(2));
		// A small m may stand for messages.
		require(!isMillions || plain.charAt(parts.start(2)) == 'M',
				FORMAT + ", with k for thousands and M for millions");
		BigDecimal amount = amountOf(parts.group(1))
			.scaleByPowerOfTen(isMillions ? 6 : (parts.group(2) != null) ? 3 : 0);
		WrittenRate rate = new WrittenRate(amount, periodOf(parts.group(3)));
		require(rate.perSecond() <= MAX_PER_SECOND, "at most " + MAX_PER_SECOND + "/s");
		require(rate.isZero() || rate.perSecond() >= 1.0 / UNITS.getLast().seconds(), "at least 1/d");
		return rate;
	}

	/** Returns nothing for a text that {@link #parse} refuses. */
	public static Optional<WrittenRate> tryParse(String text) {
		try {
			return Optional.of(parse(text));
		}
		catch (IllegalArgumentException ex) {
			return Optional.empty();
		}
	}

	/**
	 * A finite number per second, in the unit that reads best: 0.5 is {@code 30/m}. It is
	 * rounded to four digits if no unit makes it whole.
	 */
	public static WrittenRate ofPerSecond(double perSecond) {
		for (Unit unit : UNITS) {
			double amount = perSecond * unit.seconds();
			if (Math.abs(amount - Math.rint(amount)) <= amount * 1e-9) {
				return new WrittenRate(BigDecimal.valueOf(Math.rint(amount)), unit.duration());
			}
		}
		Unit unit = UNITS.stream()
			.filter((each) -> perSecond * each.seconds() >= 10)
			.findFirst()
			.orElse(UNITS.getLast());
		return new WrittenRate(BigDecimal.valueOf(perSecond * unit.seconds()).round(new MathContext(4)),
				unit.duration());
	}

	private static BigDecimal amountOf(String number) {
		if (AMBIGUOUS.matcher(number).matches()) {
			throw new IllegalArgumentException("written without a separator for thousands, because " + number
					+ " may also be a fraction: write " + number.replaceAll("[.,]", "") + ", or "
					+ textOf(new BigDecimal(number.replace(',', '.')).stripTrailingZeros()) + " for the fraction");
		}
		Matcher grouped = GROUPED.matcher(number);
		String digits = grouped.matches()
				? grouped.group(1).replaceAll("\\D", "") + Objects.toString(grouped.group(3), "") : number;
		require(digits.matches("\\d*[.,]?\\d+(e.*)?"), FORMAT);
		return new BigDecimal(digits.replace(',', '.'));
	}

	private static Duration periodOf(String text) {
		Matcher acronym = ACRONYM.matcher(text);
		Matcher per = PER.matcher(text.isEmpty() ? "/s" : acronym.matches() ? "/" + acronym.group(1) : text);
		require(per.matches(), FORMAT);
		return ValueParser.tryParse(Objects.toString(per.group(1), "1") + per.group(2), Duration.class)
			.filter((period) -> period.isPositive() && period.getNano() == 0)
			.orElseThrow(() -> new IllegalArgumentException("a rate per second, minute, hour or day, such as 30/m"));
	}

	private static void require(boolean condition, String expected) {
		if (!condition) {
			throw new IllegalArgumentException(expected);
		}
	}

	/**
	 * A fraction of three digits gets a fourth, so that it is not taken for thousands.
	 */
	private static String textOf(BigDecimal amount) {
		String text = amount.toPlainString();
		return AMBIGUOUS.matcher(text).matches() ? text + "0" : text;
	}

	public double perSecond() {
		return this.amount.doubleValue() / this.period.toSeconds();
	}

	public boolean isZero() {
		return this.amount.signum() == 0;
	}

	/** The short form with its unit, such as {@code 50/s} or {@code 100/15m}. */
	public String withUnit() {
		long seconds = this.period.toSeconds();
		Unit unit = UNITS.reversed().stream().filter((each) -> seconds % each.seconds() == 0).findFirst().orElseThrow();
		return textOf(this.amount) + "/" + ((seconds != unit.seconds()) ? seconds / unit.seconds() : "") + unit.name();
	}

	/**
	 * The short form, which {@link #parse} reads and commands store. A rate per second is
	 * a plain number.
	 */
	@Override
	public String toString() {
		return (this.period.toSeconds() == 1) ? textOf(this.amount) : withUnit();
	}

	private record Unit(String name, long seconds) {

		Duration duration() {
			return Duration.ofSeconds(this.seconds);
		}

	}

}
