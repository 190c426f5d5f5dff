/**
 * Checks and creates the topics of a queue, finds records that were left behind in them,
 * and decides who reads the side partitions.
 */
@NullMarked
package io.queuestarter.internal.control.topics;

import org.jspecify.annotations.NullMarked;
