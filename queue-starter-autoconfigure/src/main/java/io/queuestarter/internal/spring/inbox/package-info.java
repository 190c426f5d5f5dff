/**
 * Remembers processed records in the transaction of their handler.
 */
@NullMarked
package io.queuestarter.internal.spring.inbox;

import org.jspecify.annotations.NullMarked;
