/**
 * Access to a Kafka cluster: its clients, all administrative requests, and new topics.
 */
@NullMarked
package io.queuestarter.cluster;

import org.jspecify.annotations.NullMarked;
