package io.queuestarter.internal.base.repeatable;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Few lives depend on the order of these copies, so their traces would not notice its
 * loss.
 */
class OrderedCopyTests {

	private final List<String> names = IntStream.range(0, 100)
		.mapToObj((number) -> "topic" + number * 37 % 100)
		.toList();

	@Test
	void setKeepsTheOrder() {
		assertThat(OrderedCopy.of(this.names)).containsExactlyElementsOf(this.names);
	}

	@Test
	void mapKeepsTheOrder() {
		Map<String, Integer> lengths = new LinkedHashMap<>();
		this.names.forEach((name) -> lengths.put(name, name.length()));

		assertThat(OrderedCopy.of(lengths).keySet()).containsExactlyElementsOf(this.names);
	}

}
