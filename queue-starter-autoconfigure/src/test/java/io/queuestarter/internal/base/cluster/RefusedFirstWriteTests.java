package io.queuestarter.internal.base.cluster;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.errors.NotEnoughReplicasException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.metadata.authorizer.StandardAuthorizer;
import org.apache.kafka.server.authorizer.Action;
import org.apache.kafka.server.authorizer.AuthorizableRequestContext;
import org.apache.kafka.server.authorizer.AuthorizationResult;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import io.queuestarter.testkit.Broker;
import io.queuestarter.testkit.InProcessBroker;

import static org.assertj.core.api.Assertions.assertThat;

/** A broker accepts any sequence number from a producer that it does not know yet. */
@Tag("slow")
class RefusedFirstWriteTests {

	@Test
	void copiesOfAJobKeepTheirOrder() {
		try (InProcessBroker broker = InProcessBroker.with(Map.of("authorizer.class.name",
				RefusesFirstWrite.class.getName(), "allow.everyone.if.no.acl.found", "true"));
				Admin admin = Admin.create(Map.of("bootstrap.servers", broker.bootstrap()))) {
			Broker.await(admin.createTopics(List.of(new NewTopic("trips", 1, (short) 1))).all());
			CopyProducers producers = Broker.cluster(Map.of("bootstrap.servers", broker.bootstrap())).newJobProducers();
			Producer<byte[], byte[]> producer = producers.of("trips", Compression.CONFIGURED);

			for (int number = 0; number < 300; number++) {
				producer.send(new ProducerRecord<>("trips", ByteBuffer.allocate(10_000).putInt(number).array()));
			}
			producers.reset();

			assertThat(Broker.records(broker.bootstrap(), "trips"))
				.map((copy) -> ByteBuffer.wrap(copy.value()).getInt())
				.hasSize(300)
				.isSorted();
		}
	}

	/** Fails the first write in a way that clients retry. */
	public static class RefusesFirstWrite extends StandardAuthorizer {

		private final AtomicBoolean hasRefused = new AtomicBoolean();

		@Override
		public List<AuthorizationResult> authorize(AuthorizableRequestContext request, List<Action> actions) {
			if (request.requestType() == ApiKeys.PRODUCE.id && !this.hasRefused.getAndSet(true)) {
				throw new NotEnoughReplicasException("Not yet");
			}
			return super.authorize(request, actions);
		}

	}

}
