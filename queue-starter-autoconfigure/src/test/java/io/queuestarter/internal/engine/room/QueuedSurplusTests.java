package io.queuestarter.internal.engine.room;

import java.util.List;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import io.queuestarter.internal.engine.admission.Lane;
import io.queuestarter.internal.engine.admission.SlowLanes;
import io.queuestarter.internal.engine.admission.SurplusRule;
import io.queuestarter.internal.engine.delivery.headers.TopicRole;
import io.queuestarter.internal.engine.delivery.range.PartitionRange;
import io.queuestarter.internal.engine.waiting.Routes;
import io.queuestarter.internal.engine.waiting.SideTopics;

import static org.mockito.ArgumentMatchers.any;
import static org.mockito.BDDMockito.given;
import static org.mockito.BDDMockito.then;
import static org.mockito.Mockito.RETURNS_DEEP_STUBS;
import static org.mockito.Mockito.mock;
import static org.mockito.Mockito.times;

/** Tests for {@link QueuedSurplus}. */
class QueuedSurplusTests {

	@ParameterizedTest
	@CsvSource({ "usable, 1", "off, 0", "missing, 0", "denied, 0", "failing, 0" })
	void backlogIsScannedOnlyIfTheSideTopicCanTakeIt(String side, int scans) {
		SideTopics topics = new SideTopics(side.equals("off") ? null : "{topic}-side", "trips"::equals);
		topics.markExisting("trips", side.equals("missing") ? 0 : 1);
		topics.deny("trips-side", side.equals("denied"));
		Lane lane = mock(RETURNS_DEEP_STUBS);
		given(lane.routes()).willReturn(new Routes(topics, null));
		given(lane.tenantSurplus().hasPaces()).willReturn(true);
		PartitionRange range = mock(RETURNS_DEEP_STUBS);
		given(range.role()).willReturn(TopicRole.source("trips"));
		SurplusRule rule = new SurplusRule(mock(SlowLanes.class), false, (topic) -> side.equals("failing"));

		new QueuedSurplus(List.of(lane), rule, null).moveSurplus(List.of(range), 0);

		then(range.ledger()).should(times(scans)).forEachOutstanding(any());
	}

}
