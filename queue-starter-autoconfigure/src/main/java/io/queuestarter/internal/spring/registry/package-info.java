/**
 * Adds, replaces and removes queues while the application runs.
 */
@NullMarked
package io.queuestarter.internal.spring.registry;

import org.jspecify.annotations.NullMarked;
