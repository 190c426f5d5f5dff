package io.queuestarter.internal.control.commands;

import java.util.List;

import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Fuzz;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Properties of {@link OffsetsText}.
 */
class OffsetsTextTests {

	@Test
	void damagedTextNeverNamesOtherOffsets() {
		Fuzz.check("offsets of failing records", (fuzz) -> {
			List<Long> offsets = fuzz.offsets().values().stream().distinct().sorted().toList();
			String text = OffsetsText.write(offsets);

			assertThat(OffsetsText.read(text)).isEqualTo(offsets);
			Fuzz.unless(IllegalArgumentException.class, () -> OffsetsText.read(fuzz.damage(text)))
				.ifPresent((read) -> assertThat(read).isIn(offsets, List.of()));
		});
	}

}
