/**
 * Conditions that read a setting as the binder does.
 */
@NullMarked
package io.queuestarter.internal.autoconfigure.condition;

import org.jspecify.annotations.NullMarked;
