package io.queuestarter.internal.engine.queue.runtime;

import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.Supplier;

import org.jspecify.annotations.Nullable;

import io.queuestarter.internal.base.cluster.CopyProducers;
import io.queuestarter.internal.base.cluster.GroupDescription;
import io.queuestarter.internal.base.cluster.PendingDescriptions;
import io.queuestarter.internal.engine.copies.CopyTopics;

/**
 * Everything that the engine of a queue needs from its Kafka cluster, apart from
 * consumers. Tests replace it to run without a broker.
 *
 * @param producers returns the current producers of copies
 * @param targets checks and creates the topics that copies are written to
 * @param topicDescriptions requests topic descriptions with their ids without waiting, or
 * {@code
 * null} if topics have no ids
 * @param groups describes a consumer group without waiting
 */
public record ClusterAccess(Supplier<CopyProducers> producers, CopyTopics targets,
		@Nullable Function<Collection<String>, PendingDescriptions> topicDescriptions,
		Function<String, CompletableFuture<GroupDescription>> groups) {
}
