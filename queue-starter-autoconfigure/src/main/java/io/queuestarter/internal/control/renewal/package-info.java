/**
 * Keeps what queues store in commits from expiring.
 */
@NullMarked
package io.queuestarter.internal.control.renewal;

import org.jspecify.annotations.NullMarked;
