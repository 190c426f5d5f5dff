/**
 * Lock for short critical sections.
 */
@NullMarked
package io.queuestarter.internal.base.lock;

import org.jspecify.annotations.NullMarked;
