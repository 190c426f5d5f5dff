/**
 * Carries out operators' write requests, and publishes their audit events.
 */
@NullMarked
package io.queuestarter.internal.actuate.command;

import org.jspecify.annotations.NullMarked;
