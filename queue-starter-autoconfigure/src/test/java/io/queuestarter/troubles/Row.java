package io.queuestarter.troubles;

import org.springframework.util.function.ThrowingConsumer;
import org.springframework.util.function.ThrowingFunction;

/**
 * A trouble that passes, and a backlog of good records that meets it.
 *
 * @param name what happens
 * @param records size of the backlog
 * @param needsPreset whether its exception cannot be recognized
 * @param handler sets the trouble up, and returns what a listener does with a record's
 * number
 */
record Row(String name, int records, boolean needsPreset, ThrowingFunction<Scene, ThrowingConsumer<Integer>> handler) {

	@Override
	public String toString() {
		return this.name;
	}

}
