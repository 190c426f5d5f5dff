package io.queuestarter.testkit;

/**
 * How much a test does: little in a normal run, more with {@code -Dtest.effort=long}.
 */
public final class Effort {

	/** Whether this is the long run. */
	public static final boolean IS_LONG = "long".equals(System.getProperty("test.effort"));

	/** Whether this run includes each {@link Variant}. */
	public static final boolean HAS_VARIANTS = IS_LONG || !System.getProperty("test.excluded", "").contains("variant");

	private Effort() {
	}

	/** The one or the other, as this run is the normal or the long one. */
	public static int of(int normal, int longer) {
		return IS_LONG ? longer : normal;
	}

	/** For a size or a number of cases that also has a value in the run with variants. */
	public static int of(int normal, int withVariants, int longer) {
		return of(HAS_VARIANTS ? withVariants : normal, longer);
	}

}
