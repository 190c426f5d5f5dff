/**
 * Meters, health, observations and findings of queues.
 */
@NullMarked
package io.queuestarter.internal.view.observe;

import org.jspecify.annotations.NullMarked;
