/**
 * An exception whose class name is stored in dead letters, and may be used in settings.
 */
@NullMarked
package io.queuestarter.handler;

import org.jspecify.annotations.NullMarked;
