package io.queuestarter.benchmarks.compare;

import java.util.Set;

/**
 * What all arms do in turn.
 *
 * @param name short name
 * @param title what it is about
 * @param load its records
 * @param handlers its handlers
 * @param inFlight records handled at one time, for arms that handle more than one
 * @param idle whether the processor time without records is measured afterwards
 * @param arms names of the arms that make sense
 */
record Scenario(String name, String title, Load load, Handlers handlers, int inFlight, boolean idle, Set<String> arms) {

	/**
	 * Records a second that are possible without failures; infinite if handlers do not
	 * wait.
	 */
	double possible() {
		double possible = this.inFlight / this.handlers.meanSeconds() * this.handlers.soundShare();
		return (this.load.rate() > 0 && !this.load.hot()) ? this.load.rate() : possible;
	}

	Scenario withoutIdle() {
		return new Scenario(this.name, this.title, this.load, this.handlers, this.inFlight, false, this.arms);
	}

	/**
	 * At a slow pace, the compiler would need many minutes to reach the code that runs
	 * once for each poll. So a warm-up sends faster.
	 */
	Scenario forWarmUp() {
		if (this.load.rate() == 0 || this.load.hot()) {
			return this;
		}
		return new Scenario(this.name, this.title,
				this.load.paced(15 * this.load.rate(), this.load.paced() / this.load.rate()), this.handlers,
				this.inFlight, false, this.arms);
	}

	Scenario times(double factor) {
		return new Scenario(this.name, this.title, this.load.times(factor), this.handlers, this.inFlight, this.idle,
				this.arms);
	}

}
