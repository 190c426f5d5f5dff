/**
 * Access to a Kafka cluster: its clients, all administrative requests, and new topics.
 */
@NullMarked
package io.queuestarter.internal.base.cluster;

import org.jspecify.annotations.NullMarked;
