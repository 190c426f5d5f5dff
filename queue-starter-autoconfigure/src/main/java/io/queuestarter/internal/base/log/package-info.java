/**
 * Limits and formats log output.
 */
@NullMarked
package io.queuestarter.internal.base.log;

import org.jspecify.annotations.NullMarked;
