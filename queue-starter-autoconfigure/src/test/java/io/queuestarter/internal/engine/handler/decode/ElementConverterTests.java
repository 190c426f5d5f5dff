package io.queuestarter.internal.engine.handler.decode;

import java.nio.charset.StandardCharsets;

import org.junit.jupiter.api.Test;
import org.springframework.core.convert.support.GenericConversionService;
import org.springframework.kafka.support.converter.ConversionException;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

class ElementConverterTests {

	private final ElementConverter converter = new ElementConverter(GenericConversionService::new);

	@Test
	void bytesBecomeTextOnlyIfTheyAreValid() {
		assertThat(this.converter.convert("Zoë".getBytes(StandardCharsets.UTF_8), String.class)).isEqualTo("Zoë");
		assertThatExceptionOfType(ConversionException.class)
			.isThrownBy(() -> this.converter.convert("Zoë".getBytes(StandardCharsets.ISO_8859_1), String.class))
			.withMessage("The value is not valid UTF-8");
	}

}
