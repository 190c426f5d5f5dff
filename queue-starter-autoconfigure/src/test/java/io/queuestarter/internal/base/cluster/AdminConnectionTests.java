package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.Map;

import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Test;

import io.queuestarter.internal.base.thread.QueueThreads;
import io.queuestarter.test.ManualClock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.verifyNoInteractions;

class AdminConnectionTests {

	private final ManualClock clock = new ManualClock();

	private final AdminConnection connection = new AdminConnection(Map::of,
			new ClientFactory(QueueThreads.SHARED, this.clock) {
				@Override
				public Admin admin(Map<String, Object> properties) {
					return mock(Admin.class);
				}
			});

	@Test
	void retiredClientStaysOpenUntilItsRequestsHaveHadTheirTime() {
		Admin former = this.connection.client();

		this.connection.retire();
		this.connection.closeRetiredIfDue();

		assertThat(this.connection.client()).isNotSameAs(former);
		verifyNoInteractions(former);
		this.clock.advance(Duration.ofSeconds(5));
		this.connection.closeRetiredIfDue();
		verify(former).close(Duration.ZERO);
	}

	@Test
	void disconnectClosesARetiredClientAtOnce() {
		Admin former = this.connection.client();
		this.connection.retire();

		this.connection.disconnect();

		verify(former).close(Duration.ZERO);
	}

}
