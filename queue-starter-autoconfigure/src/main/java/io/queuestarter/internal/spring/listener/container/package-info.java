/**
 * Creates queues and their listener containers.
 */
@NullMarked
package io.queuestarter.internal.spring.listener.container;

import org.jspecify.annotations.NullMarked;
