/**
 * Reads what Spring has no getter for.
 */
@NullMarked
package io.queuestarter.internal.base.reflect;

import org.jspecify.annotations.NullMarked;
