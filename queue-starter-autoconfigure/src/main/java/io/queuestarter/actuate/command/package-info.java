/**
 * Carries out operators' write requests, and publishes their audit events.
 */
@NullMarked
package io.queuestarter.actuate.command;

import org.jspecify.annotations.NullMarked;
