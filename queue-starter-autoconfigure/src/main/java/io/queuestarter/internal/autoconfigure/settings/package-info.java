/**
 * Reads the settings of queues from properties, environment variables and annotations,
 * and checks them. Applications do not use these classes.
 */
@NullMarked
package io.queuestarter.internal.autoconfigure.settings;

import org.jspecify.annotations.NullMarked;
