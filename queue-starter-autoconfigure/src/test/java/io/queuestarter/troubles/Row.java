package io.queuestarter.troubles;

import org.springframework.util.function.ThrowingConsumer;
import org.springframework.util.function.ThrowingFunction;

/**
 * A trouble that passes, and a backlog of good records that meets it.
 *
 * @param name what happens
 * @param records size of the backlog
 * @param isOfStart whether it passes soon after the application has started
 * @param handler sets the trouble up, and returns what a listener does with a record's
 * number
 */
record Row(String name, int records, boolean isOfStart, ThrowingFunction<Scene, ThrowingConsumer<Integer>> handler) {

	@Override
	public String toString() {
		return this.name;
	}

}
