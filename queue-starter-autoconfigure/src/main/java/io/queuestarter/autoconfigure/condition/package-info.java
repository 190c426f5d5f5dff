/**
 * Conditions that read a setting as the binder does.
 */
@NullMarked
package io.queuestarter.autoconfigure.condition;

import org.jspecify.annotations.NullMarked;
