package io.queuestarter.internal.base.cluster;

import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.ConsumerGroupListing;
import org.apache.kafka.clients.admin.DeleteConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsOptions;
import org.apache.kafka.clients.admin.DescribeConsumerGroupsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsResult;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.admin.ListConsumerGroupsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupsResult;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends admin requests about consumer groups. A request that fails or times out, by
 * default after ten seconds, throws a {@link ClusterException}. <em>Thread-safe.</em>
 */
public final class GroupAdmin {

	private static final Logger LOGGER = LoggerFactory.getLogger(GroupAdmin.class);

	private final AdminRequests requests;

	GroupAdmin(AdminRequests requests) {
		this.requests = requests;
	}

	/**
	 * Returns a view for background checks. It throws a recent denial again instead of
	 * repeating the request, because brokers log each denied request.
	 */
	public GroupAdmin withDenialBackoff() {
		return new GroupAdmin(this.requests.withDenialBackoff());
	}

	/** Returns a view whose requests have another timeout. */
	public GroupAdmin withTimeout(Duration timeout) {
		return new GroupAdmin(this.requests.withTimeout(timeout));
	}

	/** Describes a group. Newer brokers return nothing if it does not exist. */
	public Optional<ConsumerGroupDescription> description(String group) {
		return requestDescriptions(Set.of(group)).apply(group);
	}

	/** Returns the members of a group; none if the group does not exist. */
	public Collection<MemberDescription> members(String group) {
		return requestMembers(Set.of(group)).apply(group);
	}

	/** Returns the partitions that the members of a group have been assigned. */
	public List<TopicPartition> assigned(String group) {
		return members(group).stream().flatMap((member) -> member.assignment().topicPartitions().stream()).toList();
	}

	/**
	 * Requests the members of several groups together, without waiting.
	 * @return waits for the answer for one of them, and throws a {@link ClusterException}
	 * if it has failed
	 */
	public Function<String, Collection<MemberDescription>> requestMembers(Set<String> groups) {
		return requestDescriptions(groups)
			.andThen((found) -> found.map(ConsumerGroupDescription::members).orElse(List.of()));
	}

	private Function<String, Optional<ConsumerGroupDescription>> requestDescriptions(Set<String> groups) {
		Map<String, ClusterException> denied = new HashMap<>();
		groups.forEach((group) -> denied.computeIfAbsent(group, this::activeDenial));
		List<String> asked = groups.stream().filter((group) -> !denied.containsKey(group)).toList();
		Map<String, KafkaFuture<ConsumerGroupDescription>> answers = asked.isEmpty() ? Map.of()
				: this.requests.send((admin) -> describe(admin, asked).describedGroups());
		return (group) -> {
			KafkaFuture<ConsumerGroupDescription> answer = answers.get(group);
			if (answer == null) {
				throw Objects.requireNonNull(denied.get(group));
			}
			return this.requests.find("describe", "group", group, answer);
		};
	}

	private DescribeConsumerGroupsResult describe(Admin admin, Collection<String> groups) {
		return admin.describeConsumerGroups(groups,
				new DescribeConsumerGroupsOptions().timeoutMs(this.requests.timeoutMillis()));
	}

	/**
	 * Describes a group without waiting. Any failure completes the future exceptionally.
	 */
	public CompletableFuture<GroupDescription> requestDescription(String group) {
		return requestOne((admin) -> describe(admin, Set.of(group)).all(), GroupDescription::of);
	}

	/**
	 * Reads the configuration of a group without waiting, including the broker's
	 * defaults. Any failure completes the future exceptionally.
	 */
	public CompletableFuture<Map<String, String>> requestConfiguration(String group) {
		ConfigResource.Type type = Stream.of(ConfigResource.Type.values())
			.filter((known) -> known.name().equals("GROUP"))
			.findAny()
			.orElse(null);
		if (type == null) {
			return CompletableFuture.failedFuture(new UnsupportedOperationException("This needs kafka-clients 4"));
		}
		DescribeConfigsOptions options = new DescribeConfigsOptions().timeoutMs(this.requests.timeoutMillis());
		return requestOne((admin) -> admin.describeConfigs(Set.of(new ConfigResource(type, group)), options).all(),
				(config) -> config.entries()
					.stream()
					.filter((entry) -> entry.value() != null)
					.collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value)));
	}

	private <K, V, T> CompletableFuture<T> requestOne(Function<Admin, KafkaFuture<Map<K, V>>> request,
			Function<V, T> reader) {
		try {
			return this.requests.send(request)
				.toCompletionStage()
				.thenApply((found) -> reader.apply(found.values().iterator().next()))
				.toCompletableFuture();
		}
		catch (ClusterException ex) {
			return CompletableFuture.failedFuture(ex);
		}
	}

	/**
	 * Returns the committed offsets of a group; none if the group does not exist. Kafka
	 * leaves out the topics to which access is denied.
	 */
	public Map<TopicPartition, OffsetAndMetadata> commits(String group) {
		return requestCommits(group).get();
	}

	/**
	 * Requests the committed offsets of a group without waiting, so that many groups take
	 * no longer than one.
	 * @return a supplier that waits for the answer, and throws a {@link ClusterException}
	 * if the request failed
	 */
	public Supplier<Map<TopicPartition, OffsetAndMetadata>> requestCommits(String group) {
		ClusterException denial = activeDenial(group);
		if (denial != null) {
			return () -> {
				throw denial;
			};
		}
		KafkaFuture<Map<TopicPartition, OffsetAndMetadata>> answer = this.requests
			.send((admin) -> Objects.requireNonNull(this.requests.commits()
				.ask(Set.of(group), this.requests.timeoutMillis(), (groups) -> commits(admin, groups))
				.get(group)));
		return () -> {
			Map<TopicPartition, OffsetAndMetadata> commits = new HashMap<>();
			this.requests.find("read the offsets of", "group", group, answer).ifPresent(commits::putAll);
			commits.values().removeIf(Objects::isNull);
			return commits;
		};
	}

	private Map<String, KafkaFuture<Map<TopicPartition, OffsetAndMetadata>>> commits(Admin admin, Set<String> groups) {
		ListConsumerGroupOffsetsResult answers = admin.listConsumerGroupOffsets(
				groups.stream()
					.collect(Collectors.toMap(Function.identity(), (group) -> new ListConsumerGroupOffsetsSpec())),
				new ListConsumerGroupOffsetsOptions().timeoutMs(this.requests.timeoutMillis()));
		return groups.stream().collect(Collectors.toMap(Function.identity(), answers::partitionsToOffsetAndMetadata));
	}

	/** Commits for a group that has no members. */
	public void commit(String group, Map<TopicPartition, OffsetAndMetadata> commits) {
		AlterConsumerGroupOffsetsOptions options = new AlterConsumerGroupOffsetsOptions()
			.timeoutMs(this.requests.timeoutMillis());
		this.requests.sendAndAwait("commit for group '" + group + "'",
				(admin) -> admin.alterConsumerGroupOffsets(group, commits, options).all());
	}

	/** Deletes commits of a group that has no members. */
	public void deleteCommits(String group, Set<TopicPartition> partitions) {
		DeleteConsumerGroupOffsetsOptions options = new DeleteConsumerGroupOffsetsOptions()
			.timeoutMs(this.requests.timeoutMillis());
		KafkaFuture<Void> answer = this.requests
			.send((admin) -> admin.deleteConsumerGroupOffsets(group, partitions, options).all());
		this.requests.find("delete offsets of group '" + group + "'", answer.thenApply((none) -> true));
	}

	/**
	 * Returns the ids of the groups that the application may describe. It uses the
	 * deprecated request, because its successor requires Kafka 4.
	 */
	@SuppressWarnings({ "deprecation", "removal" })
	public Set<String> names() {
		return names(ListConsumerGroupsResult::all);
	}

	@SuppressWarnings({ "deprecation", "removal" })
	private Set<String> names(Function<ListConsumerGroupsResult, KafkaFuture<Collection<ConsumerGroupListing>>> part) {
		return this.requests
			.sendAndAwait("list the groups",
					(admin) -> part.apply(admin
						.listConsumerGroups(new ListConsumerGroupsOptions().timeoutMs(this.requests.timeoutMillis()))))
			.stream()
			.map(ConsumerGroupListing::groupId)
			.collect(Collectors.toSet());
	}

	private @Nullable ClusterException activeDenial(String group) {
		return this.requests.activeDenial("group", group, this::visible);
	}

	/**
	 * Lists the groups of the brokers that answer, to find out whether a denied group has
	 * become visible.
	 */
	@SuppressWarnings({ "deprecation", "removal" })
	private Set<String> visible() {
		try {
			return names(ListConsumerGroupsResult::valid);
		}
		catch (ClusterException ex) {
			LOGGER.debug("Denied groups stay denied until they are requested again", ex);
			return Set.of();
		}
	}

}
