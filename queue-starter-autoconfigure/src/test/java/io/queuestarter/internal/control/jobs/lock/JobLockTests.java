package io.queuestarter.internal.control.jobs.lock;

import java.nio.charset.StandardCharsets;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class JobLockTests {

	/** Instances of all versions must exclude each other. */
	@Test
	void jobsSortBeforeTheKeeperInALocaleWithOtherDigits() {
		Locale usual = Locale.getDefault(Locale.Category.FORMAT);
		Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("ar-SA"));
		try {
			assertThat((String) JobLock.settings("billing.dlq", "job", "here", 42, JobLock.SESSION_TIMEOUT)
				.get(OldestJobAssignor.JOB)).isLessThan(OldestJobAssignor.NO_JOB);
		}
		finally {
			Locale.setDefault(Locale.Category.FORMAT, usual);
		}
	}

	@Test
	void memberLooksAsInFormatVersion1() {
		Map<String, Object> settings = JobLock.settings("billing.dlq", "j2ed83a83", "7@pod", 4711,
				JobLock.SESSION_TIMEOUT);
		OldestJobAssignor assignor = new OldestJobAssignor();
		assignor.configure(settings);

		assertThat(settings).containsEntry("client.id", "queue-job-j2ed83a83@7@pod");
		assertThat(assignor.name()).isEqualTo("queue-oldest-job");
		assertThat(StandardCharsets.UTF_8.decode(assignor.subscriptionUserData(Set.of())).toString())
			.isEqualTo("0000000000004711 j2ed83a83");
	}

}
