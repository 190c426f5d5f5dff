/**
 * Implements the registry, with which code adds and removes queues.
 */
@NullMarked
package io.queuestarter.autoconfigure.registry;

import org.jspecify.annotations.NullMarked;
