/**
 * Checks the set-up when the application starts, and explains what is wrong with it.
 */
@NullMarked
package io.queuestarter.internal.autoconfigure.startup;

import org.jspecify.annotations.NullMarked;
