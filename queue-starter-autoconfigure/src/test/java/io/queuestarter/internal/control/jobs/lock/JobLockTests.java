package io.queuestarter.internal.control.jobs.lock;

import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.Set;

import org.junit.jupiter.api.Test;

import static org.assertj.core.api.Assertions.assertThat;

class JobLockTests {

	/** Instances of all versions must exclude each other. */
	@Test
	void memberLooksAsInFormatVersion1() {
		Map<String, Object> settings = JobLock.settings("billing.dlq", "j2ed83a83", "7@pod", 4711);
		OldestJobAssignor assignor = new OldestJobAssignor();
		assignor.configure(settings);

		assertThat(settings).containsEntry("client.id", "queue-job-j2ed83a83@7@pod");
		assertThat(assignor.name()).isEqualTo("queue-oldest-job");
		assertThat(StandardCharsets.UTF_8.decode(assignor.subscriptionUserData(Set.of())).toString())
			.isEqualTo("0000000000004711 j2ed83a83");
	}

}
