package io.queuestarter.benchmarks.compare;

import java.util.stream.DoubleStream;

import org.openjdk.jmh.util.ListStatistics;

/**
 * One arm's figure as a multiple of another's. It is taken round by round, so a change in
 * the machine's speed affects both.
 *
 * @param mean geometric mean of the rounds
 * @param error half the width of its 95 % confidence interval, as a logarithm; not a
 * number with fewer than three rounds
 * @param rounds number of rounds
 */
record Ratio(double mean, double error, long rounds) {

	static Ratio of(DoubleStream ratios) {
		ListStatistics logarithms = new ListStatistics(ratios.map(Math::log).toArray());
		return new Ratio(Math.exp(logarithms.getMean()), logarithms.getMeanErrorAt(0.95), logarithms.getN());
	}

	double low() {
		return this.mean / Math.exp(this.error);
	}

	double high() {
		return this.mean * Math.exp(this.error);
	}

}
