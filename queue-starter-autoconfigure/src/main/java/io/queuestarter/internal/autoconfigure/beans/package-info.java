/**
 * Finds the application's beans that queues use, and reads their settings.
 */
@NullMarked
package io.queuestarter.internal.autoconfigure.beans;

import org.jspecify.annotations.NullMarked;
