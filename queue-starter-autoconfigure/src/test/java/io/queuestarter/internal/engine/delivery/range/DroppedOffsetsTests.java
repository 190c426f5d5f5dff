package io.queuestarter.internal.engine.delivery.range;

import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;

import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Seeds;

import static org.assertj.core.api.Assertions.assertThat;

class DroppedOffsetsTests {

	@Test
	void agreesWithASet() {
		SplittableRandom random = Seeds.random("DroppedOffsetsTests");
		DroppedOffsets dropped = new DroppedOffsets();
		Set<Long> model = new HashSet<>();

		for (int step = 0; step < 5_000; step++) {
			long offset = random.nextLong(60);
			assertThat(dropped.splitsRun(offset)).isEqualTo(model.containsAll(List.of(offset - 1, offset, offset + 1)));
			if (random.nextInt(6) > 0) {
				dropped.add(offset);
				model.add(offset);
			}
			else {
				dropped.remove(offset);
				model.remove(offset);
			}

			long runs = model.stream().filter((first) -> !model.contains(first - 1)).count();
			assertThat(dropped.savedEntries()).isEqualTo(Math.max(0, model.size() - 2 * runs));
		}
	}

}
