package io.queuestarter.internal.actuate.guard;

import java.util.List;

import org.junit.jupiter.api.Test;
import org.springframework.boot.actuate.endpoint.annotation.DiscoveredEndpoint;
import org.springframework.boot.actuate.endpoint.annotation.FilteredEndpoint;
import org.springframework.boot.actuate.endpoint.web.annotation.WebEndpointDiscoverer;

import io.queuestarter.actuate.QueueDlqEndpoint;
import io.queuestarter.actuate.QueueJobsEndpoint;
import io.queuestarter.actuate.QueueSearchEndpoint;
import io.queuestarter.actuate.QueuesEndpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.BDDMockito.given;
import static org.mockito.Mockito.mock;

class NotOnCloudFoundryTests {

	@Test
	void endpointsWithDataAreHiddenOnlyFromThePlatformsDiscoverer() {
		DiscoveredEndpoint<?> endpoint = mock(DiscoveredEndpoint.class);
		given(endpoint.wasDiscoveredBy(WebEndpointDiscoverer.class)).willReturn(true);

		assertThat(new NotOnCloudFoundry().match(endpoint)).isTrue();
		assertThat(new NotOnCloudFoundry(List.of("com.acme.Absent", WebEndpointDiscoverer.class.getName()))
			.match(endpoint)).isFalse();
		assertThat(List.of(QueuesEndpoint.class, QueueSearchEndpoint.class, QueueDlqEndpoint.class,
				QueueJobsEndpoint.class))
			.allMatch((type) -> type.getAnnotation(FilteredEndpoint.class).value() == NotOnCloudFoundry.class);
	}

}
