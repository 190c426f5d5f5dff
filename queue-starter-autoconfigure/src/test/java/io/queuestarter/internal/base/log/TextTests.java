package io.queuestarter.internal.base.log;

import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class TextTests {

	@Test
	void everyControlCharacterIsReplaced() {
		IntStream.range(0, 256)
			.filter(Character::isISOControl)
			.forEach((control) -> assertThat(Text.printable("a" + (char) control + "b")).isEqualTo("a?b"));
	}

}
