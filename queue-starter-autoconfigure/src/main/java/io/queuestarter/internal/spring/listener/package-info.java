/**
 * Connects a queue to its handler, and gives that handler what a plain listener would
 * get.
 */
@NullMarked
package io.queuestarter.internal.spring.listener;

import org.jspecify.annotations.NullMarked;
