package io.queuestarter.autoconfigure;

import java.util.List;

import ch.qos.logback.classic.Level;
import com.fasterxml.jackson.databind.ObjectMapper;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.junit.jupiter.api.Test;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import tools.jackson.databind.json.JsonMapper;

import io.queuestarter.QueueListener;
import io.queuestarter.internal.autoconfigure.startup.StartupWarnings;
import io.queuestarter.testkit.JsonClasses;
import io.queuestarter.testkit.LogLines;
import io.queuestarter.testkit.SpringCaches;

import static org.assertj.core.api.Assertions.assertThat;

/**
 * Tests for {@code PayloadMapperNotice}, on Spring Boot 3 and 4.
 */
class PayloadMapperNoticeTests {

	private static final boolean IS_BOOT_3 = SpringBootVersion.getVersion().startsWith("3");

	private final ApplicationContextRunner oneMapper = SpringCaches.newRunner()
		.withUserConfiguration(ExistingBeansTests.Application.class, StartupAdviceTests.Stopped.class)
		.withPropertyValues("deserializer=" + JsonClasses.DESERIALIZER);

	private final ApplicationContextRunner bothVersions = IS_BOOT_3
			? this.oneMapper.withBean("other", JsonMapper.class, () -> new JsonMapper())
			: this.oneMapper.withBean("other", ObjectMapper.class, () -> new ObjectMapper());

	@Test
	void jackson3IsUsedBesideJackson2() {
		assertThat(notices(this.bothVersions.withBean(Trips.class))).singleElement()
			.asString()
			.contains(IS_BOOT_3 ? "'other' (Jackson 3), not with 'jacksonObjectMapper' (Jackson 2)"
					: "'jacksonJsonMapper' (Jackson 3), not with 'other' (Jackson 2)");
	}

	@Test
	void primaryMapperIsUsedAndLazyOneIsNotCreated() {
		Class<?> type = IS_BOOT_3 ? ObjectMapper.class : JsonMapper.class;

		assertThat(notices(withMappers(type).withBean(Trips.class))).singleElement()
			.asString()
			.contains("mapper 'web'", "not with 'lazy'");
	}

	@Test
	void onlyMapperIsNotMentioned() {
		assertThat(notices(this.oneMapper.withBean(Trips.class))).isEmpty();
	}

	@Test
	void unusedMapperIsNotMentioned() {
		assertThat(notices(this.bothVersions.withBean(WithoutMapper.class))).isEmpty();
		assertThat(notices(this.bothVersions.withBean(Trips.class).withBean(MessagingMessageConverter.class)))
			.isEmpty();
	}

	private <T> ApplicationContextRunner withMappers(Class<T> type) {
		return this.oneMapper.withBean("lazy", type, () -> {
			throw new IllegalStateException("Nobody needs this mapper");
		}, (bean) -> bean.setLazyInit(true))
			.withBean("web", type, () -> BeanUtils.instantiateClass(type), (bean) -> bean.setPrimary(true));
	}

	private static List<String> notices(ApplicationContextRunner application) {
		try (LogLines lines = LogLines.of(StartupWarnings.class.getName(), Level.INFO)) {
			application.run((context) -> assertThat(context).hasNotFailed());
			return lines.texts(Level.INFO).stream().filter((line) -> line.contains("mapper")).toList();
		}
	}

	record Trip(String id) {
	}

	static class Trips {

		@QueueListener(topics = "trips", groupId = "one")
		void one(Trip trip) {
		}

		@QueueListener(topics = "trips", groupId = "batch")
		void batch(List<ConsumerRecord<String, Trip>> trips) {
		}

	}

	static class WithoutMapper {

		@QueueListener(topics = "trips", groupId = "text")
		void text(List<String> trips) {
		}

		@QueueListener(topics = "trips", groupId = "own", properties = "value.deserializer=${deserializer}")
		void own(Trip trip) {
		}

	}

}
