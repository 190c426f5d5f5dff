package io.queuestarter.internal.control.jobs.lock;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InvalidSessionTimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import io.queuestarter.internal.base.cluster.GroupAdmin;
import io.queuestarter.internal.base.cluster.KafkaCluster;
import io.queuestarter.internal.engine.queue.Queue;

/**
 * Ensures that only one job at a time works on a dead-letter topic, across all instances.
 * Each job joins the consumer group that stores the resolved offsets. Only the member
 * that is assigned all partitions may work, which {@link JobGuard} checks.
 */
public final class JobLock {

	/** Time until the group removes a crashed instance, if the broker accepts it. */
	public static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);

	/**
	 * Takes the place of the job id for a {@code ResolvedGroupMember}. That member only
	 * keeps the group's commits from expiring, and never blocks a job.
	 */
	public static final String KEEPER = "keeper";

	private static final Logger LOGGER = LoggerFactory.getLogger(JobLock.class);

	private static final String CLIENT_ID_PREFIX = "queue-job-";

	private JobLock() {
	}

	/**
	 * Topics to subscribe to: those of the job, and all others for which the group has
	 * committed offsets. While a group has members, Kafka deletes old offsets of topics
	 * that no member subscribes to.
	 */
	public static Set<String> subscription(KafkaCluster cluster, String group, Collection<String> topics) {
		Set<String> all = new HashSet<>(topics);
		List<String> committed = cluster.groups().commits(group).keySet().stream().map(TopicPartition::topic).toList();
		cluster.topics().readable(committed).forEach((topic) -> all.add(topic.name()));
		return all;
	}

	/**
	 * Runs a member of the group with a session that the broker accepts. The broker does
	 * not name its bounds, so after a refusal the member runs again with the sessions
	 * that the queue's own consumers try.
	 * @param member joins the group with the given session, and returns when it has left
	 */
	public static void withAcceptedSession(Queue queue, Consumer<Duration> member) {
		List<Duration> sessions = Stream
			.concat(Stream.of(SESSION_TIMEOUT, queue.configuredSession()),
					Stream.ofNullable(queue.settings().properties().takeoverTime()))
			.distinct()
			.toList();
		for (Duration session : sessions) {
			try {
				member.accept(session);
				return;
			}
			catch (InvalidSessionTimeoutException ex) {
				LOGGER.info("The broker refuses a session of {} ms for the jobs of queue '{}'", session.toMillis(),
						queue.id());
			}
		}
		throw new InvalidSessionTimeoutException("The broker refuses sessions of "
				+ sessions.stream().map(Duration::toMillis).toList() + " ms for the jobs of queue '" + queue.id()
				+ "'. Set its takeover-time between the broker's group.min.session.timeout.ms and group.max.session.timeout.ms");
	}

	/**
	 * Consumer properties of a job. The client id names the job and its instance, so that
	 * {@link #owner} can find both.
	 */
	public static Map<String, Object> settings(String group, String job, String instance, long startMillis,
			Duration session) {
		Map<String, Object> settings = new HashMap<>();
		settings.put(ConsumerConfig.GROUP_ID_CONFIG, group);
		settings.put(ConsumerConfig.CLIENT_ID_CONFIG, CLIENT_ID_PREFIX + job + "@" + instance);
		settings.put(ConsumerConfig.GROUP_PROTOCOL_CONFIG, "classic");
		settings.put(ConsumerConfig.PARTITION_ASSIGNMENT_STRATEGY_CONFIG, OldestJobAssignor.class.getName());
		settings.put(OldestJobAssignor.JOB, String.format(Locale.ROOT, "%016d %s", startMillis, job));
		settings.put(ConsumerConfig.SESSION_TIMEOUT_MS_CONFIG, (int) session.toMillis());
		settings.put(ConsumerConfig.HEARTBEAT_INTERVAL_MS_CONFIG, (int) Math.min(1_000, session.toMillis() / 3));
		settings.put(ConsumerConfig.MAX_POLL_INTERVAL_MS_CONFIG, 60_000);
		return settings;
	}

	/**
	 * Asks the broker which job is a member of a group.
	 * @param group group that stores the resolved offsets
	 * @param except id of a job to ignore, or {@code null}
	 * @return the job, or {@code null} if there is none
	 */
	public static @Nullable Owner owner(GroupAdmin groups, String group, @Nullable String except) {
		return groups.members(group)
			.stream()
			.map(Owner::of)
			.filter((owner) -> !owner.job().equals(except) && !owner.job().equals(KEEPER))
			.findFirst()
			.orElse(null);
	}

	/**
	 * A running job.
	 *
	 * @param job id of the job
	 * @param instance instance that runs it
	 * @param host client host as seen by the broker
	 */
	public record Owner(String job, String instance, String host) {

		private static Owner of(MemberDescription member) {
			String client = member.clientId();
			int at = client.indexOf('@');
			if (!client.startsWith(CLIENT_ID_PREFIX) || at < 0) {
				return new Owner("?", client, member.host());
			}
			return new Owner(client.substring(CLIENT_ID_PREFIX.length(), at), client.substring(at + 1), member.host());
		}

	}

}
