/**
 * Implements the registry, with which code adds and removes queues.
 */
@NullMarked
package io.queuestarter.internal.autoconfigure.registry;

import org.jspecify.annotations.NullMarked;
