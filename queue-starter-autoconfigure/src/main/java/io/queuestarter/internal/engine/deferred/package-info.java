/**
 * Lets the backlog of a failing or busy key wait in the log, so that it stops no other
 * key.
 */
@NullMarked
package io.queuestarter.internal.engine.deferred;

import org.jspecify.annotations.NullMarked;
