package io.queuestarter.internal.actuate.command;

import java.time.Instant;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.SecurityContext;

import io.queuestarter.internal.control.commands.Command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * The name of an operator is logged and stored, whatever the login has accepted.
 */
class OperatorNameTests {

	@Test
	void nameIsOneLineOfLimitedLength() {
		assertThat(nameOf("CN=Zoë, O=Acme")).isEqualTo("CN=Zoë, O=Acme");
		assertThat(nameOf("ana\r\nERROR forged")).isEqualTo("ana ERROR forged");
		assertThat(nameOf("a".repeat(10_000))).hasSize(300);
		assertThat(nameOf(null)).isEqualTo("anonymous");
	}

	@Test
	void commandThatWasStoredWithLineBreaksIsLoggedAsOneLine() {
		assertThat(new Command(Command.Action.PAUSE, "", Instant.EPOCH, null, "ana\nbo", "INC-7\nERROR forged"))
			.hasToString("paused by ana bo: INC-7 ERROR forged");
	}

	private static String nameOf(@Nullable String name) {
		SecurityContext user = mock(SecurityContext.class);
		given(user.getPrincipal()).willReturn(() -> name);
		return DeadLetterActions.nameOf(user);
	}

}
