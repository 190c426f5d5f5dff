/**
 * Checks and creates the topics of a queue, and places its side partitions.
 */
@NullMarked
package io.queuestarter.internal.control.topics;

import org.jspecify.annotations.NullMarked;
