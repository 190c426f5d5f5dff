package io.queuestarter.internal.autoconfigure.condition;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.mock.env.MockEnvironment;

import io.queuestarter.autoconfigure.QueueOutboxAutoConfiguration;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

/**
 * Conditions read a value as the binder does.
 */
class SwitchConditionTests {

	@ParameterizedTest
	@CsvSource({ "'true ', true", "on, true", "YES, true", "'false ', false", "off, false", "'', false" })
	void outboxIsOnIfItsSettingIsBoundAsTrue(String typed, boolean isOn) {
		ConditionContext context = mock(ConditionContext.class);
		given(context.getEnvironment())
			.willReturn(new MockEnvironment().withProperty("kafka-queue.outbox.enabled", typed));

		assertThat(new SwitchCondition()
			.getMatchOutcome(context, AnnotationMetadata.introspect(QueueOutboxAutoConfiguration.class))
			.isMatch()).isEqualTo(isOn);
	}

	@ParameterizedTest
	@CsvSource({ "'true ', true", "'', false", "disabled, false", "'\"false\"', false" })
	void starterIsOffIfItsSettingIsPresentAndNotTrue(String typed, boolean isOn) {
		MockEnvironment environment = new MockEnvironment().withProperty("kafka-queue.enabled", typed);

		assertThat(SwitchCondition.isOn(environment, "kafka-queue.enabled", true)).isEqualTo(isOn);
	}

}
